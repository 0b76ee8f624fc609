/**
 * Follows the project paths on this host: reports those that have changed, and replaces containers that need
 * the copy (rule D6).
 */

import type { ClaimWork } from '../../auction/claims/work.ts';
import { isDeployJob } from '../../auction/jobs/former-runs.ts';
import { isWantedGeneration, mayStartGeneration } from '../../auction/slots/rollout-rows.ts';
import type { DirectMount, ProjectPathStatus } from '../../base/engine.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { hostBody, liveHosts } from '../../membership/verdict/view.ts';
import { fileUses } from '../../model/files/uses.ts';
import {
  directMountTasks,
  fileOriginsOf,
  isDirectMountCurrent,
} from '../../model/objects/files/live-path.ts';
import { readFileVersion } from '../../model/objects/files/versions.ts';
import { storedFileOrigins } from '../../model/services/origins.ts';
import type { Service } from '../../model/services/read.ts';
import { type HostBody, MAX_CHANGED_PROJECT_PATHS } from '../../rows/records/host.ts';
import { replaceContainer } from './work.ts';

/**
 * A build or a checkout may delete a folder for a moment, and the agent needs time to look at that of a new
 * container.
 */
const GONE_MS = 5_000;

/** `versions`: the copy of the last deploy, and the one in use, which differs after a rollback. */
const originsHere = ({ table, self, services }: State) =>
  [...services.values()].flatMap((service) =>
    fileOriginsOf(table, service).flatMap((origin) => {
      const use = fileUses(service.spec).find(({ name }) => name === origin.name);
      return use && origin.host === self ? { ...origin, service, versions: [origin.version, use.id] } : [];
    }),
  );

/** Returns the paths that the agent has to watch, each with the versions to compare it with. */
export function watchedProjectPaths(state: State): [path: string, versions: string[]][] {
  const byPath = Map.groupBy(originsHere(state), ({ path }) => path);
  return [...byPath].map(([path, all]) => [path, [...new Set(all.flatMap(({ versions }) => versions))]]);
}

export function onProjectPathsChecked({ local, now }: State, looks: readonly ProjectPathStatus[]): void {
  const before = local.paths;
  local.paths = new Map();
  for (const look of looks) {
    const last = before.get(look.path);
    local.paths.set(look.path, { ...look, since: last?.inode === look.inode ? last.since : now });
  }
}

/**
 * Returns the part of this host's record about changed paths. The record has no checksum of a path, since
 * that would let a worker guess a secret.
 */
export function changedPathsForRecord(state: State): HostBody['changedPaths'] {
  if (state.local.paths.size === 0) return undefined;
  const reports = originsHere(state).flatMap(({ service, path, version, versions }) => {
    const look = state.local.paths.get(path);
    if (!look?.inode || !versions.every((id) => look.differsFrom.includes(id))) return [];
    const isSeen = directMountTasks(state, service).every(({ paths }) =>
      paths.some((live) => isDirectMountCurrent(live, look)),
    );
    return { service: service.id, version, isSeen };
  });
  return reports.length > 0 ? reports.slice(0, MAX_CHANGED_PROJECT_PATHS) : undefined;
}

/**
 * Lists the origins of a service that have changed since its last deploy. `isSeen`: by the tasks on their
 * host.
 */
export const changedProjectPaths = (state: State, service: Service) =>
  fileOriginsOf(state.table, service).flatMap((origin) => {
    const reports = hostBody(state, origin.host)?.changedPaths;
    const report = reports?.find((one) => one.service === service.id && one.version === origin.version);
    return report && liveHosts(state).includes(origin.host) ? { ...origin, isSeen: report.isSeen } : [];
  });

/** A deleted file stays mounted with its content, whereas a deleted folder is empty. */
function isGone({ local, table, now }: State, { startedAt }: ClaimWork, live: DirectMount): boolean {
  const look = local.paths.get(live.path);
  if (!look || isDirectMountCurrent(live, look) || now - Math.max(look.since, startedAt) < GONE_MS)
    return false;
  return readFileVersion(table, live.version)?.isFolder ?? false;
}

/**
 * Replaces the containers whose folder is gone or whose version is that of a rollback, one of a service at a
 * time. Called at intervals. Otherwise a rollback would keep a bad file that is mounted from the project.
 */
export function remountProjectPaths(state: State): void {
  if (!state.local.isReady) return;
  for (const service of state.services.values()) {
    const origins = fileUses(service.spec).length > 0 && storedFileOrigins(state.table, service.id);
    if (!origins || isDeployJob(state, service)) continue;
    const isRolledBack = ({ slot, generation }: ClaimWork, live: DirectMount): boolean =>
      !service.next &&
      isWantedGeneration(state, service, slot, generation) &&
      !origins.some(({ version }) => version === live.version);
    const due = directMountTasks(state, service).find(
      ({ work, paths }) =>
        paths.some(
          (live) => live.inode !== null && (isRolledBack(work, live) || isGone(state, work, live)),
        ) && mayStartGeneration(state, service, work.slot, work.generation),
    );
    if (due && !isStarting(state, service)) replaceContainer(state, service, due.work);
  }
}

const isStarting = ({ local }: State, { id }: Service): boolean =>
  [...local.work.values()].some(
    ({ slot, phase, replaces }) => slotService(slot) === id && (phase !== 'up' || replaces !== undefined),
  );
