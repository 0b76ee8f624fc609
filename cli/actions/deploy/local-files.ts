/** Asks the agent, before a deploy, whether the tasks would get the files that bind mounts name on this machine. */
import { opendirSync, type Stats, statSync } from 'node:fs';
import type { LocalFile, LocalFileRoutes } from '../../../protocol/base/contract/local-files.ts';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { isEmptyFolder } from '../../../protocol/base/formats/empty-folder.ts';
import { inodeOf } from '../../../protocol/base/formats/local-files.ts';
import { oneLine } from '../../base/output/output.ts';
import type { BindSource } from '../../compose/resolve/folders.ts';
import type { Context } from '../../connection/context.ts';

type Deploy = Omit<LocalFileRoutes['POST /deploy/local-files']['body'], 'local'>;

const statOf = (path: string): Stats | undefined => tryOr(undefined, () => statSync(path));

/** An empty file counts too, since a host would create a folder in its place. */
export const withContent = (source: BindSource): LocalFile[] => {
  const found = statOf(source.path);
  const hasContent = found?.isFile() || (found?.isDirectory() && !isEmptyFolder(source.path, opendirSync));
  return found && hasContent ? [{ ...source, isFile: found.isFile(), inode: inodeOf(found) }] : [];
};

/** Prints the agent's notes. Throws CommandError if a task would get an empty folder in place of files. */
export const checkLocalFiles = async (
  context: Context,
  deploy: Deploy,
  sources: readonly BindSource[],
): Promise<void> => {
  const local = sources.flatMap(withContent);
  if (local.length === 0) return;
  const { data } = await context.call('POST /deploy/local-files', { body: { ...deploy, local } });
  for (const note of data.notes) context.tell(`note: ${oneLine(note)}`);
};
