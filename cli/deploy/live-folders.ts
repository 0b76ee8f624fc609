/** Asks the agent which of the project's copied folders its host can mount directly, as Compose does (rule D6). */

import { realpathSync, statSync } from 'node:fs';
import type { LiveFolder } from '../../protocol/base/contract/local-files.ts';
import { tryOr } from '../../protocol/base/failures/try-or.ts';
import { inodeOf } from '../../protocol/base/formats/local-files.ts';
import type { Loaded } from '../compose/load.ts';
import type { Context } from '../context.ts';
import type { Details } from '../output/details.ts';
import { orNone } from '../wait/look.ts';

/** An agent of 0.4 does not know the route, and has no such folders. */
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
 * Returns the paths for a deploy, by `KIND NAME`. Only a command that stands in for Compose makes a folder live, since
 * scripts that call `shoal deploy` may delete their checkout afterwards.
 */
export async function chooseLiveFolders(
  context: Context,
  details: Details,
  { folderPaths, filePaths }: Loaded,
  isLikeCompose: boolean,
): Promise<Record<string, string> | undefined> {
  const offered = await askLiveFolders(context, folderPaths);
  const chosen = offered.filter(({ isLive }) => isLive || isLikeCompose);
  if (chosen.length === 0) return undefined;
  const paths = chosen.map(({ key }) => filePaths.get(key)).join(', ');
  details.tell(`note: containers on this host mount ${paths} directly, and the copy is only for other hosts`);
  return Object.fromEntries(chosen.map(({ key, path }) => [key, path]));
}

/** Returns the keys of the folders whose changes all tasks already see. */
export async function seenFolders(
  context: Context,
  folderPaths: Loaded['folderPaths'],
  abandon?: AbortSignal,
): Promise<string[]> {
  const offered = await askLiveFolders(context, folderPaths, abandon);
  return offered.filter(({ isSeenByAll }) => isSeenByAll).map(({ key }) => key);
}
