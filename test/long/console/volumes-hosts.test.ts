/** The screen of volumes and the stream's troubles on real Docker, which also measures sizes. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { MeshState } from '../../../protocol/contract/state.ts';
import type { Trouble } from '../../../protocol/contract/troubles.ts';
import { applyChange } from '../../../protocol/shared/state.ts';
import { launchBrowser, openLink, startConsole } from '../../console/harness.ts';
import { readyTab } from '../../console/tab.ts';
import { type Bed, BUSYBOX_IMAGE, until } from '../../hosts/bed.ts';
import { databaseOn } from '../../hosts/database.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

describe.skipIf(!available().ok)('the console before a database on two hosts', () => {
  let bed: Bed;
  const undo: (() => unknown)[] = [];

  beforeAll(async () => {
    bed = await scene.mesh('console-data', 2);
  });

  afterAll(async () => {
    for (const step of undo) await step();
    await bed?.down();
  });

  it('measures and moves its volume, and says that it waits once that host is lost', async () => {
    const db = databaseOn(bed);
    await db.deploy(1, BUSYBOX_IMAGE, 1);
    const from = await until('the database runs', scene.HEAL_MS, db.placeOf);
    const to = 3 - from;
    const rows = await db.grows(from, 1);
    const [served, browser] = await Promise.all([
      startConsole(['--socket', bed.host(from).shoalSocket]),
      launchBrowser(),
    ]);
    undo.push(() => browser.close(), served.close);
    const page = await openLink(browser, served.url);
    await page.goto(`${new URL(served.url).origin}/#/volumes`);
    await page.getByRole('button', { name: 'Measure sizes' }).click();
    await page.getByRole('cell', { name: /^[\d.]+ (Ki)?B$/ }).waitFor();
    await page.getByRole('button', { name: 'Move shop_data' }).click();
    await page.getByRole('button', { name: 'Move the volume' }).click();
    await page.getByText(`Moved shop_data to h${to}.`).waitFor();
    await db.grows(to, rows + 1);
    await bed.kill(to);
    await page.getByRole('cell', { name: 'host failed' }).waitFor();
    const tab = await readyTab(served.url);
    undo.unshift(tab.close);
    const troubles = (): Trouble[] | undefined => {
      let mesh: MeshState | undefined;
      for (const { line } of tab.heard.filter((one) => one.type === 'state'))
        mesh = line.snapshot ?? (mesh && line.change ? applyChange(mesh, line.change) : mesh);
      return mesh?.troubles.some(({ kind }) => kind === 'waits-for-data') ? mesh.troubles : undefined;
    };
    const found = await until('the database waits for its data', scene.HEAL_MS, async () => troubles());
    expect(found.map(({ text }) => text)).toEqual([`h${to} has failed`, 'shop_db.1 waits for its data']);
  });
});
