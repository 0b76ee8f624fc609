// A database moves between real hosts with all its rows. Whatever breaks off, one whole copy stays in use.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok, until } from '../../hosts/bed.ts';
import { type Database, databaseOn } from '../../hosts/database.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const ready = available();

describe.skipIf(!ready.ok)('a database that moves between two hosts', () => {
  let bed: Bed;
  let db: Database;

  beforeAll(async () => {
    bed = await scene.mesh('e2e-move', 2);
    db = databaseOn(bed);
  });

  afterAll(() => bed?.down());

  const move = (from: number, to: number) =>
    bed.exec(from, ['shoal', 'volume', 'move', 'shop_data', '--to', `h${to}`]);

  const runsOn = (index: number) =>
    until(`the database runs on h${index} alone`, scene.HEAL_MS, async () =>
      (await db.placeOf()) === index ? true : undefined,
    );

  it('keeps every row, also when either host loses its power in the middle', async () => {
    await db.deploy(1, BUSYBOX_IMAGE, 1);
    const first = await until('the database runs', scene.HEAL_MS, db.placeOf);
    const second = 3 - first;
    let count = await db.grows(first, 5);
    const moved = await move(second, second);
    expect(moved.code, moved.stderr).toBe(0);
    await runsOn(second);
    count = await db.grows(second, count);

    // Enough to copy that the power fails in the middle.
    const fill =
      'dd if=/dev/urandom of="$(docker volume inspect -f "{{.Mountpoint}}" shop_data)/more" bs=1M count=300';
    ok(await bed.exec(second, ['sh', '-c', fill]));
    for (const lost of [first, second]) {
      const broken = move(second, first);
      await until('the database stops', scene.HEAL_MS, async () => {
        const { stdout } = await bed.docker(second, 'ps', '-q', '--filter', 'label=shoal.service=shop_db');
        return stdout.trim() === '' ? true : undefined;
      });
      await bed.kill(lost);
      expect((await broken).code).not.toBe(0);
      await bed.raise(lost);
      await runsOn(second);
      count = await db.grows(second, (await db.grows(second, count)) + 5);
    }

    await scene.untilAllAlive(bed);
    const back = await move(first, first);
    expect(back.code, back.stderr).toBe(0);
    await runsOn(first);
    await db.grows(first, count + 5);
  });
});
