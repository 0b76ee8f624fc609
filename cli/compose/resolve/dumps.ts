/** Recognizes a mount of database dumps. They change between deploys, so a copy would let a restore read an old one. */

import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { DUMP_FILE_PATTERN, DUMP_FOLDER_PATTERN } from '../../../protocol/base/formats/word-lists.ts';
import type { MountDraft } from '../draft.ts';

/** A database reads the files here only to fill a new volume, on whichever host that is. */
const FIRST_DATA = '/docker-entrypoint-initdb.d';

/** A dump in git belongs to a release, like the data of a preview. */
const areInGit = (paths: string[], cwd: string): boolean =>
  spawnSync('git', ['ls-files', '--error-unmatch', '--', ...paths], { cwd, stdio: 'ignore' }).status === 0;

/** `filesIn` lists the mount's content. A folder `./backup` may have only scripts, which are copied as usual. */
export function hasDumps({ source, target, folder }: MountDraft, filesIn: () => { path: string }[]): boolean {
  if (!DUMP_FOLDER_PATTERN.test(source) || target.startsWith(FIRST_DATA)) return false;
  const paths = [source, ...filesIn().map(({ path }) => join(source, path))];
  const dumps = paths.filter((path) => DUMP_FILE_PATTERN.test(path));
  return dumps.length > 0 && !areInGit(dumps, folder);
}
