/** `npm start` prints the console's link, and the buttons there cut and restore the power of hosts. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { createClient } from '../../../cli/connection/client/client.ts';
import { ensureChromium } from '../../console/chromium.ts';
import { launchBrowser, openLink, servingHost } from '../../console/harness.ts';

const why = await ensureChromium(console.log);

const SOCKET = /SHOAL_SOCKET=(\S+)\s/;
const LINK = /^(http:\S+)\n/m;

test.skipIf(why)('the plug of the serving host is pulled, and the host comes back', async () => {
  const demo = spawn(process.execPath, [
    join(import.meta.dirname, '../../../cli/demo/main.ts'),
    '--engine',
    'process:',
  ]);
  const ended = once(demo, 'exit');
  onTestFinished(async () => {
    demo.kill('SIGINT');
    expect(await ended).toEqual([0, null]);
  });
  let out = '';
  for (const stream of [demo.stdout, demo.stderr])
    stream.on('data', (chunk) => {
      out += chunk;
    });
  await expect
    .poll(() => out, { timeout: 300_000 })
    .toSatisfy((text: string) => SOCKET.test(text) && LINK.test(text));
  const client = createClient(SOCKET.exec(out)![1]!);
  const ping = () => client.call('GET /ping', {});
  const browser = await launchBrowser();
  onTestFinished(() => browser.close());
  const page = await openLink(browser, LINK.exec(out)![1]!);
  expect(await servingHost(page)).toBe('ant');
  // A busy host may bid too late for all replicas, so a global service gives it a task.
  const { data: web } = await client.call('GET /services/:service', { params: { service: 'demo_web' } });
  const everywhere = { ...web.spec, Name: 'everywhere', Labels: {}, Mode: { Global: {} } };
  await client.call('POST /deploy', { body: { services: [everywhere] } });
  await page.locator('[aria-label="ant"] [data-task^="everywhere."] .tone-ok').waitFor();

  await page.getByRole('button', { name: 'Pull the plug: ant' }).click();
  await expect.poll(() => servingHost(page)).not.toBe('ant');
  await expect(ping()).rejects.toThrow();
  await page.locator('[aria-label="ant"].is-lost').waitFor();
  const survivor = createClient(SOCKET.exec(out)![1]!.replace('ant.sock', `${await servingHost(page)}.sock`));
  const hosts = async () => (await survivor.call('GET /hosts', {})).data;
  await expect.poll(hosts).toContainEqual(expect.objectContaining({ name: 'ant', state: 'failed' }));
  const serving = page.locator('.box:not(.is-lost) [data-task^="demo_web."] .tone-ok');
  await expect.poll(() => serving.count()).toBe(3);

  await page.getByRole('button', { name: 'Power on: ant' }).click();
  await page.locator('[aria-label="ant"]:not(.is-lost)').waitFor();
  expect((await ping()).data.host).toBe('ant');
  expect(out).not.toContain('agent has exited');
});
