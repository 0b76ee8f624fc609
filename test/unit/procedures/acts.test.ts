/**
 * The evidence that each act demands before it deletes or replaces files. agent/data/README.md lists the
 * acts.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { basename, join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { askCloneStep } from '../../../agent/data/clone/steps.ts';
import { deleteExpiredVolumes } from '../../../agent/data/expired.ts';
import { writeFromBackup } from '../../../agent/data/restore/write.ts';
import { ask, type Order } from './ask.ts';
import { from, newMesh, service } from './crm.ts';
import { folderOf, hasVolume, runningOn } from './fakes/engine.ts';
import { readFiles, writeFiles } from './fakes/files.ts';
import { enter } from './fakes/life.ts';
import { fakeMachine } from './fakes/machine.ts';
import { type Machine, play, pullPlug } from './mesh.ts';
import { FOLDER } from './shop.ts';

fakeMachine();

const VOLUME = 'crm_db';

async function sceneOf(volume = VOLUME) {
  const mesh = await newMesh(3);
  const { bed } = mesh;
  await mesh.order('POST /backups', { repository: from });
  await mesh.deploy('crm', [service('crm_db', 'v1', [volume])]);
  const first = mesh.homeOf(volume);
  const [second, third] = [...bed.machines.values()].filter((one) => one !== first) as [Machine, Machine];
  const folderOn = ({ docker }: Machine): string => folderOf(docker, volume);
  writeFiles(folderOn(first), { rows: 'saved' });
  /** Returns the end of the order, and all that it has said. */
  async function give(route: Order['route'], more: Partial<Order> = {}): Promise<string> {
    const asked = ask(third, { route, params: { volume, stack: 'crm' }, ...more });
    await play(bed, 120_000, asked.end);
    await play(bed, 15_000);
    return `${asked.end()}: ${asked.said.join('; ')} ${JSON.stringify(asked.data)}`;
  }
  async function runOn<T>({ life }: Machine, work: () => Promise<T>): Promise<T | string> {
    let result: T | string | undefined;
    enter(life, async () => {
      result = await work().catch(String);
    });
    await play(bed, 60_000, () => result);
    return result!;
  }
  return {
    ...{ mesh, bed, first, second, third, folderOn, give, runOn },
    moveTo: ({ host }: Machine) => give('POST /volumes/:volume/move', { body: { to: host.name } }),
    restore: () => give('POST /volumes/:volume/restore', { body: { overwrite: true } }),
    remove: (machine?: Machine) =>
      give('DELETE /volumes/:volume', { query: machine ? { host: machine.host.name } : {} }),
  };
}

/** Finds the folders of a host that have this file. */
const foldersWith = ({ docker: { root } }: Machine, name: string, text: string): string[] =>
  fs
    .readdirSync(root, { recursive: true, withFileTypes: true })
    .filter((file) => file.name === name && fs.readFileSync(join(file.parentPath, name), 'utf8') === text)
    .map(({ parentPath }) => parentPath);

function restoreFsAfterTest(): void {
  syncBuiltinESMExports();
  onTestFinished(() => {
    vi.restoreAllMocks();
    syncBuiltinESMExports();
  });
}

describe('a move', () => {
  it('stops no task for an old copy that somebody has changed, and its advice works', async () => {
    const { first, second, folderOn, moveTo, remove } = await sceneOf();
    await moveTo(second);
    writeFiles(folderOn(first), { rows: 'by Compose' });
    const [task] = runningOn(second.docker);
    expect(await moveTo(first)).toContain(`\`shoal volume rm ${VOLUME} --host ${first.host.name}\``);
    expect([task!.seen.state, readFiles(folderOn(first))]).toEqual(['running', { rows: 'by Compose' }]);
    await remove(first);
    expect(await moveTo(first)).toMatch(/^done/);
  });

  it('does not replace what was written to its source after the last sync', async () => {
    const { bed, first, second, folderOn, moveTo } = await sceneOf();
    bed.onStep = (_, step) => {
      if (!step.includes('shoal-new to')) return;
      // The kernel dates files by a clock with ticks of some milliseconds.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
      writeFiles(folderOn(first), { rows: 'late' });
    };
    await moveTo(second);
    bed.onStep = () => undefined;
    expect(await moveTo(first)).toMatch(/^failed/);
    expect(readFiles(folderOn(first))).toEqual({ rows: 'late' });
  });
});

describe.each([VOLUME, FOLDER])('a restore of %s', (volume) => {
  it('keeps the replaced files on a nearly full disk, and says how to delete them', async () => {
    const { mesh, first, folderOn, restore } = await sceneOf(volume);
    await mesh.backUp('crm');
    writeFiles(folderOn(first), { rows: 'newer' });
    vi.spyOn(fs, 'statfsSync').mockReturnValue({ ...fs.statfsSync('/'), bavail: 2, blocks: 100 });
    restoreFsAfterTest();
    const answer = await restore();
    expect(readFiles(folderOn(first))).toEqual({ rows: 'saved' });
    expect(foldersWith(first, 'rows', 'newer')).toHaveLength(1);
    expect(answer).toMatch(/are free on that disk/);
    expect(answer).toMatch(/`(shoal volume rm|rm -r) \S+-aside-/);
  });

  it('keeps a replaced file that looks like a placeholder', async () => {
    const { mesh, first, folderOn, restore } = await sceneOf(volume);
    await mesh.backUp('crm');
    fs.rmSync(join(folderOn(first), 'rows'));
    writeFiles(folderOn(first), { 'README.md': 'the only page' });
    expect(await restore()).not.toContain('are free on that disk');
    expect(foldersWith(first, 'README.md', 'the only page')).toHaveLength(1);
  });
});

it('a restore keeps the replaced files beside their folder if no set-aside volume can take them', async () => {
  const { mesh, first, folderOn, restore } = await sceneOf();
  await mesh.backUp('crm');
  writeFiles(folderOn(first), { rows: 'newer' });
  const { renameSync } = fs;
  vi.spyOn(fs, 'renameSync').mockImplementation((old, next) => {
    if (String(next).includes(`${VOLUME}-aside-`)) throw new Error('EXDEV: cross-device link not permitted');
    renameSync(old, next);
  });
  restoreFsAfterTest();
  const answer = await restore();
  const [kept = ''] = foldersWith(first, 'rows', 'newer');
  expect(basename(kept)).toMatch(/^_data-aside-/);
  expect(answer).toContain(kept);
  expect(fs.readdirSync(first.docker.root).filter((name) => name.includes('aside'))).toEqual([]);
});

it.each([
  ['this restore has made', -1_000, 0],
  ['is older than this restore, as behind a link', 1_000, 1],
])('the restore of an inner bind mount whose folder %s', async (_, laterMs, keptCount) => {
  const { mesh, bed, first, folderOn, runOn } = await sceneOf(FOLDER);
  await mesh.backUp('crm');
  writeFiles(folderOn(first), { rows: 'found' });
  const { id, paths } = bed.repository.snapshots!.find(({ files }) => files['rows'] === 'saved')!;
  const batch = Math.floor(fs.statSync(folderOn(first)).birthtimeMs) + laterMs;
  const target = { volume: FOLDER, bytes: 1, isFile: false, mayReplace: true, isInner: true, batch };
  const body = { repository: from, snapshot: id, path: paths[0], target };
  const write = writeFromBackup(first.member as never, body, new AbortController().signal);
  expect(await runOn(first, () => write(() => undefined))).toBeTypeOf('object');
  expect(foldersWith(first, 'rows', 'found')).toHaveLength(keptCount);
});

describe('`volume rm`', () => {
  it.each(['runs', 'is stopped'])('deletes no copy while a service that %s uses the volume', async (how) => {
    const { first, second, folderOn, give, moveTo, remove } = await sceneOf();
    await moveTo(second);
    if (how === 'is stopped')
      expect(await give('POST /stop', { body: { names: ['crm_db'] } })).toMatch(/^done/);
    for (const host of [undefined, second]) expect(await remove(host)).toContain(`crm_db uses ${VOLUME}`);
    for (const one of [first, second]) expect(readFiles(folderOn(one))).toEqual({ rows: 'saved' });
    expect(await remove(first)).toMatch(/^done/);
    expect([first, second].map(({ docker }) => hasVolume(docker, VOLUME))).toEqual([false, true]);
  });

  it('deletes no copy while the host of another one does not answer', async () => {
    const { bed, first, second, give, moveTo, remove } = await sceneOf();
    await moveTo(second);
    await give('DELETE /stacks/:stack');
    pullPlug(bed, second);
    expect(await remove()).toContain('does not answer');
    expect(hasVolume(first.docker, VOLUME)).toBe(true);
  });

  it('does not delete an old copy that is the last data of a service', async () => {
    const { first, second, moveTo, remove } = await sceneOf();
    await moveTo(second);
    fs.rmSync(join(second.docker.root, VOLUME), { recursive: true });
    expect(await remove(first)).toContain('the only remaining data');
    expect(hasVolume(first.docker, VOLUME)).toBe(true);
  });

  it('leaves the files of a bind mount', async () => {
    const { first, folderOn, give, remove } = await sceneOf(FOLDER);
    await give('DELETE /stacks/:stack');
    expect(await remove()).toMatch(/^done/);
    expect(readFiles(folderOn(first))).toEqual({ rows: 'saved' });
  });
});

describe('the cleanup of an expired stack or a drill', () => {
  it('deletes a volume only once no service names it', async () => {
    const { first, third, give, runOn } = await sceneOf();
    const expire = () => runOn(third, () => deleteExpiredVolumes(third.member as never, [VOLUME]));
    await expire();
    expect(hasVolume(first.docker, VOLUME)).toBe(true);
    await give('DELETE /stacks/:stack');
    await expire();
    expect(hasVolume(first.docker, VOLUME)).toBe(false);
  });

  it('deletes no volume that a service names, as far as only the host of the data knows', async () => {
    const { first, third, give, runOn } = await sceneOf();
    await give('POST /stop', { body: { names: ['crm_db'] } });
    const step = { step: 'remove', volume: VOLUME } as const;
    expect(await runOn(third, () => askCloneStep(third.member as never, first.host.id, step))).toContain(
      'uses',
    );
    expect(hasVolume(first.docker, VOLUME)).toBe(true);
  });
});

it('only a backup of the schedule deletes old ones, and none of the last day unless `keep` says so', async () => {
  const { mesh, bed } = await sceneOf();
  const count = (): number =>
    bed.repository.snapshots!.filter(({ tags, hostname }) => tags.includes('manifest') && hostname === 'crm')
      .length;
  const configure = (schedule: string, keep: object) =>
    mesh.order('POST /backups', { repository: from, schedule, keep });
  await configure('0 0 29 2 *', { last: 1 });
  await mesh.backUp('crm');
  await mesh.backUp('crm');
  expect(count()).toBe(2);
  await configure('* * * * *', { daily: 1 });
  expect(await play(bed, 180_000, () => count() === 4)).toBe(true);
  await configure('* * * * *', { last: 1 });
  expect(await play(bed, 180_000, () => count() === 1)).toBe(true);
});

it.each([
  ['0.18', 0],
  ['0.20', 3],
])('a store that refuses to delete gets advice with restic %s, which ends with %i', async (_, code) => {
  const { mesh, bed } = await sceneOf();
  bed.repository.refusedDeleteCode = code;
  await mesh.order('POST /backups', { repository: from, schedule: '* * * * *', keep: { last: 1 } });
  await play(bed, 150_000);
  expect(JSON.stringify(await mesh.order('GET /backups'))).toContain('allow your storage credentials');
});
