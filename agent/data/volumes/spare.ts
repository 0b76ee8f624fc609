/** Tells whether a move may replace the files that it finds on its target (rules D20, M12). */
import { lstatSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { setImmediate as yieldTurn } from 'node:timers/promises';
import { isBindPath } from '../../../protocol/base/formats/folder.ts';
import {
  hasReplaceableMark,
  hiddenSiblingPath,
  replaceableMarkPath,
  stagingFolder,
} from '../../drivers/engine/replace-folder.ts';
import type { VolumeArrival } from './arrivals.ts';

type Folder = Pick<VolumeArrival, 'folder' | 'real'>;

/** A scan lets the agent do its other work after this many files of one folder. */
const MAX_FILES_AT_ONCE = 1_000;
const SUM_PREFIX = 'ctimes=';

/** Survives a rename, but changes if the folder is replaced, or gains or loses an entry. */
function stampOf(folder: string): string {
  const { ino, birthtimeNs, mtimeNs } = statSync(folder, { bigint: true });
  return `${ino}:${birthtimeNs}:${mtimeNs}`;
}

/**
 * Marks the copy that is about to be installed, and the folder that it replaces, since the agent may die
 * before the rename.
 */
export const markStagedReplaceable = ({ folder, real }: Folder): void =>
  writeFileSync(replaceableMarkPath(folder), [real, stagingFolder(real)].map(stampOf).join(' '));

/**
 * Prepares the spare mark of a move's source before the last sync, so that each write which the target may
 * lack is newer than the mark. Returns the function that sets the mark.
 */
export function prepareReplaceableMark(folder: string): () => void {
  const draft = hiddenSiblingPath(folder, 'stopped');
  writeFileSync(draft, stampOf(folder));
  return () => {
    renameSync(draft, replaceableMarkPath(folder));
    // The move does not wait for this scan. If it fails, only the mark's time guards the files.
    addChangeTimes(folder, draft).catch(() => undefined);
  };
}

const markTime = (mark: string): bigint => statSync(mark, { bigint: true }).mtimeNs;

/** Adds the sum of the files' change times to the mark. It shows a write even if the clock was set back. */
async function addChangeTimes(folder: string, draft: string): Promise<void> {
  const mark = replaceableMarkPath(folder);
  const since = markTime(mark);
  const sum = await sumChangeTimes(folder, since);
  // A task or another move may have removed or replaced the mark meanwhile.
  if (sum === null || markTime(mark) !== since) return;
  writeFileSync(draft, `${readFileSync(mark, 'utf8')} ${SUM_PREFIX}${sum}`);
  renameSync(draft, mark);
}

/** Returns null if a file has changed after `since`. All times are in nanoseconds. */
async function sumChangeTimes(folder: string, since: bigint): Promise<bigint | null> {
  let sum = 0n;
  for (const [at, name] of (await readdir(folder)).entries()) {
    if (at > 0 && at % MAX_FILES_AT_ONCE === 0) await yieldTurn();
    const path = join(folder, name);
    const stats = lstatSync(path, { bigint: true, throwIfNoEntry: false });
    if (!stats || stats.ctimeNs > since) return null;
    const below = stats.isDirectory() ? await sumChangeTimes(path, since) : 0n;
    if (below === null) return null;
    sum += stats.ctimeNs + below;
  }
  return sum;
}

/** True for a copy that a move has brought or left, and that nobody has used or changed since. */
export async function isReplaceableCopy(volume: string, { folder, real }: Folder): Promise<boolean> {
  if (!hasReplaceableMark(folder)) return false;
  const mark = replaceableMarkPath(folder);
  const stamps = readFileSync(mark, 'utf8');
  const isEmptyMarkOf07 = stamps === '' && !isBindPath(volume);
  // The files of another folder keep their times if that is renamed to this path.
  if (!isEmptyMarkOf07 && !stamps.split(' ').includes(stampOf(real))) return false;
  const [, marked] = stamps.split(SUM_PREFIX);
  const sum = await sumChangeTimes(real, markTime(mark));
  return sum !== null && (marked === undefined || marked === String(sum));
}
