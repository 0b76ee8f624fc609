/** Tells which containers mount a project's path in place of its copy (rule D6). */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import type { DirectMount } from '../../../base/engine.ts';
import { slotService } from '../../../base/slot.ts';
import type { State } from '../../../base/state.ts';
import type { Table } from '../../../rows/records/table.ts';
import { fileUses } from '../../files/uses.ts';
import { clonedFrom } from '../../services/options/clone.ts';
import { type FileOrigin, storedFileOrigins } from '../../services/origins.ts';
import { isOneOff, type Service } from '../../services/read.ts';
import { readFileVersion } from './versions.ts';

/** 0.5 has stored the origin of a mounted folder in its version. */
const olderOrigins = (table: Table, spec: ServiceSpec): (FileOrigin & DirectMount)[] =>
  fileUses(spec).flatMap(({ name, id }) => {
    const origin = readFileVersion(table, id)?.origin;
    return origin && clonedFrom(spec) === undefined ? { ...origin, name, version: id, isMounted: true } : [];
  });

export const fileOriginsOf = (table: Table, { id, spec }: Service): FileOrigin[] =>
  fileUses(spec).length === 0 ? [] : (storedFileOrigins(table, id) ?? olderOrigins(table, spec));

function mountedOrigins({ table, services }: State, service: Service): FileOrigin[] {
  // A command of `shoal run` sees what its service sees.
  const owners = isOneOff(service)
    ? [...services.values()].filter(({ stack }) => stack === service.stack)
    : [service];
  return owners.flatMap((one) => fileOriginsOf(table, one)).filter(({ isMounted }) => isMounted);
}

/** Returns the path that a new container of the service mounts for this version of a file. */
export const directMountPathOf = (state: State, service: Service, id: string): string | undefined =>
  mountedOrigins(state, service).find(({ version, host }) => version === id && host === state.self)?.path;

/** Returns the host whose project files the service can mount directly. Placement prefers that host. */
export function hostWithDirectMounts(state: State, service: Service): string | undefined {
  const isUsed = ({ version }: FileOrigin): boolean =>
    fileUses(service.spec).some(({ id }) => id === version);
  return mountedOrigins(state, service).find(isUsed)?.host;
}

/** Lists the running tasks of a service on this host, each with the paths that it was to mount. */
export const directMountTasks = ({ local, table, self }: State, { id, spec }: Service) =>
  [...local.work.values()].flatMap((work) => {
    const container = slotService(work.slot) === id ? local.containers.get(work.container) : undefined;
    if (container?.state !== 'running') return [];
    const paths: DirectMount[] =
      container.livePaths ?? olderOrigins(table, spec).filter(({ host }) => host === self);
    return { work, paths };
  });

/** True if a container has mounted what is at this path now. */
export const isDirectMountCurrent = (
  live: DirectMount,
  { path, inode }: Pick<DirectMount, 'path' | 'inode'>,
): boolean => live.path === path && inode !== null && (live.inode === inode || live.inode === '');
