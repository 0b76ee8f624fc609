// A real agent finds the cgroup of a task by itself, so a snapshot needs no `docker pause` (rule M6).
import { expect, it } from 'vitest';
import { BUSYBOX_IMAGE, ok, until } from '../../hosts/bed.ts';
import { databaseOn } from '../../hosts/database.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

it.skipIf(!available().ok)(
  'freezes a task for a snapshot without telling Docker',
  async ({ onTestFinished }) => {
    const bed = await scene.mesh('e2e-freeze', 1);
    onTestFinished(() => bed.down());
    const db = databaseOn(bed);
    await db.deploy(1, BUSYBOX_IMAGE, 1);
    await until('the database runs', scene.HEAL_MS, db.placeOf);
    // A container may write for a while before its agent has seen it run, and a backup is refused until then.
    await until('shoal knows that it runs', scene.HEAL_MS, async () =>
      / running /.test((await bed.shoal(1, 'ps', 'shop_db')).stdout) ? true : undefined,
    );
    const count = await db.grows(1, 5);
    const backup = await bed.exec(1, ['sh', '-c', 'shoal volume backup shop_data >/run/shop.tar']);
    expect(backup.code, backup.stderr).toBe(0);
    expect(ok(await bed.exec(1, ['tar', '-tf', '/run/shop.tar']))).toContain('./');
    await db.grows(1, (await db.grows(1, count)) + 5);
    const events = ok(await bed.docker(1, 'events', '--since=1', '--until=0s', '--format={{.Action}}'));
    expect(events).toContain('start');
    expect(events).not.toContain('pause');
  },
);
