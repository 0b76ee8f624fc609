/** Removes versions of files that nothing needs any more (rule D12). */
import { hostState, isOnlyMember, knownHosts } from '../membership/view.ts';
import { keptVersions } from '../services/history.ts';
import { beginCommand, removeService } from '../services/write.ts';
import type { State } from '../state.ts';
import { keeperOf } from './readers.ts';
import { usesOf } from './uses.ts';
import { type Version, versions } from './versions.ts';

/** Limit on the bytes that a stack keeps only for rollbacks. */
const MOST_PAST_BYTES = 4 * 1024 * 1024;

/**
 * Removes unneeded versions, but only while all hosts are alive: a service on the other side of a partition
 * may use a version. Called at intervals.
 */
export function endUnneeded(state: State): void {
  const { synced } = state.gossip;
  if (state.commands.readOnly !== null || !(synced || isOnlyMember(state)) || keeperOf(state) !== state.self)
    return;
  if (!knownHosts(state).every((host) => ['alive', 'left'].includes(hostState(state, host)))) return;
  const before = state.unneeded;
  const unneeded = unneededVersions(state).map(({ id }) => id);
  // Remove only versions that were unneeded at the last call too: the rows of a service may arrive after the
  // rows of its files.
  state.unneeded = new Set(unneeded);
  const ended = unneeded.filter((id) => before.has(id));
  if (ended.length > 0) beginCommand(state);
  for (const id of ended) removeService(state, id);
}

/**
 * Versions that no service uses, and no rollback can return to. The newest version of a file without a stack
 * stays until a command removes it.
 */
export function unneededVersions(state: State): Version[] {
  const services = [...state.services.values()];
  const used = new Set(
    services
      .flatMap(({ spec, next }) => [...usesOf(spec), ...usesOf(next?.spec ?? spec)])
      .map(({ id }) => id),
  );
  const past = new Set(
    services.flatMap(({ id }) =>
      keptVersions(state.table, id).flatMap(({ task }) =>
        usesOf({ TaskTemplate: task }).map((use) => use.id),
      ),
    ),
  );
  const newest = new Set<string>();
  const pastBytes = new Map<string | null, number>();
  return versions(state.table).filter(({ id, kind, name, stack, bytes }) => {
    const isNewest = !newest.has(`${kind} ${name}`);
    newest.add(`${kind} ${name}`);
    if (used.has(id) || (isNewest && stack === null)) return false;
    if (!past.has(id)) return true;
    const all = (pastBytes.get(stack) ?? 0) + bytes;
    pastBytes.set(stack, all);
    return all > MOST_PAST_BYTES;
  });
}
