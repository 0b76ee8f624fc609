// The example with oauth2-proxy, and the published console, in Chromium at a phone's width. It resolves by
// BIND.

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { ToPage } from '../../../cli/console/messages.ts';
import { ensureChromium } from '../../console/chromium.ts';
import { copyExample } from '../../hosts/apps/examples.ts';
import { type Bed, until } from '../../hosts/bed.ts';
import { condaProgram } from '../../hosts/conda.ts';
import { tell } from '../../hosts/mesh.ts';
import { startAuthority } from '../../hosts/public/authority.ts';
import { BIND_TOOLS, type Bind, startBind } from '../../hosts/public/bind.ts';
import { askOutside, outsideOf } from '../../hosts/public/dns.ts';
import { addZone, untilNamed } from '../../hosts/public/first-address.ts';
import { APP_IMAGE, CADDY_IMAGE, importProgram, preparePublicImages } from '../../hosts/public/images.ts';
import { CLIENT, startIssuer } from '../../hosts/public/issuer.ts';
import { ready, untilReady } from '../../hosts/public/world.ts';
import { deploy, HEAL_MS, live, measured, mesh } from '../../hosts/scenario.ts';
import { setUp } from '../../hosts/setup.ts';
import { type Receiver, startReceiver } from '../../receivers.ts';
import { openPhone } from './browser.ts';

const oauth2Proxy = condaProgram('oauth2-proxy', '7.15.1');
const installed = ready.ok ? await setUp(console.warn, BIND_TOOLS) : ready;
const fetched = installed.ok ? await oauth2Proxy.fetch() : installed;
const APP = `services:\n  web: { image: ${APP_IMAGE}, deploy: { mode: global, labels: { shoal.host: app.z.test, shoal.access: staff } } }\n`;

describe.skipIf(!fetched.ok || (await ensureChromium(console.log)))('a visitor who signs in', () => {
  let [bed, bind, page, receiver] = [] as unknown as [Bed, Bind, Page, Receiver];
  let visitor: string;
  const closers: (() => unknown)[] = [];
  const shoal = (...args: string[]) => tell(live(bed)[0]!, ...args);
  const consoles = (): string[] =>
    live(bed).flatMap(({ index }) => {
      const pid = bed.agentPid(index);
      const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];
      return children.filter((child) => readFileSync(`/proc/${child}/cmdline`, 'utf8').includes('published'));
    });
  const opened = <T extends { close(): unknown }>(part: T): T => {
    closers.unshift(() => part.close());
    return part;
  };

  beforeAll(async () => {
    bed = await mesh('e2e-sign-in', 2);
    bind = opened(await startBind(bed.host(1).dir, outsideOf(bed), 53, 'z.test'));
    receiver = opened(await startReceiver(outsideOf(bed)));
    const authority = opened(await startAuthority(bed));
    const issuer = opened(await startIssuer(outsideOf(bed), 'https://auth.z.test/oauth2/callback'));
    await Promise.all([askOutside(bed), preparePublicImages(bed)]);
    await importProgram(bed, 'shoal/oauth2-proxy:test', { '/oauth2-proxy': oauth2Proxy.path });
    await shoal('domains', 'set', '--image', CADDY_IMAGE, ...authority.flags);
    await shoal('notify', 'add', '--kind', 'webhook', `${receiver.url}/alerts`);
    await addZone(bed, bind, 'z.test');
    const example = copyExample(bed, 'sign-in');
    example.edit('compose.yml', /image: .*/, 'image: shoal/oauth2-proxy:test');
    const settings = `DOMAIN=z.test ISSUER=${issuer.url} CLIENT_ID=${CLIENT.client_id}`;
    writeFileSync(join(example.folder, 'client_secret.txt'), CLIENT.client_secret);
    writeFileSync(join(example.folder, 'cookie_secret.txt'), 'c0'.repeat(16));
    writeFileSync(join(example.folder, '.env'), settings.replaceAll(' ', '\n'));
    await example.deploy();
    await shoal('access', 'set', 'staff', '--ask', 'auth_proxy:4180', '--header', 'X-Auth-Request-Email');
    await deploy(bed, 1, 'app', APP);
    await shoal('console', 'publish', 'ops.z.test', '--access', 'staff', '--timeout', '3m');
    for (const name of ['app.z.test', 'auth.z.test', 'ops.z.test']) {
      await untilReady(bed, name);
      await untilNamed(bind, name, bed.hosts());
    }
    const phone = opened(await openPhone(bed));
    page = phone.page;
    visitor = phone.address;
  });
  afterAll(async () => {
    for (const close of closers) await close();
    await bed?.down();
  });

  it('comes back to the page that was asked for, and the task gets the address', async () => {
    await page.goto('https://app.z.test/reports?a=1');
    await page.locator('[name=login]').fill('qa@z.test');
    await page.locator('[name=password]').fill('any');
    await page.getByRole('button', { name: 'Sign-in' }).click();
    await page.getByRole('button', { name: 'Continue' }).click();
    await page.waitForURL('https://app.z.test/reports?a=1');
    expect(JSON.parse(`${await page.locator('pre').textContent()}`).headers['x-auth-request-email']).toBe(
      'qa@z.test',
    );
  });

  it('starts the console by opening it, and can only read there', async () => {
    expect(consoles()).toEqual([]);
    await page.goto('https://ops.z.test/#/domains');
    await page.getByRole('row', { name: /ops\.z\.test.*staff/ }).waitFor();
    const children = consoles();
    expect(children).not.toEqual([]);
    const send = `(message) => new Promise((resolve) => {
      const socket = new WebSocket('wss://ops.z.test/socket', ['shoal-console', 'none']);
      socket.onopen = () => socket.send(JSON.stringify({ id: 1, ...message }));
      socket.onmessage = ({ data }) => JSON.parse(data).id && resolve(JSON.parse(data).error?.code);
      socket.onclose = () => resolve('closed');
    })`;
    const answerTo = (message: object, on = page) => on.evaluate(`(${send})(${JSON.stringify(message)})`);
    const scale = {
      type: 'call',
      route: 'POST /services/:service/scale',
      input: { params: { service: 'auth_proxy' }, body: { replicas: 0 } },
    };
    const messages = [
      scale,
      { type: 'shell', request: {} },
      { type: 'call', route: 'GET /backup', input: {} },
    ];
    expect(await Promise.all(messages.map((one) => answerTo(one)))).toEqual([
      'NOT_ALLOWED',
      'NOT_ALLOWED',
      'BAD_REQUEST',
    ]);
    await shoal('access', 'set', 'staff', '--allow', visitor);
    expect(children.filter((pid) => existsSync(`/proc/${pid}/cwd`))).toEqual([]);
    // Another name has the same cookie.
    await page.goto('https://app.z.test/');
    expect(await answerTo(scale)).toBe('closed');
  });

  it('keeps the console and the session while its host dies, and an alert leads to that host', async () => {
    let liveFrom: string | null = null;
    page.on('websocket', (socket) =>
      socket.on('framereceived', ({ payload }) => {
        const message: ToPage = JSON.parse(String(payload));
        if (message.type === 'link' && message.link.status === 'up') liveFrom = message.link.host;
      }),
    );
    await page.goto('https://ops.z.test/#/hosts');
    const lost = await until('the console is live', HEAL_MS, () => liveFrom ?? '');
    const lostAt = Date.now();
    await bed.kill(Number(lost.slice(1)));
    await until('another host serves the page', HEAL_MS, () => liveFrom !== lost);
    measured('from a power loss until the page is live again', Date.now() - lostAt);
    const { link } = await until('an alert', HEAL_MS, () =>
      receiver
        .hooked('/alerts')
        .flatMap(({ alerts }) => alerts)
        .find(({ kind }) => kind === 'host-failed'),
    );
    expect(link).toBe(`https://ops.z.test/#/hosts/${lost}`);
    await page.goto(`${link}`);
    await page.getByRole('heading', { name: lost }).first().waitFor();
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(390);
    await untilNamed(bind, 'app.z.test', live(bed));
    await page.goto('https://app.z.test/');
    expect(await page.locator('pre').textContent()).toContain('qa@z.test');
    await until('the idle console has ended', HEAL_MS, () => consoles().length === 0);
  });
});
