/**
 * Finds the deploys that a rollback of a stack takes back, and what they have changed together (rule C51).
 */

import { isDeployJob } from '../../auction/jobs/former-runs.ts';
import { slotViewsOf } from '../../auction/updates/watch.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { loadObject } from '../../model/objects/store.ts';
import { type StoredDeploy, stackDeploysType } from '../../model/objects/types/stack-deploys.ts';
import { serviceVersions, versionNumbered, withSetup } from '../../model/services/history.ts';
import { awaitsCompletion } from '../../model/services/parts.ts';
import type { Service } from '../../model/services/read.ts';
import { anonymousVolumesOf } from '../../model/volumes/anonymous.ts';
import { writesData } from '../../model/volumes/of-slot.ts';
import { isRolloutComplete } from '../../rows/records/rollout.ts';
import { deploysOfLastComposeFile, deploysSinceFailure } from '../queries/last-tries.ts';
import { serviceTasks } from '../queries/tasks.ts';
import { updateProgressInfo } from '../queries/update.ts';
import { hasTakenOver, updateOutcome } from '../queries/update-outcome.ts';
import { repeatedCrashes } from '../trial/crashes.ts';
import { isTaskHindered } from './late.ts';

export type DeployedChange = StoredDeploy['services'][number];

/**
 * Returns the number of the version that was last asked for, also if that still waits or was rolled back
 * automatically.
 */
export function askedVersionNumber(state: State, { id, next, back }: Service): number {
  const present = serviceVersions(state, id).at(-1)?.number ?? 0;
  return present + Number(next?.spec !== undefined) - Number(back !== undefined);
}

/** True if an unfinished update only restarts a version that has worked, and so has no fallback. */
const isRestarting = ({ table }: State, { id, generation, fallback, next }: Service): boolean =>
  !fallback && !next?.spec && !isRolloutComplete(table, id, generation);

/**
 * True if the service's latest release has failed or is stuck. One that has written data has no safe way back
 * (rule C76).
 */
export function hasFailedRelease(state: State, service: Service): boolean {
  if (service.back) return true;
  if (isRestarting(state, service) || updateOutcome(state, service).hasData) return false;
  const views = slotViewsOf(state, service);
  const { update } = updateProgressInfo(state, service, views);
  if (update === 'paused' || repeatedCrashes(state, service)?.isOfRelease) return true;
  if (update === null || hasTakenOver(views)) return false;
  return serviceTasks(state, service).some((task) => !task.isFormer && isTaskHindered(state, service, task));
}

/** Lists the ids of the services that these deploys have updated without success. */
function failedIn(state: State, deploys: readonly StoredDeploy[]): string[] {
  if (deploys.at(-1)?.undone) return [];
  return combinedChanges(deploys).flatMap(({ id, versions }) => {
    const service = state.services.get(id);
    return service && versions?.[1] === askedVersionNumber(state, service) && hasFailedRelease(state, service)
      ? id
      : [];
  });
}

/** True if this specification would give the service's data to a different image, or change its mounts. */
export function putsDataAtRisk(state: State, service: Service, spec: ServiceSpec): boolean {
  const [now, then] = [service.spec, spec].map(({ TaskTemplate: { ContainerSpec } }) => [
    ContainerSpec.Image,
    ContainerSpec['Mounts'] ?? [],
  ]);
  const hasData =
    writesData(service) || service.slots.some((slot) => anonymousVolumesOf(state, slot).length > 0);
  return !sameValue(now, then) && (hasData || writesData({ spec }));
}

/**
 * True if these deploys have left a service on a version that its data may need by now: one with a new image
 * for its volumes, or one that has followed a migration.
 */
export function hasChangedData(state: State, deploys: readonly StoredDeploy[]): boolean {
  const changes = combinedChanges(deploys);
  const changed = changes.flatMap(({ id }) => state.services.get(id) ?? []);
  return changes.some(({ id, versions: [before] = [] }) => {
    const service = state.services.get(id);
    if (!service || before === undefined || service.next?.spec) return false;
    if (isDeployJob(state, service) || hasFailedRelease(state, service)) return false;
    if (changed.some(({ ownName }) => awaitsCompletion(service.spec, ownName))) return true;
    const former = versionNumbered(state, id, before);
    return former ? putsDataAtRisk(state, service, withSetup(service.spec, former)) : false;
  });
}

/**
 * Lists the failed services whose change makes the next deploy a repair of these. There are none if these
 * have changed data, since the rollback of a later deploy must not go back past that.
 */
export const failedServiceIds = (state: State, deploys: readonly StoredDeploy[]): string[] =>
  hasChangedData(state, deploys) ? [] : failedIn(state, deploys);

/**
 * Returns the tries of the last file. If that has failed as a repair of failed deploys, these come before it.
 */
export function deploysToUndo(state: State, stack: string): StoredDeploy[] {
  const tries = deploysOfLastComposeFile(state, stack);
  const series = deploysSinceFailure(loadObject(state, stackDeploysType, stack) ?? []);
  if (series.length === tries.length) return tries;
  // A second rollback covers the same deploys as the first, and so changes nothing.
  const isWhole = series[0]?.undone !== undefined || failedIn(state, series).length > 0;
  return isWhole ? series : tries;
}

/** Returns the number of the first of these deploys if they are of several files. */
export const firstUndoneDeploy = (deploys: readonly StoredDeploy[]): number | undefined =>
  deploys.some(({ sum }) => sum !== deploys[0]?.sum) ? deploys[0]?.number : undefined;

/**
 * Returns one entry for each service, which leads from before the first of these deploys to after the last.
 */
export function combinedChanges(deploys: readonly StoredDeploy[]): DeployedChange[] {
  const touched = new Map<string, { entry: DeployedChange; sum: string }>();
  for (const { services, sum } of deploys)
    for (const one of services) {
      const before = touched.get(one.id) ?? { entry: one, sum };
      const entry = before.sum === sum ? withRepeat(before.entry, one) : withRepair(before.entry, one);
      touched.set(one.id, { entry, sum });
    }
  return [...touched.values()].map(({ entry }) => entry);
}

function earliest(before: DeployedChange, one: DeployedChange): DeployedChange['earlier'] {
  const settings = { ...one.earlier?.settings, ...before.earlier?.settings };
  return before.earlier && { ...before.earlier, settings };
}

function withRepeat(before: DeployedChange, one: DeployedChange): DeployedChange {
  const { rest, restKinds } = before;
  const isAnew = one.versions && !one.earlier?.wasBack;
  const earlier = isAnew ? one.earlier : earliest(before, one);
  return { ...(one.versions ? one : before), rest, restKinds, earlier };
}

/** A change by another command between the two deploys is not taken back. */
function withRepair(before: DeployedChange, one: DeployedChange): DeployedChange {
  if (before.result !== 'updated') return one;
  if (!one.versions) return withRepeat(before, one);
  const [from, to] = one.versions as [number, number];
  const [first = from, reached = from] = before.versions ?? [];
  if (from !== reached) return withRepeat(before, one);
  return { ...before, versions: [first, to], earlier: earliest(before, one) };
}
