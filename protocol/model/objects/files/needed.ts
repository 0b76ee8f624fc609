/** Removes versions of files that nothing needs any more (rule D12). */

import type { State } from '../../../base/state.ts';
import { stampedAt } from '../../../base/time.ts';
import { hostState, isOnlyMember, knownHosts } from '../../../membership/verdict/view.ts';
import { type ClaimBody, isReleased } from '../../../rows/records/claim.ts';
import { currentGeneration } from '../../../rows/records/generation.ts';
import { entriesOfService } from '../../../rows/records/table.ts';
import { usesOf } from '../../files/uses.ts';
import { backupSecretsOf } from '../../services/backups.ts';
import { keptVersions } from '../../services/history.ts';
import type { Service } from '../../services/read.ts';
import { beginCommand, removeService } from '../../services/write.ts';
import { maintainerOf } from '../readers.ts';
import { isUnknownToAbsent, noteAbsence } from './absence.ts';
import { type Version, versions, versionsOf } from './versions.ts';

/** Limit on the bytes that a stack keeps only for rollbacks. */
const MAX_PAST_BYTES = 4 * 1024 * 1024;

/** Removes the unneeded versions that this host may remove. Called at intervals. */
export function endUnneeded(state: State): void {
  if (state.commands.readOnly !== null || state.identity.role !== 'operator') return;
  const before = state.unneeded;
  const unneeded = endableVersions(state).map(({ id }) => id);
  // Remove only versions that were unneeded at the last call too: the rows of a service may arrive after the
  // rows of its files.
  state.unneeded = new Set(unneeded);
  const ended = unneeded.filter((id) => before.has(id));
  if (ended.length > 0) beginCommand(state);
  for (const id of ended) removeService(state, id);
}

/** Returns the versions that this host may remove. While all hosts are alive, one host removes all unneeded versions. Otherwise a service on the other side of a partition may use one, so each host removes only versions that cannot have reached that side (rule O3). */
function endableVersions(state: State): Version[] {
  noteAbsence(state);
  if (!knownHosts(state).every((host) => ['alive', 'left'].includes(hostState(state, host))))
    return unneededVersions(state).filter(({ id }) => isUnknownToAbsent(state, id));
  const isMaintainer = (state.gossip.synced || isOnlyMember(state)) && maintainerOf(state) === state.self;
  return isMaintainer ? unneededVersions(state) : [];
}

/**
 * Returns the versions in tasks that an update has not replaced yet. Their specification may be older than all that are kept, so
 * the stamp of their generation tells which version was the newest.
 */
function versionsOfOldTasks({ table }: State, { id, spec }: Service): string[] {
  const generations = new Set(
    entriesOfService(table, id)
      .filter(({ row, body }) => row.kind === 'claim' && !isReleased(body as ClaimBody))
      .map(({ row }) => row.group),
  );
  generations.delete(currentGeneration(table, id));
  return [...generations].flatMap((generation) =>
    usesOf(spec).flatMap(
      ({ kind, name }) =>
        versionsOf(table, kind, name).find((version) => stampedAt(version.id) <= stampedAt(generation))?.id ??
        [],
    ),
  );
}

/**
 * Versions that no service or task uses, and no rollback can return to. The newest version of a file without a stack
 * stays until a command removes it.
 */
export function unneededVersions(state: State): Version[] {
  const services = [...state.services.values()];
  const used = new Set(
    services
      .flatMap(({ spec, next }) => [...usesOf(spec), ...usesOf(next?.spec ?? spec)])
      .concat(services.flatMap(({ fallback }) => (fallback ? usesOf({ TaskTemplate: fallback.task }) : [])))
      .map(({ id }) => id)
      .concat(services.flatMap((service) => versionsOfOldTasks(state, service))),
  );
  const past = new Set(
    services.flatMap(({ id }) =>
      keptVersions(state.table, id).flatMap(({ task }) =>
        usesOf({ TaskTemplate: task }).map((use) => use.id),
      ),
    ),
  );
  const ofBackups = services.flatMap(({ spec }) => backupSecretsOf(spec));
  const newest = new Set<string>();
  const pastBytes = new Map<string | null, number>();
  return versions(state.table).filter(({ id, kind, name, stack, bytes }) => {
    const isNewest = !newest.has(`${kind} ${name}`);
    newest.add(`${kind} ${name}`);
    if (used.has(id) || (isNewest && stack === null)) return false;
    if (isNewest && kind === 'secret' && ofBackups.includes(name)) return false;
    if (!past.has(id)) return true;
    const all = (pastBytes.get(stack) ?? 0) + bytes;
    pastBytes.set(stack, all);
    return all > MAX_PAST_BYTES;
  });
}
