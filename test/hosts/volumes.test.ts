// A small database on real hosts: it counts on where it has stopped, whatever happens to its hosts and
// versions.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok, until, WEB_IMAGE } from './bed.ts';
import { running } from './containers.ts';
import { type Database, databaseOn } from './database.ts';
import { tell } from './mesh.ts';
import * as scene from './scenario.ts';
import { available } from './setup.ts';

const ready = available();

describe.skipIf(!ready.ok)('a database on three hosts', () => {
  let bed: Bed;
  let db: Database;

  beforeAll(async () => {
    bed = await scene.mesh('e2e-data', 3);
    db = databaseOn(bed);
  });

  afterAll(() => bed?.down());

  /** Waits until a host has found that the task has no host, and names the one with its data. */
  const untilWaiting = (observer: number, home: number) =>
    until(`the task waits for h${home}`, scene.HEAL_MS, async () => {
      const tasks = await scene.tasksAt(bed.host(observer));
      return tasks.some(({ hostId, message }) => hostId === null && message?.includes(`h${home}`));
    });

  it('keeps every row through updates, a broken release, lost hosts and a power cut of all', async () => {
    await db.deploy(1, BUSYBOX_IMAGE, 1);
    const home = await until('the database runs', scene.HEAL_MS, db.placeOf);
    const others = [1, 2, 3].filter((index) => index !== home);
    let count = await db.grows(home, 5);

    await db.deploy(others[0] ?? 1, BUSYBOX_IMAGE, 2);
    await until('the new version runs', scene.HEAL_MS, async () => {
      const tasks = await scene.tasksAt(bed.host(1));
      return tasks.length === 1 && tasks[0]?.state === 'running';
    });
    count = await db.grows(home, count + 5);

    await db.deploy(home, '127.0.0.1:5999/none:1', 3);
    await until('the broken release is reported', scene.HEAL_MS, async () =>
      (await scene.tasksAt(bed.host(1))).some(({ message }) => message?.includes('5999/none')),
    );
    count = await db.grows(home, count + 5);
    await db.deploy(home, BUSYBOX_IMAGE, 4);
    count = await db.grows(home, count + 5);

    await bed.kill(home);
    await untilWaiting(others[0] ?? 1, home);
    expect(await db.placeOf()).toBe(undefined);
    expect(await db.volumes()).toEqual([]);
    await bed.raise(home);
    count = await db.grows(home, count + 5);

    await Promise.all([1, 2, 3].map((index) => bed.kill(index)));
    await Promise.all([1, 2, 3].map((index) => bed.raise(index)));
    expect(await until('the database runs again', scene.HEAL_MS, db.placeOf)).toBe(home);
    await db.grows(home, (await db.grows(home, count)) + 5);
    expect(await db.volumes()).toEqual([home]);
  });

  it('goes on during a partition, and only there', async () => {
    const home = await until('the database runs', scene.HEAL_MS, db.placeOf);
    const others = [1, 2, 3].filter((index) => index !== home);
    let count = await db.grows(home, 0);
    await bed.partition([[home], others]);
    const observer = bed.host(others[0] ?? 1);
    await untilWaiting(observer.index, home);
    // Orders on the other side change nothing about where the data is.
    await db.deploy(observer.index, BUSYBOX_IMAGE, 5);
    count = await db.grows(home, count + 20);
    expect(await db.placeOf()).toBe(home);
    expect(await db.volumes()).toEqual([home]);
    await bed.healAll();
    await scene.untilAllAlive(bed);
    await db.grows(home, count + 20);
    // The home now carries out the order of the other side, so there is no container for a moment.
    expect(await until('the database runs', scene.HEAL_MS, db.placeOf)).toBe(home);
    expect(await db.volumes()).toEqual([home]);
  });

  it('does not start beside a Compose container on its volume, and only tells of a backup tool', async () => {
    const run = async (name: string, image: string, ...flags: string[]) =>
      ok(await bed.docker(2, 'run', '--detach', '--name', name, '--volume', 'z_data:/data', ...flags, image));
    await run('z-db-1', WEB_IMAGE, '--label', 'com.docker.compose.project=z');
    await run('nightly-tool', WEB_IMAGE);
    const file = join(bed.host(1).dir, 'z.yml');
    writeFileSync(
      file,
      `services: { db: { image: ${BUSYBOX_IMAGE}, volumes: ["data:/data"] } }\nvolumes: { data: }`,
    );
    const notesOf = async (flag: string): Promise<string> => {
      const { data } = JSON.parse(await tell(bed.host(1), 'deploy', flag, '--json', '-f', file, 'z'));
      return data[0].notes.join('\n');
    };
    expect(await notesOf('--dry-run')).toContain('z-db-1');
    expect(await notesOf('--detach')).toContain('nightly-tool');
    await until('the task names the container that it waits for', scene.HEAL_MS, async () =>
      (await scene.tasksAt(bed.host(3))).some(({ message }) => message?.includes('z-db-1')),
    );
    expect(await running(bed, 'z_db')).toEqual([]);
    ok(await bed.docker(2, 'rm', '--force', 'z-db-1'));
    await until('the task runs', scene.HEAL_MS, async () => (await running(bed, 'z_db')).length === 1);
  });
});
