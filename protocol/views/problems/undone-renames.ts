/** Finds the removed services that a rollback of their stack creates again (rule C94). */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import { failedHealthCheckIn } from '../../auction/claims/unhealthy.ts';
import { mayHaveStarted } from '../../auction/slots/fallback.ts';
import { wantedVersionClaims } from '../../auction/slots/rollout-rows.ts';
import { desiredSlots, specifiedSlots } from '../../auction/slots/slots.ts';
import type { State } from '../../base/state.ts';
import { hlcOfStamp } from '../../base/time.ts';
import { fileUses } from '../../model/files/uses.ts';
import { readFileVersion } from '../../model/objects/files/versions.ts';
import { serviceNamed } from '../../model/services/find.ts';
import { serviceVersions } from '../../model/services/history.ts';
import { type Predecessor, predecessorsOf, readPredecessors } from '../../model/services/predecessors.ts';
import { isStopped, type Service } from '../../model/services/read.ts';
import { anonymousVolumesOf } from '../../model/volumes/anonymous.ts';
import { type ClaimBody, isHealthy } from '../../rows/records/claim.ts';
import { currentGeneration } from '../../rows/records/generation.ts';
import { isServiceFailing } from '../queries/failing.ts';
import { sourcesHiddenBy } from '../queries/fallback-data.ts';
import { stackServices } from '../queries/stacks.ts';
import { serviceTasks } from '../queries/tasks.ts';
import { deploysToUndo } from './deploys-to-undo.ts';

export interface UndoneRename extends Predecessor {
  /** the services that have taken its place, and that the rollback removes */
  successors: Service[];
}

/**
 * A deploy that was interrupted leaves its record behind. A successor that works then belongs only to the
 * rollback of that very deploy, and one that another command has updated belongs to none.
 */
function isRenameOpen(state: State, service: Service, stack: string): boolean {
  const stamp = readPredecessors(state.table, service.id)?.stamp ?? 0;
  if (hlcOfStamp(currentGeneration(state.table, service.id)) > stamp) return false;
  const touched = deploysToUndo(state, stack).flatMap(({ services }) => services);
  return touched.some(({ id }) => id === service.id) || isServiceFailing(state, service);
}

export function renamesToUndo(state: State, stack: string): UndoneRename[] {
  const renames = new Map<string, UndoneRename>();
  for (const service of stackServices(state, stack))
    for (const old of predecessorsOf(state.table, service.id)) {
      const { Name } = old.spec;
      const hasFiles = fileUses(old.spec).every(({ id }) => readFileVersion(state.table, id));
      if (!hasFiles || serviceNamed(state, Name) || !isRenameOpen(state, service, stack)) continue;
      renames.set(Name, { ...old, successors: [...(renames.get(Name)?.successors ?? []), service] });
    }
  return [...renames.values()];
}

export const claimsOf = (state: State, service: Service): ClaimEntry[] =>
  desiredSlots(state, service).flatMap((slot) => wantedVersionClaims(state, service, slot));

/** No claim tells how long a container ran before a reboot, so an older service may have worked. */
const MAX_EARLY_MS = 10 * 60_000;

/**
 * True if the service is down, and none of its containers has run for long. As after an early crash in an
 * update, the previous version may then have the data again (rule D8).
 */
export function hasFailedEarly(state: State, service: Service): boolean {
  if (isStopped(service) || serviceVersions(state, service.id).length > 1) return false;
  const tasks = serviceTasks(state, service);
  const isYoung = state.wall - service.createdAt < MAX_EARLY_MS;
  // A task is also pending while its host is down, however well it has worked there.
  const hasKeptRunning = (body: ClaimBody): boolean => isHealthy(body) || !!failedHealthCheckIn(body);
  const hasOnlyFailed = (body: ClaimBody): boolean =>
    isYoung && body.lastFailure !== undefined && !hasKeptRunning(body) && !body.lastExit?.lateCrashes.length;
  return (
    tasks.length > 0 &&
    tasks.every((task) => task.state === 'failed' || task.state === 'pending') &&
    claimsOf(state, service).every(({ body }) => !body.ran || hasOnlyFailed(body))
  );
}

const hasNeverStarted = (state: State, service: Service): boolean =>
  hasFailedEarly(state, service) && !claimsOf(state, service).some(({ body }) => mayHaveStarted(body));

export const hasAnonymousVolumes = (state: State, service: Service): boolean =>
  specifiedSlots(state, service).some((slot) => anonymousVolumesOf(state, slot).length > 0);

/**
 * Lists the volumes and folders that the successors may have written, and that the old service lacks. A
 * successor that seems to have failed early counts too, since it may have worked until a reboot.
 */
export function sourcesHiddenByRename(state: State, { spec, successors }: UndoneRename): string[] {
  const started = successors.filter((one) => !hasNeverStarted(state, one));
  // The old service gets no anonymous volume of a successor, even if both have the same mounts.
  const anonymous = started.filter((one) => hasAnonymousVolumes(state, one));
  return [
    ...started.flatMap((one) => sourcesHiddenBy(state, one, spec)),
    ...anonymous.map(({ name }) => `the anonymous volumes of ${name}`),
  ];
}
