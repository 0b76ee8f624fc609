/** Finds out which of the project's read-only paths are mounted, and which are copied (rule D6). */

import { realpathSync, statSync } from 'node:fs';
import type { LiveFolder } from '../../../protocol/base/contract/local-files.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { cleanPath } from '../../../protocol/base/formats/folder.ts';
import { inodeOf } from '../../../protocol/base/formats/local-files.ts';
import type { Loaded } from '../../compose/load.ts';
import type { Context } from '../../connection/context.ts';
import { orNone } from '../../follow/wait/look.ts';
import { copiesOf, mountsOf, readOnlyBindsOf } from './copied-paths.ts';
import { reading } from './load-files.ts';

/** Returns those of the paths that the agent's host has too. */
export async function pathsOnHost(
  context: Context,
  projectPaths: Loaded['projectPaths'],
  abandon?: AbortSignal,
): Promise<LiveFolder[]> {
  const folders = [...projectPaths].flatMap(([key, path]) =>
    tryOr([], () => [{ key, path: realpathSync(path), inode: inodeOf(statSync(path)) }]),
  );
  if (folders.length === 0) return [];
  return orNone(context.call('POST /deploy/live-folders', { body: { folders }, abandon }));
}

/** Returns the keys of the paths that all tasks mount. */
export async function seenFolders(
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
  { projectPaths }: Loaded,
  spec: ServiceSpec,
): Promise<string[]> {
  const service = spec.Name;
  const copies = copiesOf(spec).filter(({ key }) => projectPaths.has(key));
  if (copies.length === 0) return [];
  const held = context.call('GET /services/:service', { params: { service } });
  const binds = await orNone(held.then(({ data }) => ({ data: readOnlyBindsOf(data.spec) })));
  const bound = binds.filter(({ Source, Target }) =>
    copies.some(
      ({ key, target }) => projectPaths.get(key) === Source && cleanPath(target) === cleanPath(Target),
    ),
  );
  if (bound.length === 0) return [];
  // No task has found a host with the path, so the copy is what lets the service start.
  const { data: tasks } = await context.call('GET /tasks', { query: { service } });
  const isStuck = tasks.length > 0 && tasks.every(({ state }) => state === 'pending');
  return isStuck ? [] : bound.map(({ Source }) => Source);
}

/** A plain bind mount never turns into a copy, as it otherwise would when a folder of uploads has been emptied. */
export async function withHeldBinds(context: Context, loaded: Loaded): Promise<Loaded> {
  const found = await Promise.all(loaded.services.map((spec) => boundPathsOf(context, loaded, spec)));
  const paths = found.flat();
  if (paths.length === 0) return loaded;
  const again = reading(() => loaded.withBinds(paths));
  // Flags may have changed the services, so only their files and mounts are taken over.
  const services = loaded.services.map((spec) => {
    const read = again.services.find(({ Name }) => Name === spec.Name) ?? spec;
    const mounts = new Map([read, spec].flatMap(mountsOf).map((mount) => [mount.Target, mount]));
    const { Configs, Secrets } = read.TaskTemplate.ContainerSpec;
    const Mounts = mounts.size > 0 ? [...mounts.values()] : undefined;
    const ContainerSpec = { ...spec.TaskTemplate.ContainerSpec, Configs, Secrets, Mounts };
    return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } };
  });
  const { files, filePaths, projectPaths, binds, notes, merged } = again;
  return { ...loaded, services, files, filePaths, projectPaths, binds, notes, merged };
}
