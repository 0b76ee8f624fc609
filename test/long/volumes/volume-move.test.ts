// A database moves between real hosts with all its rows. Whatever breaks off, one whole copy stays in use.
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok, until } from '../../hosts/bed.ts';
import { type Database, databaseOn } from '../../hosts/database.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { folderOf } from '../data/answers.ts';

const ready = available();
/** Makes a move last long enough to be broken. */
const MEGABYTES = 40;
const LIMIT = '5M';

describe.skipIf(!ready.ok)('a database that moves between two hosts', () => {
  let bed: Bed;
  let db: Database;

  beforeAll(async () => {
    bed = await scene.mesh('e2e-move', 2);
    db = databaseOn(bed);
  });

  afterAll(() => bed?.down());

  const move = (from: number, to: number, ...more: string[]) =>
    bed.exec(from, ['shoal', 'volume', 'move', 'shop_data', '--to', `h${to}`, ...more]);

  const runsOn = (index: number) =>
    until(`the database runs on h${index} alone`, scene.HEAL_MS, async () =>
      (await db.placeOf()) === index ? true : undefined,
    );

  async function arrivesOn(index: number): Promise<void> {
    const mirrors = `${bed.host(index).dir}/docker/volumes/shoal-mirrors`;
    const megabytes = async () =>
      Number.parseInt((await bed.exec(index, ['du', '-sm', mirrors])).stdout, 10) || 0;
    const before = await megabytes();
    await until('files arrive', scene.HEAL_MS, async () => (await megabytes()) > before + 2);
  }

  it('keeps every row when its host loses its power in the middle', async () => {
    await db.deploy(1, BUSYBOX_IMAGE, 1);
    const home = await until('the database runs', scene.HEAL_MS, db.placeOf);
    const other = 3 - home;
    let count = await db.grows(home, 5);

    // Enough to copy that the power fails in the middle.
    writeFileSync(join(folderOf(bed.host(home), 'shop_data'), 'more'), randomBytes(MEGABYTES * 1e6));
    const broken = move(home, other, '--bwlimit', LIMIT);
    await arrivesOn(other);
    await bed.kill(home);
    expect((await broken).code).not.toBe(0);
    await bed.raise(home);
    await runsOn(home);
    count = await db.grows(home, (await db.grows(home, count)) + 5);

    await scene.untilAllAlive(bed);
    const again = await move(other, other);
    expect(again.code, again.stderr).toBe(0);
    await runsOn(other);
    await db.grows(other, count + 5);
  });

  /** Gives a command on one host, and sends it a signal while the files of the database are copied. */
  async function signalled(asked: number, home: number, line: string, signal: string): Promise<void> {
    const client = bed.exec(asked, [
      'sh',
      '-c',
      `echo $$ > /run/client.pid; exec shoal ${line} --bwlimit ${LIMIT}`,
    ]);
    await arrivesOn(3 - home);
    ok(await bed.exec(asked, ['sh', '-c', `kill -${signal} $(cat /run/client.pid)`]));
    expect((await client).code).not.toBe(0);
  }

  /** Waits for the end of the last operation of a host. */
  const lastOn = (index: number) =>
    until('the operation ends', 3 * scene.HEAL_MS, async () => {
      const last = (await scene.api(bed.host(index)).call('GET /operations', {})).data.at(-1);
      return last?.state === 'running' ? undefined : last;
    });

  it('moves and drains to the end when the client is killed, and stays at Ctrl-C', async () => {
    const home = await until('the database runs', scene.HEAL_MS, db.placeOf);
    const other = 3 - home;
    let count = await db.grows(home, 5);
    const drain = (index: number): string => `host drain h${index} --with-data`;

    await signalled(other, home, drain(home), 'INT');
    expect(await lastOn(other)).toMatchObject({ state: 'cancelled' });
    await runsOn(home);
    count = await db.grows(home, (await db.grows(home, count)) + 5);
    expect(await scene.hostsAt(bed.host(other))).toMatchObject(Array(2).fill({ availability: 'active' }));

    await signalled(other, home, `volume move shop_data --to h${other}`, 'KILL');
    expect(await lastOn(other)).toMatchObject({ title: expect.stringContaining('shop_data'), state: 'done' });
    await runsOn(other);
    count = await db.grows(other, count + 5);

    await signalled(other, other, drain(other), 'KILL');
    const { id } = await lastOn(other);
    const lines = scene
      .api(bed.host(other))
      .operation('GET /operations/:operation', { params: { operation: id } });
    const all = await Readable.from(lines).toArray();
    expect(all.filter((line) => !('message' in line))).toMatchObject([
      { operation: { state: 'done' } },
      { drained: { data: { availability: 'drain' } } },
      { result: { data: { converged: true } } },
    ]);
    expect(all).toContainEqual({ message: expect.stringContaining('shop_data') });
    await runsOn(home);
    await db.grows(home, count + 5);
  });
});
