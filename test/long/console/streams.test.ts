// Logs, shell and timeline in Chromium under a flood, in a read-only console, and while the console's host is
// killed.
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import type { EventInfo } from '../../../protocol/base/contract/streams.ts';
import { ensureChromium } from '../../console/chromium.ts';
import { type Bed, openLink, raiseConsole, socketFlags, startConsole } from '../../console/harness.ts';
import { enter, logTexts } from '../../console/reading.ts';
import { noticeOf } from './tones.ts';

const why = await ensureChromium(console.log);

const service = (name: string, host: string, script: string): string => `
  ${name}:
    image: x
    command: [sh, -c, '${script}']
    stop_signal: SIGKILL
    deploy: {placement: {constraints: [node.hostname == ${host}]}}`;
const COUNT = 'i=0; while :; do i=$$((i+1)); echo $$i; sleep 0.5; done';
const ONCE = `services:
  once:
    image: x
    command: [sh, -c, 'echo needle; seq 900']
    deploy: {restart_policy: {condition: none}}`;
const FLOOD = 'for i in 1 2; do sleep 1; seq 10000; done; echo over; sleep 600';

describe.skipIf(why)('streams in the console', () => {
  let bed: Bed;
  beforeAll(async () => {
    bed = await raiseConsole();
    await bed.deploy('app', `services:${service('near', 'h1', COUNT)}${service('far', 'h3', COUNT)}`);
  });
  afterEach(() => expect(bed.faults.splice(0)).toEqual([]));
  afterAll(() => bed?.close());

  const tabAt = async (address: string, url = bed.console.url) => {
    const page = await openLink(bed.browser, url, bed.faults);
    await page.goto(`${new URL(url).origin}/${address}`);
    return page;
  };

  async function eventsOf(service: string): Promise<EventInfo[]> {
    const printed = await bed.shoal('events', '--json', '--service', service);
    const lines = printed.trim().split('\n');
    return lines.map((line) => JSON.parse(line));
  }

  test('a flood leaves a bounded number of lines, and scrolling up pauses', async () => {
    const page = await bed.open('#/logs?of=stack:loud&since=1h');
    await page.getByRole('alert').getByText(/loud/).waitFor();
    await bed.deploy('loud', `services:${service('flood', 'h1', FLOOD)}`, '--detach');
    await expect
      .poll(async () => (await logTexts(page)).at(-1), { timeout: 240_000, interval: 1_000 })
      .toBe('over');
    await page.locator('.log-count', { hasText: /^10,?000\b/ }).waitFor();
    expect(await logTexts(page)).toHaveLength(400);
    await page.getByRole('log').press('Home');
    await page.getByText('paused').waitFor();
    await page.getByRole('button', { name: 'Show earlier lines' }).click();
    await expect.poll(() => logTexts(page)).toHaveLength(800);
    await bed.shoal('rm', 'loud_flood');
  });

  test('a search reaches the older lines of an ended task', async () => {
    await bed.deploy('job', ONCE, '--detach');
    await expect.poll(() => bed.shoal('logs', '--previous', 'job')).toContain('900');
    const page = await bed.open('#/logs?of=stack:job&ended=1&q=needle');
    await page.getByText(/^0\b.*\b200\b/).waitFor();
    await page.getByRole('button', { name: 'Search older lines too' }).click();
    await expect.poll(() => logTexts(page)).toEqual(['needle']);
  });

  test('a read-only console opens no shell', async () => {
    const served = await startConsole(['--read-only', ...socketFlags(bed.hosts)]);
    try {
      const page = await tabAt('#/shell/app_near.1', served.url);
      await page.locator('.empty', { hasText: 'shoal exec' }).waitFor();
      expect(await page.locator('.xterm').count()).toBe(0);
      await page.close();
    } finally {
      await served.close();
    }
  });

  test('after a change of host each line and event is there once, and the lost host is named', async () => {
    const logs = await bed.open('#/logs?of=app_far');
    const timeline = await tabAt('#/timeline');
    const shell = await tabAt('#/shell/app_near.1');
    const events = await eventsOf('app_far');
    const deployment = events.find(({ kind }) => kind === 'service.deployed');
    // The page shows who asked in a cell of its own.
    const [what] = deployment!.text.split(',');
    const deployed = timeline.getByRole('row').filter({ hasText: what! });
    await deployed.waitFor();
    await enter(shell, 'true');
    await expect.poll(async () => (await logTexts(logs)).length).toBeGreaterThan(2);
    await bed.kill('h1');
    await noticeOf(shell, 'bad').waitFor();
    await noticeOf(logs, 'warn', 'h1').waitFor();
    const before = (await logTexts(logs)).length;
    await expect.poll(async () => (await logTexts(logs)).length).toBeGreaterThan(before + 4);
    const numbers = (await logTexts(logs)).map(Number);
    expect(numbers).toEqual(numbers.map((_, at) => numbers[0]! + at));
    expect(await logs.locator('.log-line.shoal').count()).toBe(0);
    await timeline.locator('[data-lane=h1] .outage').last().waitFor();
    await noticeOf(timeline, 'warn', 'h1').waitFor();
    expect(await deployed.count()).toBe(1);
  });
});
