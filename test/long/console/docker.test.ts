// The console on two Docker hosts: what its confirmations promise comes true, the map tells of faults that
// leave all tasks running, and shells are real terminals. The last test switches h2 off.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { VXLAN_PORT } from '../../../agent/base/system/link-names.ts';
import type { ProblemKind } from '../../../protocol/base/contract/problems.ts';
import { confirm, enterImage, openDialog } from '../../console/changes.ts';
import { ensureChromium } from '../../console/chromium.ts';
import { launchBrowser, openLink, type RunningConsole, startConsole } from '../../console/harness.ts';
import { enter, logTexts, terminalText } from '../../console/reading.ts';
import { type Bed, BUSYBOX_IMAGE, ok, until, WEB_IMAGE } from '../../hosts/bed.ts';
import { happenings, running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { api, cli, deploy, HEAL_MS, mesh } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { problemsAt } from '../deploy/answers.ts';
import { noticeOf, toneOfEnd } from './tones.ts';

const why = await ensureChromium(console.log);

/** Each of these images has an anonymous volume. */
const IMAGES = { 'own:1': 'LABEL v=1', 'own:2': 'LABEL v=2', 'own:bad': 'ENTRYPOINT ["false"]' };
const STACK = `services:
  db:
    image: own:1
    pull_policy: never
    stop_grace_period: 1s
    deploy:
      placement: { constraints: [node.hostname == h1] }
      update_config: { monitor: 3s, failure_action: rollback }
      rollback_config: { monitor: 1s }
  web:
    image: ${WEB_IMAGE}
    pull_policy: never
    deploy: { update_config: { order: stop-first }, placement: { constraints: [node.hostname == h1] } }
  far:
    image: ${BUSYBOX_IMAGE}
    command: [sh, -c, 'printf "\\033[1m<b>up</b>\\033[0m\\n"; exec sleep 1d']
    stop_signal: SIGKILL
    deploy: { placement: { constraints: [node.hostname == h2] } }
  bare:
    image: ${BUSYBOX_IMAGE}
    command: [sh, -c, 'rm /bin/sh; exec sleep 1d']
    stop_signal: SIGKILL
    deploy: { placement: { constraints: [node.hostname == h1] } }
`;
const STORE = `services: { db: { image: ${WEB_IMAGE}, volumes: [data:/data] } }\nvolumes: { data: {} }`;

let bed: Bed;
let served: RunningConsole;
let browser: Browser;
let page: Page;
const faults: string[] = [];

const open = (address: string, tab = page) => tab.goto(`${new URL(served.url).origin}/${address}`);
const inTask = async (task: string, script: string) =>
  (await cli(bed.host(1), 'exec', task, 'sh', '-c', script)).out;

const untilProblem = (wanted: ProblemKind) =>
  until(`a trouble ${wanted}`, 2 * HEAL_MS, async () =>
    (await problemsAt(bed.host(1))).find(({ kind }) => kind === wanted),
  );

describe.skipIf(why || !available().ok)('the console on two Docker hosts', () => {
  beforeAll(async () => {
    bed = await mesh('console-docker', 2);
    const folder = join(bed.host(1).dir, 'own');
    mkdirSync(folder);
    for (const [image, line] of Object.entries(IMAGES)) {
      writeFileSync(join(folder, 'Dockerfile'), `FROM ${WEB_IMAGE}\nVOLUME /data\n${line}\n`);
      ok(await bed.docker(1, 'build', '-t', image, folder));
    }
    await deploy(bed, 1, 'shop', STACK);
    served = await startConsole(['--socket', bed.host(1).shoalSocket]);
    browser = await launchBrowser();
    page = await openLink(browser, served.url, faults);
  });
  afterEach(() => expect(faults.splice(0)).toEqual([]));
  afterAll(async () => {
    await browser?.close();
    await served?.close();
    await bed?.down();
  });

  describe('the map', problems);
  describe('a service', changes);
  describe('a shell', shells);
  describe('a volume', volumes);
});

function problems(): void {
  const untilCalm = () => page.locator('.headline.tone-ok').waitFor({ timeout: 2 * HEAL_MS });

  async function untilShown(kind: ProblemKind): Promise<void> {
    const { text } = await untilProblem(kind);
    await page.locator('.troubles').getByText(text).first().waitFor();
  }

  test('shows a proxy that cannot start as a problem, until the domain is gone', async () => {
    await open('#/');
    await untilCalm();
    const { call } = api(bed.host(1));
    const body = { routes: 'http://shop.test:8080' };
    await call('POST /domain-settings', { body: { image: '127.0.0.1:1/none:1' } });
    await call('POST /services/:service/expose', { params: { service: 'shop_web' }, body });
    await untilShown('proxy-fault');
    await call('POST /unexpose', { body });
    await untilCalm();
  });

  test('shows a blocked overlay network as a problem, until the firewall lets it pass', async () => {
    await open('#/');
    const rule = `table inet wall { chain in { type filter hook input priority -50; udp dport ${VXLAN_PORT} drop; }; }`;
    ok(await bed.exec(2, ['nft', rule]));
    await untilShown('overlay-fault').finally(() => bed.exec(2, ['nft', 'delete table inet wall']));
    await untilCalm();
  });
}

function changes(): void {
  const expectFileKept = () => expect.poll(() => inTask('shop_db.1', 'cat /data/file')).toContain('kept');

  beforeAll(() => inTask('shop_db.1', 'echo kept > /data/file'));

  test.each([
    ['own:2', 'ok'],
    ['own:bad', 'bad'],
  ])('keeps the files of an anonymous volume in an update to %s', async (image, tone) => {
    await open('#/services/shop_db');
    await enterImage(page, image);
    await confirm(page, 'Update');
    await page.locator('.outcome', { hasText: image }).waitFor();
    expect(await toneOfEnd(page)).toBe(tone);
    await page.getByRole('table', { name: 'Tasks' }).getByText('running', { exact: true }).waitFor();
    await expectFileKept();
  });

  test('offers the last good version for a rollback, and not the one that failed', async () => {
    expect(await openDialog(page, 'Roll back', 'Downtime')).toContain('shoal rollback shop_db --to 1');
    await confirm(page, 'Roll back');
    await expect.poll(() => toneOfEnd(page)).toBe('ok');
    await expectFileKept();
  });

  test('with stop-first, ends the old container of a restart before the new one starts', async () => {
    const since = Date.now();
    await open('#/services/shop_web');
    expect(await openDialog(page, 'Restart shop_web.1', 'Downtime')).toContain('stop-first');
    await confirm(page, 'Restart');
    expect(await toneOfEnd(page)).toBe('ok');
    const order = async () => {
      const all = await happenings(bed.host(1), since);
      return all.filter(({ task }) => task === 'shop_web.1').map(({ what }) => what);
    };
    await expect.poll(order, { interval: 500 }).toEqual(['die', 'start']);
  });
}

/** Asks the shell for the width of its terminal. */
async function columnsIn(tab: Page): Promise<number> {
  const mark = `at${Date.now()}`;
  await enter(tab, `echo ${mark} $(stty size)`);
  const answer = new RegExp(`${mark}\\s\\d+\\s(\\d+)`);
  await expect.poll(() => terminalText(tab)).toMatch(answer);
  return Number(answer.exec(await terminalText(tab))?.[1]);
}

async function tabAt(address: string): Promise<Page> {
  const tab = await openLink(browser, served.url, faults);
  await open(address, tab);
  return tab;
}

function shells(): void {
  test('follows the size of the window, takes Ctrl+C, and tells the exit code', async () => {
    const tab = await tabAt('#/shell/shop_far.1');
    await expect.poll(() => columnsIn(tab)).toBeGreaterThan(120);
    await tab.setViewportSize({ width: 600, height: 800 });
    await expect.poll(() => columnsIn(tab)).toBeLessThan(80);
    await enter(tab, 'sh -c \'echo "é$((1 + 1))"; exec sleep 600\'');
    await expect.poll(() => terminalText(tab)).toContain('é2');
    await tab.keyboard.press('Control+c');
    await expect.poll(() => terminalText(tab)).toMatch(/\^C\s+\S+\s#/);
    await enter(tab, 'exit 7');
    await tab.locator('.shell-foot .tone-warn', { hasText: '7' }).waitFor();
    await tab.locator('.shell-foot').getByRole('button').click();
    expect(await columnsIn(tab)).toBeGreaterThan(0);
    await tab.close();
  });

  test('is replaced by a command if the image has none', async () => {
    await open('#/shell/shop_bare.1');
    await page.locator('.empty', { hasText: 'shoal exec shop_bare.1' }).waitFor();
  });
}

function volumes(): void {
  test('is measured, and moves with its files', async () => {
    await tell(bed.host(1), 'host', 'pause', 'h2');
    await deploy(bed, 1, 'store', STORE);
    await tell(bed.host(1), 'host', 'activate', 'h2');
    await inTask('store_db.1', 'echo kept > /data/file');
    await open('#/volumes?name=store_data');
    await page.getByRole('button', { name: 'Measure sizes' }).click();
    const sizes = page.getByRole('cell', { name: /^[\d.]+ (Ki)?B$/ });
    await sizes.first().waitFor();
    await page.getByRole('button', { name: 'Move store_data' }).click();
    await page.getByRole('button', { name: 'Move the volume' }).click();
    await noticeOf(page, 'ok', 'store_data').waitFor();
    await expect.poll(() => running(bed, 'store_db'), { interval: 500 }).toMatchObject([{ host: 2 }]);
    await expect.poll(() => inTask('store_db.1', 'cat /data/file')).toContain('kept');
  });

  test('is waited for when its host loses power, which also cuts a shell off and is named in the logs', async () => {
    const logs = await tabAt('#/logs?of=host:h2');
    const shell = await tabAt('#/shell/shop_far.1');
    await expect.poll(() => logTexts(logs)).toEqual(['<b>up</b>']);
    await columnsIn(shell);
    await bed.kill(2);
    await noticeOf(shell, 'bad').waitFor();
    await noticeOf(logs, 'warn', 'h2').waitFor();
    await logs.locator('.log-line.shoal', { hasText: 'h2' }).first().waitFor();
    await page.getByRole('row', { name: 'store_data' }).locator('.tone-bad').first().waitFor();
    expect(await untilProblem('waits-for-data')).toMatchObject({ subject: { name: 'store_db' } });
  });
}
