/** Changes a service from the console on real Docker: what the confirmation says of its data and of a failure comes true. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { confirm, endOf, openDialog } from '../../console/changes.ts';
import { ensureChromium } from '../../console/chromium.ts';
import { launchBrowser, openLink, type RunningConsole, startConsole } from '../../console/harness.ts';
import { type Bed, ok, WEB_IMAGE } from '../../hosts/bed.ts';
import { cli, deploy, mesh } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const why = await ensureChromium(console.log);

const IMAGES = { 'own:1': 'LABEL v=1', 'own:2': 'LABEL v=2', 'own:bad': 'ENTRYPOINT ["false"]' };
const STACK = `services:
  db:
    image: own:1
    pull_policy: never
    stop_grace_period: 1s
    deploy: { update_config: { monitor: 3s, failure_action: rollback }, rollback_config: { monitor: 1s } }
`;

describe.skipIf(why || !available().ok)('a service with a volume without a name', () => {
  let bed: Bed;
  let served: RunningConsole;
  let browser: Browser;
  let page: Page;
  const inTask = async (script: string) =>
    (await cli(bed.host(1), 'exec', 'shop_db.1', 'sh', '-c', script)).out;

  beforeAll(async () => {
    bed = await mesh('changes', 1);
    const folder = join(bed.host(1).dir, 'own');
    mkdirSync(folder);
    for (const [image, line] of Object.entries(IMAGES)) {
      writeFileSync(join(folder, 'Dockerfile'), `FROM ${WEB_IMAGE}\nVOLUME /data\n${line}\n`);
      ok(await bed.docker(1, 'build', '-t', image, folder));
    }
    await deploy(bed, 1, 'shop', STACK);
    await inTask('echo kept > /data/file');
    served = await startConsole(['--socket', bed.host(1).shoalSocket]);
    browser = await launchBrowser();
    page = await openLink(browser, served.url);
    await page.goto(`${new URL(served.url).origin}/#/services/shop_db`);
  });

  afterAll(async () => {
    await browser?.close();
    await served?.close();
    await bed?.down();
  });

  test.each([
    ['own:2', /own:2: done/],
    ['own:bad', /own:bad: failed.*went back to the version before/],
  ])('keeps its files in an update to %s', async (image, end) => {
    const said = await openDialog(page, 'Change image', 'Downtime');
    expect(said).toMatch(
      /Yes: shop_db does not answer.*without a name keep their files.*returns to its present/,
    );
    await page.getByRole('dialog').getByRole('textbox').fill(image);
    await confirm(page, 'Update');
    expect(await endOf(page)).toMatch(end);
    await page.getByRole('table', { name: 'Tasks' }).getByText('running', { exact: true }).waitFor();
    expect(await inTask('cat /data/file')).toContain('kept');
  });

  test('offers the last good version for a rollback, and not the one that failed', async () => {
    expect(await openDialog(page, 'Roll back', 'Downtime')).toContain('shoal rollback shop_db --to 1');
    await confirm(page, 'Roll back');
    expect(await endOf(page)).toContain('back to version 1: done');
    expect(await inTask('cat /data/file')).toContain('kept');
  });
});
