/** Tells whether this host mounts a project's folder in place of its copy (rule D6). */

import type { State } from '../../../base/state.ts';
import { usesOf } from '../../files/uses.ts';
import { cloneOf } from '../../services/options/clone.ts';
import type { Service } from '../../services/read.ts';
import { newestOf, readVersion, type Version } from './versions.ts';

/** True if shoal has gone back to this version by itself. The folder's present files may be why the newer one failed. */
function isFallback(state: State, service: Service, { id, kind, name }: Version): boolean {
  const wanted = state.services.get(service.id) ?? service;
  if (!usesOf(wanted.spec).some((use) => use.id === id)) return true;
  return wanted.back !== undefined && newestOf(state.table, kind, name)?.id !== id;
}

/** Returns the folder that a new container of the service mounts for this version of a file. */
export function livePathOf(state: State, service: Service, id: string): string | undefined {
  const version = readVersion(state.table, id);
  if (version?.origin?.host !== state.self) return undefined;
  if (cloneOf(service.spec) !== undefined || isFallback(state, service, version)) return undefined;
  return version.origin.path;
}
