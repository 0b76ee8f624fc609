/**
 * Measures the console in Chromium: the size of its first page, the time from a change to the screen, and the
 * change of host.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import type { Page, Response } from 'playwright-core';
import { createClient } from '../../cli/connection/client/client.ts';
import { launchBrowser, openLink, servingHost, startConsole } from '../console/harness.ts';
import type { Bed } from '../hosts/bed.ts';
import { untilAllAlive } from '../hosts/scenario.ts';
import type { Figures } from './figures.ts';
import { shoal } from './peers/shoal.ts';

const CHANGES = 5;
/**
 * The pause lets the last container start. Its random part keeps the changes out of step with the agent's
 * timers.
 */
const pause = (): Promise<void> => sleep(1500 + Math.random() * 500);

export async function webConsole(bed: Bed, runs: number, figures: Figures): Promise<void> {
  await shoal.up(bed);
  await shoal.create(bed, 'web', 1);
  const served = await startConsole(bed.hosts().flatMap(({ shoalSocket }) => ['--socket', shoalSocket]));
  try {
    await using browser = await launchBrowser();
    const page = await openLink(browser, served.url);
    figures.add('console_first_kb', 'kB', await firstPageKb(page));
    for (let turn = 0; turn < runs * CHANGES; turn++) {
      await pause();
      figures.add('console_change_ms', 'ms', await changeMs(bed, page, turn + 2));
    }
    for (let turn = 0; turn < runs; turn++) {
      figures.add('console_silent_host_ms', 'ms', await otherHostMs(bed, page, bed.freeze, bed.thaw));
      figures.add('console_dead_host_ms', 'ms', await otherHostMs(bed, page, bed.kill, bed.raise));
    }
  } finally {
    await served.close();
  }
}

/** Adds up all files that the browser loads until the map shows a task, each gzipped. */
async function firstPageKb(page: Page): Promise<number> {
  await page.locator('[data-task]').first().waitFor();
  const bodies: Promise<Buffer>[] = [];
  const take = (response: Response) => bodies.push(response.body());
  await page.on('response', take).reload();
  await page.locator('[data-task]').first().waitFor();
  page.off('response', take);
  return (await Promise.all(bodies)).reduce((sum, body) => sum + gzipSync(body).length, 0) / 1000;
}

/** Scales on another host than the console's, and waits for the frame that shows the new tile. */
async function changeMs(bed: Bed, page: Page, replicas: number): Promise<number> {
  await page.evaluate(`void (window.shown = new Promise((resolve) => {
    const observer = new MutationObserver(() => {
      if (!document.querySelector('[data-task="web.${replicas}"]')) return;
      observer.disconnect();
      requestAnimationFrame(() => resolve(Date.now()));
    });
    observer.observe(document.body, { childList: true, subtree: true });
  }))`);
  const from = Date.now();
  const input = { params: { service: 'web' }, body: { replicas } };
  await createClient(bed.host(2).shoalSocket).call('POST /services/:service/scale', input);
  return (await page.evaluate<number>('shown')) - from;
}

type Act = (index: number) => unknown;

/** Fails the host that serves the console, and waits until the page is live from another. */
async function otherHostMs(bed: Bed, page: Page, fail: Act, repair: Act): Promise<number> {
  const name = await servingHost(page);
  const { index } = bed.hosts().find((host) => host.name === name)!;
  const from = performance.now();
  const failed = fail(index);
  while ((await servingHost(page)) === name) await sleep(10);
  const ms = performance.now() - from;
  await failed;
  await repair(index);
  await untilAllAlive(bed);
  return ms;
}
