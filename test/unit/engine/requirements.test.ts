import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { emptyFolderFinder, requirementChecker } from '../../../agent/drivers/engine/requirements.ts';
import { hostRequirementsOf } from '../../../protocol/model/services/options/index.ts';
import { load, withKeys } from '../compose/load-text.ts';

it('a file server that hangs keeps no other path waiting', async () => {
  const hung = Promise.withResolvers<boolean>();
  const look = vi.fn((path: string) => (path === '/mnt/nas' ? hung.promise : Promise.resolve(false)));
  const missingOf = requirementChecker(look);
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  for (const requirements of [
    ['path:/mnt/nas', 'path:/etc/localtime'],
    ['path:/dev/ttyUSB0', 'path:/mnt/nas'],
  ] as const) {
    const missing = missingOf(requirements, null);
    await vi.runAllTimersAsync();
    expect(await missing).toEqual(['path:/mnt/nas']);
  }
  expect(look).toHaveBeenCalledTimes(1);
  hung.resolve(true);
  await vi.waitFor(async () => expect(await missingOf(['path:/dev/ttyUSB0'], null)).toHaveLength(1));
});

const PC = { runtimes: ['runc'], os: 'linux', arch: 'x86_64' };
const BOARD = { ...PC, arch: 'aarch64' };

it.each([
  ['devices: [/dev/ttyUSB0]', PC, [], 'path:/dev/ttyUSB0'],
  ['devices: [/dev/ttyUSB0]', PC, ['/dev/ttyUSB0'], undefined],
  ['gpus: all', PC, [], 'gpu:'],
  ['gpus: all', PC, ['/dev/nvidiactl'], undefined],
  ['deploy: {resources: {reservations: {devices: [{capabilities: [gpu]}]}}}', PC, [], 'gpu:'],
  ['runtime: runsc', PC, [], 'runtime:runsc'],
  ['platform: linux/arm64', PC, [], 'platform:linux/arm64'],
  ['platform: linux/arm64', PC, ['/proc/sys/fs/binfmt_misc/qemu-aarch64'], undefined],
  ['platform: linux/arm64', BOARD, [], undefined],
  ['platform: linux/amd64', BOARD, [], 'platform:linux/amd64'],
])(
  'a service with %s on %j, which has the files %j, lacks %s',
  async (line, traits, files: string[], lack) => {
    const requirements = hostRequirementsOf(load(withKeys(line)).services[0]!);
    const missing = await requirementChecker(async (path) => files.includes(path))(requirements, traits);
    expect(missing).toEqual(lack === undefined ? [] : [lack]);
  },
);

it('a folder with only placeholders is empty, and a file is not', async () => {
  const root = mkdtempSync(join(tmpdir(), 'shoal-folders-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const folder of ['clone/films', 'media/films']) mkdirSync(join(root, folder), { recursive: true });
  for (const file of ['clone/.gitkeep', 'media/films/one', 'file']) writeFileSync(join(root, file), '');
  const paths = ['clone', 'media', 'file'].map((name) => `path:${join(root, name)}` as const);
  expect(await emptyFolderFinder()([...paths, 'gpu:any'])).toEqual([paths[0]]);
});
