/** Asks the agent, before a deploy, whether the tasks would get the files that bind mounts name on this machine. */
import { opendirSync, type Stats, statSync } from 'node:fs';
import type { LocalFile, LocalFileRoutes } from '../../../protocol/base/contract/local-files.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { isEmptyFolder } from '../../../protocol/base/formats/empty-folder.ts';
import { isBelow } from '../../../protocol/base/formats/folder.ts';
import { READS_FOLDERS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { inodeOf } from '../../../protocol/base/formats/local-files.ts';
import { isOlder, RELEASE } from '../../../protocol/base/formats/releases.ts';
import { agentTooOld } from '../../base/failure.ts';
import { oneLine } from '../../base/output/output.ts';
import type { BindSource } from '../../compose/resolve/folders.ts';
import type { Context } from '../../connection/context.ts';
import { withKnownLabels } from './old-agent.ts';

type Deploy = Omit<LocalFileRoutes['POST /deploy/local-files']['body'], 'local'>;

const statOf = (path: string): Stats | undefined => tryOr(undefined, () => statSync(path));

/** An empty file counts too, since a host would create a folder in its place. */
export const withContent = (source: BindSource): LocalFile[] => {
  const found = statOf(source.path);
  const hasContent = found?.isFile() || (found?.isDirectory() && !isEmptyFolder(source.path, opendirSync));
  return found && hasContent ? [{ ...source, isFile: found.isFile(), inode: inodeOf(found) }] : [];
};

type Mount = { Source?: string; ReadOnly?: boolean };

/** An agent of 0.4 neither places a reader of another path, nor looks for the files that are no longer copied. */
function needsNewAgent({ Labels, TaskTemplate }: ServiceSpec, local: readonly LocalFile[]): boolean {
  const mounts = (TaskTemplate.ContainerSpec['Mounts'] ?? []) as Mount[];
  const label: unknown = tryOr([], () => JSON.parse(Labels?.[READS_FOLDERS_LABEL] ?? '[]'));
  const followed = [label].flat();
  if (followed.some((path) => !mounts.some(({ Source }) => Source === path))) return true;
  const files = local.filter(({ isFile, isOfProject }) => isFile && isOfProject);
  const read = mounts.flatMap(({ Source, ReadOnly }) => (ReadOnly && Source ? Source : []));
  return read.some((source) =>
    files.some(({ path }) => (path === source ? followed.length > 0 : isBelow(path, source))),
  );
}

/** Prints the agent's notes. Throws CommandError if a task would get an empty folder in place of files. */
export const checkLocalFiles = async (
  context: Context,
  deploy: Deploy,
  sources: readonly BindSource[],
): Promise<void> => {
  const local = sources.flatMap(withContent);
  const needsNew = deploy.services.some((spec) => needsNewAgent(spec, local));
  if (!needsNew && local.length === 0) return;
  const { data: agent } = await context.call('GET /ping', {});
  if (needsNew && isOlder(agent.version, RELEASE)) throw agentTooOld();
  if (local.length === 0) return;
  const services = withKnownLabels(deploy.services, agent.version);
  const { data } = await context.call('POST /deploy/local-files', { body: { ...deploy, services, local } });
  for (const note of data.notes) context.tell(`note: ${oneLine(note)}`);
};
