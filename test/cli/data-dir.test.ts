/**
 * The lock of an agent's data folder: a socket name in the kernel, to which every user of the machine can
 * connect.
 */
import { once } from 'node:events';
import { chmodSync, mkdirSync, mkdtempSync, renameSync, rmSync, statSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { lockDataDir, makeFolderPrivate } from '../../agent/startup/data-dir.ts';

const folder = mkdtempSync(join(tmpdir(), 'shoal-claim-'));
afterAll(() => rmSync(folder, { recursive: true }));

const claimed = async (name: string): Promise<string> => {
  const data = join(folder, name);
  mkdirSync(data);
  await lockDataDir(data);
  return data;
};

it('the lock belongs to the folder and not to its path, which containers may use for another one', async () => {
  const data = await claimed('one');
  const moved = join(folder, 'moved');
  renameSync(data, moved);
  await expect(lockDataDir(moved)).rejects.toThrow(`another agent (process ${process.pid}) is running on`);
  mkdirSync(data);
  await lockDataDir(data);
});

it('the lock of a deleted folder does not pass to a new one, although ext4 reuses inode numbers', async () => {
  rmSync(await claimed('deleted'), { recursive: true });
  await expect(claimed('new')).resolves.toBe(join(folder, 'new'));
});

it('the lock closes connections at once, since too many would end the agent', async () => {
  const data = await claimed('two');
  const { dev, ino } = statSync(data);
  const guest = connect({ path: `\0shoal-data-${dev}-${ino}`, allowHalfOpen: true });
  guest.on('error', () => undefined).resume();
  await once(guest, 'end');
  const isGone = () => new Promise((done) => guest.write('x', (error) => done(error instanceof Error)));
  await expect.poll(isGone).toBe(true);
});

it.each([
  [0o755, 0o700, null],
  [0o1777, 0o1777, expect.stringContaining('give the agent a folder of its own')],
])(
  'a data folder is closed to other users, unless it is one for all of them: %d',
  (before, after, warning) => {
    const data = mkdtempSync(join(folder, 'open-'));
    chmodSync(data, before);
    expect(makeFolderPrivate(data)).toEqual(warning);
    expect(statSync(data).mode & 0o7777).toBe(after);
  },
);
