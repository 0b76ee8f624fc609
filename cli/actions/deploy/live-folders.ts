/** Asks the agent which of the project's copied folders its host can mount directly, as Compose does (rule D6). */

import { realpathSync, statSync } from 'node:fs';
import type { LiveFolder } from '../../../protocol/base/contract/local-files.ts';
import type { DeployResult } from '../../../protocol/base/contract/results.ts';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { inodeOf } from '../../../protocol/base/formats/local-files.ts';
import type { Loaded } from '../../compose/load.ts';
import type { Context } from '../../connection/context.ts';
import { orNone } from '../../follow/wait/look.ts';
import { changedFilesIn } from './copied-paths.ts';

async function askLiveFolders(
  context: Context,
  folderPaths: Loaded['folderPaths'],
  abandon?: AbortSignal,
): Promise<LiveFolder[]> {
  const folders = [...folderPaths].flatMap(([key, path]) =>
    tryOr([], () => [{ key, path: realpathSync(path), inode: inodeOf(statSync(path)) }]),
  );
  if (folders.length === 0) return [];
  return orNone(context.call('POST /deploy/live-folders', { body: { folders }, abandon }));
}

/**
 * Only a command that stands in for Compose mounts a new path, since scripts that call `shoal deploy` may delete their
 * checkout afterwards.
 */
export async function chooseLiveFolders(
  context: Context,
  { folderPaths }: Loaded,
  mountsNew: boolean,
): Promise<LiveFolder[]> {
  const offered = await askLiveFolders(context, folderPaths);
  return offered.filter(({ isLive }) => isLive || mountsNew);
}

/** Says after a failed deploy that the advised rollback will not undo an edit in these folders. */
export function keptEditNotes(
  { filePaths }: Loaded,
  chosen: readonly LiveFolder[],
  results: readonly DeployResult[],
): string[] {
  const changed = results.flatMap(changedFilesIn);
  const edited = chosen.filter(({ folder, isLive }) => isLive && changed.includes(folder.key));
  const paths = edited.map(({ folder }) => filePaths.get(folder.key));
  if (paths.length === 0) return [];
  return [
    `the previous version also sees your changes in ${paths.join(', ')}: if they are the cause, a rollback does not help, so fix the files and deploy again`,
  ];
}

/** Returns the keys of the folders whose changes all tasks already see. */
export async function seenFolders(
  context: Context,
  folderPaths: Loaded['folderPaths'],
  abandon?: AbortSignal,
): Promise<string[]> {
  const offered = await askLiveFolders(context, folderPaths, abandon);
  return offered.filter(({ isSeenByAll }) => isSeenByAll).map(({ folder }) => folder.key);
}
