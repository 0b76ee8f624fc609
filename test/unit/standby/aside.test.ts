/** Former data is set aside whole, wherever the agent has crashed, and never over other files. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { setVolumeAside } from '../../../agent/data/standby/aside.ts';
import { installStandby } from '../../../agent/data/standby/install.ts';
import { emptyFolderFlag } from '../../../agent/drivers/engine/folders.ts';
import { recoverFolderSwap } from '../../../agent/drivers/engine/replace-folder.ts';

let root = '';
const folderOf = (name: string): string => join(root, name, '_data');
const rowsOf = (name: string): string => readFileSync(join(folderOf(name), 'rows'), 'utf8');

function fill(name: string, rows: string): void {
  mkdirSync(folderOf(name), { recursive: true });
  writeFileSync(join(folderOf(name), 'rows'), rows);
}

const nothing = async (): Promise<void> => undefined;

/** Keeps volumes as Docker does: a volume exists even if its folder `_data` is gone. */
const engine: Parameters<typeof setVolumeAside>[0] = {
  volumes: async (names) =>
    names
      .filter((name) => existsSync(join(root, name)))
      .map((name) => ({ name, bytes: null, ...emptyFolderFlag(folderOf(name)) })),
  async volumeFolder(name) {
    if (!existsSync(join(root, name))) mkdirSync(folderOf(name), { recursive: true });
    recoverFolderSwap(folderOf(name));
    return folderOf(name);
  },
  freezeVolume: async () => ({ check: nothing, commit: nothing, release: nothing }),
  removeVolume: async (name) => rmSync(join(root, name), { recursive: true }),
};

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'shoal-aside-'));
});
afterEach(() => rmSync(root, { recursive: true }));

const STEPS = [
  () => mkdirSync(folderOf('aside'), { recursive: true }),
  () => mkdirSync(join(root, 'data', '._data.shoal-old')),
  () => renameSync(folderOf('data'), folderOf('aside')),
  () => recoverFolderSwap(folderOf('data')),
  () => rmSync(join(root, 'data'), { recursive: true }),
];

it.each([0, 1, 2, 3, 4, 5])('goes on after a crash behind step %d', async (done) => {
  fill('data', 'last orders');
  for (const step of STEPS.slice(0, done)) step();
  expect(await setVolumeAside(engine, 'data', 'aside')).toBe(true);
  expect(rowsOf('aside')).toBe('last orders');
  expect(existsSync(join(root, 'data'))).toBe(false);
});

it('makes no volume out of none', async () => {
  expect(await setVolumeAside(engine, 'data', 'aside')).toBe(false);
  expect(await engine.volumes(['data', 'aside'], false)).toEqual([]);
});

it('takes no empty volume for the standby that an earlier try has installed', async () => {
  const failoversFile = join(root, 'takeovers.json');
  writeFileSync(failoversFile, JSON.stringify([['data', { id: 7, isKept: false }]]));
  const member = { engine, standby: { takeoversFile: failoversFile } } as Parameters<
    typeof installStandby
  >[0];
  const again = () => installStandby(member, { do: 'install', id: 7, volume: 'data', aside: 'aside' });
  await engine.volumeFolder('data');
  await expect(again()).rejects.toThrow('the standby copy of data is missing');
  fill('data', 'installed');
  expect(await again()).toEqual({ isKept: false });
});

it('leaves both volumes alone if the new name has files', async () => {
  fill('data', 'new');
  fill('aside', 'old');
  await expect(setVolumeAside(engine, 'data', 'aside')).rejects.toThrow('already contains files');
  expect([rowsOf('data'), rowsOf('aside')]).toEqual(['new', 'old']);
});
