/** Removes versions of files that nothing needs any more (rule D12). */

import type { State } from '../../../base/state.ts';
import { hlcOfStamp } from '../../../base/time.ts';
import { hostState, isOnlyMember, knownHosts } from '../../../membership/verdict/view.ts';
import { type ClaimBody, isReleased } from '../../../rows/records/claim.ts';
import { currentGeneration } from '../../../rows/records/generation.ts';
import { entriesOfService } from '../../../rows/records/table.ts';
import { fileUses } from '../../files/uses.ts';
import { backupSecretsOf } from '../../services/backups.ts';
import { currentAndNextSpecs } from '../../services/parts.ts';
import type { Service } from '../../services/read.ts';
import { formerReleases } from '../../services/releases/list.ts';
import { beginCommandWrites, removeService } from '../../services/write.ts';
import { maintainerOf } from '../readers.ts';
import { isFileNewToAbsentHosts, noteHostPresenceChange } from './absence.ts';
import { allFileVersions, type FileVersion, fileVersionsOf } from './versions.ts';

/** Limit on the bytes that a stack keeps only for rollbacks. */
const MAX_PAST_BYTES = 4 * 1024 * 1024;

/** Removes the unneeded versions that this host may remove. Called at intervals. */
export function removeUnusedFileVersions(state: State): void {
  if (state.commands.readOnly !== null || state.identity.role !== 'operator') return;
  const before = state.unneeded;
  const unneeded = endableVersions(state).map(({ id }) => id);
  // Remove only versions that were unneeded at the last call too: the rows of a service may arrive after the
  // rows of its files.
  state.unneeded = new Set(unneeded);
  const ended = unneeded.filter((id) => before.has(id));
  if (ended.length > 0) beginCommandWrites(state);
  for (const id of ended) removeService(state, id);
}

/**
 * Returns the versions that this host may remove. While all hosts are alive, one host removes all unneeded
 * versions. Otherwise a service on the other side of a partition may use one, so each host removes only
 * versions that cannot have reached that side (rule O3).
 */
function endableVersions(state: State): FileVersion[] {
  noteHostPresenceChange(state);
  if (!knownHosts(state).every((host) => ['alive', 'left'].includes(hostState(state, host))))
    return unusedFileVersions(state).filter(({ id }) => isFileNewToAbsentHosts(state, id));
  const isMaintainer = (state.gossip.synced || isOnlyMember(state)) && maintainerOf(state) === state.self;
  return isMaintainer ? unusedFileVersions(state) : [];
}

/**
 * Returns the versions in tasks that an update has not replaced yet. Their specification may be older than
 * all that are kept, so the stamp of their generation tells which version was the newest.
 */
function versionsOfOldTasks({ table }: State, { id, spec }: Service): string[] {
  const generations = new Set(
    entriesOfService(table, id)
      .filter(({ row, body }) => row.kind === 'claim' && !isReleased(body as ClaimBody))
      .map(({ row }) => row.group),
  );
  generations.delete(currentGeneration(table, id));
  return [...generations].flatMap((generation) =>
    fileUses(spec).flatMap(
      ({ kind, name }) =>
        fileVersionsOf(table, kind, name).find((version) => hlcOfStamp(version.id) <= hlcOfStamp(generation))
          ?.id ?? [],
    ),
  );
}

/**
 * Versions that no service or task uses, and no rollback can return to. The newest version of a file without
 * a stack stays until a command removes it.
 */
export function unusedFileVersions(state: State): FileVersion[] {
  const services = [...state.services.values()];
  const used = new Set(
    services
      .flatMap(currentAndNextSpecs)
      .flatMap((spec) => fileUses(spec))
      .concat(services.flatMap(({ fallback }) => (fallback ? fileUses({ TaskTemplate: fallback.task }) : [])))
      .map(({ id }) => id)
      .concat(services.flatMap((service) => versionsOfOldTasks(state, service))),
  );
  const past = new Set(
    services.flatMap(({ id }) =>
      formerReleases(state.table, id).flatMap(({ task }) =>
        fileUses({ TaskTemplate: task }).map((use) => use.id),
      ),
    ),
  );
  const ofBackups = services.flatMap(({ spec }) => backupSecretsOf(spec));
  const newest = new Set<string>();
  const pastBytes = new Map<string | null, number>();
  return allFileVersions(state.table).filter(({ id, kind, name, stack, bytes }) => {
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
