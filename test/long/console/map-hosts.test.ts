/**
 * On real Docker hosts the page drains a host with its data, and the map tells the truth about two losses of
 * power.
 */
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ensureChromium } from '../../console/chromium.ts';
import { launchBrowser, openLink, type RunningConsole, startConsole } from '../../console/harness.ts';
import type { Bed } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { WEB_IMAGE } from '../../hosts/images.ts';
import { cli, deploy, mesh } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { noticeOf } from './tones.ts';

const DB = `services: { db: { image: ${WEB_IMAGE}, volumes: [data:/data], stop_grace_period: 1s } }\nvolumes: { data: {} }`;
const WEB = `services: { web: { image: ${WEB_IMAGE}, deploy: { replicas: 3 } } }`;

describe.skipIf(!available().ok || (await ensureChromium(console.log)))('the map on three hosts', () => {
  let bed: Bed;
  let served: RunningConsole;
  let browser: Browser;
  let page: Page;
  const set = async (verb: string, host: string) =>
    expect(await cli(bed.host(1), 'host', verb, host)).toMatchObject({ code: 0 });
  const hostsOf = async (service: string) => (await running(bed, service)).map(({ host }) => host);
  const headline = (tone: string, hasText = '') => page.locator(`.headline.tone-${tone}`, { hasText });

  beforeAll(async () => {
    bed = await mesh('map', 3);
    for (const host of ['h1', 'h2']) await set('pause', host);
    await deploy(bed, 1, 'store', DB);
    await set('activate', 'h2');
    served = await startConsole([1, 2, 3].flatMap((index) => ['--socket', bed.host(index).shoalSocket]));
    browser = await launchBrowser();
    page = await openLink(browser, served.url);
  });

  afterAll(async () => {
    await browser?.close();
    await served?.close();
    await bed?.down();
  });

  it('drains a host with its data', async () => {
    await page.getByRole('link', { name: 'h3', exact: true }).click();
    await page.getByRole('button', { name: 'Drain' }).click();
    await page.getByRole('dialog').getByLabel('store_data').check();
    await page.getByText('shoal host drain h3 --with-data').waitFor();
    await page.getByRole('dialog').getByRole('button', { name: 'Drain' }).click();
    await noticeOf(page, 'ok', 'h3').waitFor();
    await expect.poll(() => hostsOf('store_db')).toEqual([2]);
  });

  it("says that everything is served again once it is, after the loss of the console's own host", async () => {
    for (const host of ['h1', 'h3']) await set('activate', host);
    await deploy(bed, 1, 'shop', WEB);
    expect(await hostsOf('shop_web')).toContain(1);
    await page.getByRole('link', { name: 'shoal' }).click();
    await headline('ok').waitFor();
    await bed.kill(1);
    await headline('ok', 'h1').waitFor();
    expect((await hostsOf('shop_web')).filter((host) => host !== 1)).toHaveLength(3);
  });

  it('names the database that waits for its data, and claims nothing', async () => {
    await bed.kill(2);
    await expect.poll(() => hostsOf('shop_web')).toEqual([3, 3, 3]);
    await expect.poll(() => page.locator('[data-box] .tile.tone-ok').count()).toBe(3);
    await headline('bad', 'store_db.1').waitFor();
    expect(await page.locator('.troubles .tone-ok').count()).toBe(0);
  });
});
