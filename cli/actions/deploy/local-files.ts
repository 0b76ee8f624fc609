/**
 * Asks the agent, before a deploy, whether the tasks would get the files that bind mounts name on this
 * machine.
 */
import { opendirSync, type Stats, statSync } from 'node:fs';
import type { ClientBindSource } from '../../../protocol/base/contract/local-files.ts';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { isEmptyFolder } from '../../../protocol/base/formats/empty-folder.ts';
import { familiarImageName } from '../../../protocol/base/formats/image-name.ts';
import { fileIdentity } from '../../../protocol/base/formats/local-files.ts';
import type { BindSource } from '../../compose/resolve/folders.ts';
import { type AnyFinding, notesOf } from '../../follow/findings.ts';
import type { Deploy } from './request.ts';

const statOf = (path: string): Stats | undefined => tryOr(undefined, () => statSync(path));

/**
 * Returns the bind mount's source if it is a file or a non-empty folder. An empty file counts, since a host
 * would create a folder in its place.
 */
export const nonEmptyBind = ({ localPath, mustExist: _, ...source }: BindSource): ClientBindSource[] => {
  const path = localPath ?? source.path;
  const found = statOf(path);
  const hasContent = found?.isFile() || (found?.isDirectory() && !isEmptyFolder(path, opendirSync));
  return found && hasContent ? [{ ...source, isFile: found.isFile(), inode: fileIdentity(found) }] : [];
};

function withBuilds(
  file: ClientBindSource,
  { builds, services, onHost }: Deploy['loaded'],
): ClientBindSource {
  const images = builds.filter(({ context }) => onHost(context) === file.path).map(({ image }) => image);
  const built = services.filter(({ TaskTemplate }) =>
    images.includes(familiarImageName(TaskTemplate.ContainerSpec.Image)),
  );
  return built.length > 0 ? { ...file, builtInto: built.map(({ Name }) => Name) } : file;
}

/** Throws CommandError if a task would get an empty folder in place of files, or of a required path. */
export async function checkLocalFiles({ context, loaded, body }: Deploy): Promise<AnyFinding[]> {
  const local = loaded.binds.flatMap(nonEmptyBind).map((file) => withBuilds(file, loaded));
  const required = loaded.binds.flatMap(({ path, mustExist }) => (mustExist ? path : []));
  if (local.length + required.length === 0) return [];
  const { expiresMs: _expires, liveFolders: _live, project: _project, ...rest } = body;
  // An agent of 0.8 refuses a key that it does not know.
  const asked = { ...rest, local, ...(required.length > 0 && { required }) };
  const { data } = await context.call('POST /deploy/local-files', { body: asked });
  return notesOf('local-file', data.notes);
}
