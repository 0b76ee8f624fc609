// The shell and the logs of the console on real Docker hosts: a terminal on another host, an image without a shell,
// and a loss of power.
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { ensureChromium } from '../../console/chromium.ts';
import { launchBrowser, openLink, type RunningConsole, startConsole } from '../../console/harness.ts';
import { enter, logTexts, terminalText } from '../../console/reading.ts';
import { type Bed, BUSYBOX_IMAGE } from '../../hosts/bed.ts';
import { restore } from '../../hosts/restore.ts';
import { mesh } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const why = await ensureChromium(console.log);

const STACK = `
services:
  far:
    image: ${BUSYBOX_IMAGE}
    command: [sh, -c, 'printf "\\033[1m<b>up</b>\\033[0m\\n"; exec sleep 600']
    stop_signal: SIGKILL
    deploy: { placement: { constraints: [node.hostname == h2] } }
  bare:
    image: ${BUSYBOX_IMAGE}
    command: [sh, -c, 'rm /bin/sh; exec sleep 600']
    stop_signal: SIGKILL
`;

describe.skipIf(why || !available().ok)('the console on two Docker hosts', () => {
  let bed: Bed;
  let served: RunningConsole;
  let browser: Browser;
  const faults: string[] = [];

  beforeAll(async () => {
    bed = await mesh('console-shell', 2);
    await restore(bed, { app: STACK });
    served = await startConsole(['--socket', bed.host(1).shoalSocket]);
    browser = await launchBrowser();
  });
  afterEach(() => expect(faults.splice(0)).toEqual([]));
  afterAll(async () => {
    await browser?.close();
    await served?.close();
    await bed?.down();
  });

  async function tabAt(address: string): Promise<Page> {
    const page = await openLink(browser, served.url, faults);
    await page.goto(`${new URL(served.url).origin}/${address}`);
    return page;
  }

  /** Asks the shell for the width of its terminal. */
  async function columnsIn(page: Page): Promise<number> {
    const mark = `at${Date.now()}`;
    await enter(page, `echo ${mark} $(stty size)`);
    const answer = new RegExp(`${mark}\\s\\d+\\s(\\d+)`);
    await expect.poll(() => terminalText(page)).toMatch(answer);
    return Number(answer.exec(await terminalText(page))?.[1]);
  }

  test('a terminal follows the size of the window, takes Ctrl+C, and tells the exit code', async () => {
    const page = await tabAt('#/shell/app_far.1');
    await expect.poll(() => columnsIn(page)).toBeGreaterThan(120);
    await page.setViewportSize({ width: 600, height: 800 });
    await expect.poll(() => columnsIn(page)).toBeLessThan(80);
    await enter(page, 'sh -c \'echo "é$((1 + 1))"; exec sleep 600\'');
    await expect.poll(() => terminalText(page)).toContain('é2');
    await page.keyboard.press('Control+c');
    await expect.poll(() => terminalText(page)).toMatch(/\^C\s+\S+\s#/);
    await enter(page, 'exit 7');
    await page.getByText('ended with exit code 7').waitFor();
    await page.getByRole('button', { name: 'Open a new shell' }).click();
    expect(await columnsIn(page)).toBeGreaterThan(0);
    await page.close();
  });

  test('an image without a shell is said to have none', async () => {
    const page = await tabAt('#/shell/app_bare.1');
    await page.getByText('This image has no shell').waitFor();
    await page.close();
  });

  test('a loss of power cuts the shell off, and the logs name the host', async () => {
    const logs = await tabAt('#/logs?of=host:h2');
    const shell = await tabAt('#/shell/app_far.1');
    await expect.poll(() => logTexts(logs)).toEqual(['<b>up</b>']);
    await columnsIn(shell);
    await bed.kill(2);
    await shell.getByText('The shell was cut off').waitFor();
    await logs.getByText(/No answer from h2/).waitFor();
    await logs.getByText(/h2 cannot be read/).waitFor();
  });
});
