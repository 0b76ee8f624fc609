/** Finds the secrets, logins and certificates that a removed host could read (rule S2). */
import type { FileKind } from '../contract/files.ts';
import { usesOf } from '../files/uses.ts';
import { hostName } from '../membership/view.ts';
import { removedHosts } from '../records/merge.ts';
import { isJob } from '../services/read.ts';
import type { State } from '../state.ts';
import { newestOf } from './files/versions.ts';
import { removedReaders } from './keys.ts';

/** True if a removed host has the key of the newest version. */
export function isExposed(state: State, kind: FileKind, name: string): boolean {
  const id = removedHosts(state.table).size > 0 ? newestOf(state.table, kind, name)?.id : undefined;
  return id !== undefined && removedReaders(state, id).length > 0;
}

/** Names the removed hosts that could read the newest version, or one to which a service has rolled back. */
export function exposedTo(state: State, kind: FileKind, name: string): string[] {
  if (removedHosts(state.table).size === 0) return [];
  const used = [...state.services.values()]
    .flatMap(({ spec }) => (isJob(spec) ? [] : usesOf(spec)))
    .filter((use) => use.kind === kind && use.name === name);
  const ids = new Set([newestOf(state.table, kind, name) ?? [], used].flat().map(({ id }) => id));
  const hosts = [...ids].flatMap((id) => removedReaders(state, id));
  return [...new Set(hosts.map((host) => hostName(state, host)))].sort();
}
