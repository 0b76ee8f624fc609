/** Tells which containers mount a project's path in place of its copy (rule D6). */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import type { LivePath } from '../../../base/engine.ts';
import { slotService } from '../../../base/slot.ts';
import type { State } from '../../../base/state.ts';
import type { Table } from '../../../rows/records/table.ts';
import { usesOf } from '../../files/uses.ts';
import { cloneOf } from '../../services/options/clone.ts';
import { type Origin, storedOrigins } from '../../services/origins.ts';
import { isOneOff, type Service } from '../../services/read.ts';
import { readVersion } from './versions.ts';

/** 0.5 has stored the origin of a mounted folder in its version. */
const olderOrigins = (table: Table, spec: ServiceSpec): (Origin & LivePath)[] =>
  usesOf(spec).flatMap(({ name, id }) => {
    const origin = readVersion(table, id)?.origin;
    return origin && cloneOf(spec) === undefined ? { ...origin, name, version: id, isMounted: true } : [];
  });

export const originsOf = (table: Table, { id, spec }: Service): Origin[] =>
  usesOf(spec).length === 0 ? [] : (storedOrigins(table, id) ?? olderOrigins(table, spec));

function mountedOrigins({ table, services }: State, service: Service): Origin[] {
  // A command of `shoal run` sees what its service sees.
  const owners = isOneOff(service)
    ? [...services.values()].filter(({ stack }) => stack === service.stack)
    : [service];
  return owners.flatMap((one) => originsOf(table, one)).filter(({ isMounted }) => isMounted);
}

/** Returns the path that a new container of the service mounts for this version of a file. */
export const livePathOf = (state: State, service: Service, id: string): string | undefined =>
  mountedOrigins(state, service).find(({ version, host }) => version === id && host === state.self)?.path;

/** Returns the host whose project files the service can mount directly. Placement prefers that host. */
export function hostWithPaths(state: State, service: Service): string | undefined {
  const isUsed = ({ version }: Origin): boolean => usesOf(service.spec).some(({ id }) => id === version);
  return mountedOrigins(state, service).find(isUsed)?.host;
}

/** Lists the running tasks of a service on this host, each with the paths that it was to mount. */
export const mountingTasks = ({ local, table, self }: State, { id, spec }: Service) =>
  [...local.work.values()].flatMap((work) => {
    const container = slotService(work.slot) === id ? local.containers.get(work.container) : undefined;
    if (container?.state !== 'running') return [];
    const paths: LivePath[] =
      container.livePaths ?? olderOrigins(table, spec).filter(({ host }) => host === self);
    return { work, paths };
  });

/** True if a container has mounted what is at this path now. */
export const shows = (live: LivePath, { path, inode }: Pick<LivePath, 'path' | 'inode'>): boolean =>
  live.path === path && inode !== null && (live.inode === inode || live.inode === '');
