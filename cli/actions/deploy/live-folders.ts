/** Finds out which of the project's read-only paths are mounted, and which are copied (rule D6). */

import { realpathSync, statSync } from 'node:fs';
import type { DirectMountStatus } from '../../../protocol/base/contract/local-files.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { cleanPath } from '../../../protocol/base/formats/folder.ts';
import {
  DATA_FOLDERS_LABEL,
  READS_FOLDERS_LABEL,
  SELINUX_LABEL,
  SHARED_FOLDERS_LABEL,
} from '../../../protocol/base/formats/labels.ts';
import { fileIdentity } from '../../../protocol/base/formats/local-files.ts';
import type { Loaded } from '../../compose/load.ts';
import type { Context } from '../../connection/context.ts';
import { orNone } from '../../follow/wait/look.ts';
import { copiesOf, readOnlyBindsOf } from './copied-paths.ts';
import { withComposeErrors } from './load-files.ts';

/** Returns the project paths that also exist on the agent's host. */
export async function pathsOnHost(
  context: Context,
  projectPaths: Loaded['projectPaths'],
  abandon?: AbortSignal,
): Promise<DirectMountStatus[]> {
  const folders = [...projectPaths].flatMap(([key, path]) =>
    tryOr([], () => [{ key, path: realpathSync(path), inode: fileIdentity(statSync(path)) }]),
  );
  if (folders.length === 0) return [];
  return orNone(context.call('POST /deploy/live-folders', { body: { folders }, abandon }));
}

/** Returns the keys of the project paths that all their tasks mount directly, and not as a copy. */
export async function mountedFolderKeys(
  context: Context,
  projectPaths: Loaded['projectPaths'],
  abandon?: AbortSignal,
): Promise<string[]> {
  const offered = await pathsOnHost(context, projectPaths, abandon);
  return offered.filter(({ isSeenByAll }) => isSeenByAll).map(({ folder }) => folder.key);
}

/** Returns the paths that a service would get a copy of, but has as plain bind mounts so far. */
async function boundPathsOf(
  context: Context,
  { projectPaths, onHost }: Loaded,
  spec: ServiceSpec,
): Promise<string[]> {
  const service = spec.Name;
  const copies = copiesOf(spec).filter(({ key }) => projectPaths.has(key));
  if (copies.length === 0) return [];
  const held = context.call('GET /services/:service', { params: { service } });
  const binds = await orNone(held.then(({ data }) => ({ data: readOnlyBindsOf(data.spec) })));
  const bound = copies.flatMap(({ key, target }) => {
    const path = projectPaths.get(key)!;
    const held = binds.find(({ Target }) => cleanPath(Target) === cleanPath(target));
    return held?.Source === onHost(path) ? path : [];
  });
  if (bound.length === 0) return [];
  // No task has found a host with the path, so the copy is what lets the service start.
  const { data: tasks } = await context.call('GET /tasks', { query: { service } });
  const isStuck = tasks.length > 0 && tasks.every(({ state }) => state === 'pending');
  return isStuck ? [] : bound;
}

/**
 * A plain bind mount never turns into a copy, as it otherwise would when a folder of uploads has been
 * emptied.
 */
export async function withExistingBinds(context: Context, loaded: Loaded): Promise<Loaded> {
  const found = await Promise.all(loaded.services.map((spec) => boundPathsOf(context, loaded, spec)));
  const paths = found.flat();
  return paths.length === 0 ? loaded : reloaded(loaded, { bound: paths });
}

const PATH_LABELS = [DATA_FOLDERS_LABEL, READS_FOLDERS_LABEL, SELINUX_LABEL, SHARED_FOLDERS_LABEL];

/**
 * Reads the files again. Flags may have changed the services, so only their files, mounts and paths are taken
 * over.
 */
export function reloaded(loaded: Loaded, more: Parameters<Loaded['reload']>[0]): Loaded {
  const again = withComposeErrors(() => loaded.reload(more));
  const services = loaded.services.map((spec) => {
    const read = again.services.find(({ Name }) => Name === spec.Name) ?? spec;
    const { Configs, Secrets, Mounts } = read.TaskTemplate.ContainerSpec;
    const ContainerSpec = { ...spec.TaskTemplate.ContainerSpec, Configs, Secrets, Mounts };
    const Labels = spec.Labels && { ...spec.Labels };
    for (const key of PATH_LABELS) if (Labels?.[key]) Labels[key] = read.Labels?.[key] ?? Labels[key];
    return { ...spec, Labels, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } };
  });
  const { files, filePaths, projectPaths, binds, notes, merged, onHost, reload } = again;
  return { ...loaded, services, files, filePaths, projectPaths, binds, notes, merged, onHost, reload };
}
