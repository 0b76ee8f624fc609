/**
 * Says which rollback brings back the last release that worked, for the command, `status` and the console
 * (rule C92).
 */

import { isDeployJob } from '../../auction/jobs/former-runs.ts';
import { hasRolledBackSlot } from '../../auction/slots/rollout-rows.ts';
import { slotViewsOf } from '../../auction/updates/watch.ts';
import type { Fix, RollbackOffer } from '../../base/contract/problems.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { PREVIOUS_FILE_FIX, rollbackFix } from '../../base/words/rollback.ts';
import { fileUses } from '../../model/files/uses.ts';
import { loadObject } from '../../model/objects/store.ts';
import { type StoredDeploy, stackDeploysType } from '../../model/objects/types/stack-deploys.ts';
import { hasDeferredRemovals } from '../../model/services/deferred.ts';
import {
  isSameSetup,
  lastWorkingVersion,
  type ServiceVersion,
  serviceVersions,
} from '../../model/services/history.ts';
import { skipFailedVersions } from '../../model/services/last-working.ts';
import { predecessorsOf } from '../../model/services/predecessors.ts';
import type { Service } from '../../model/services/read.ts';
import { isJobOrHasEnded } from '../queries/runs-once.ts';
import { isVersionRolledBack, stackServices } from '../queries/stacks.ts';
import { updateProgressInfo } from '../queries/update.ts';
import { hasFailedUpdate } from '../queries/update-outcome.ts';
import { repeatedCrashes } from '../trial/crashes.ts';
import {
  askedVersionNumber,
  combinedChanges,
  type DeployedChange,
  deploysToUndo,
  firstUndoneDeploy,
} from './deploys-to-undo.ts';
import { DEPLOY_AGAIN_FIX, type NonEmptyFixes } from './finding.ts';
import { rollbackLoss } from './rollback-loss.ts';
import { renamesToUndo } from './undone-renames.ts';

const NEW_MS = 24 * 3_600_000;

/** Returns null if no rollback helps. `fallback` is offered if no version is known to have worked. */
export function rollbackOffer(
  state: State,
  service: Service,
  fallback: RollbackOffer | null = null,
): RollbackOffer | null {
  const ofRename = renameOffer(state, service);
  if (!ofRename && replacesRemovedService(state, service)) return null;
  const offer = ofRename ?? chooseRollback(state, service) ?? fallback;
  const loses = offer && rollbackLoss(state, service, offer);
  if (!offer || !loses) return offer;
  // The data of an older version may have been out of use for a long time.
  return offer.to === undefined ? { ...offer, loses } : null;
}

/** Only the rollback of the stack brings back the service whose place this one has taken. */
function renameOffer(state: State, { id, stack }: Service): RollbackOffer | null {
  if (stack === null || predecessorsOf(state.table, id).length === 0) return null;
  return renamesToUndo(state, stack).length > 0 ? stackOffer(state, stack) : null;
}

function chooseRollback(state: State, service: Service): RollbackOffer | null {
  const { name, stack, back, next } = service;
  const former = serviceVersions(state, service.id).slice(0, -1);
  // The rollback of a job would run its previous version on the present data.
  const good = isDeployJob(state, service) || next?.spec ? undefined : lastSound(state, service);
  const previous = former.at(-1);
  const isOlder =
    good && previous && good.number !== skipFailedVersions(state.table, service.id, previous).number;
  if (stack !== null) {
    const deploys = deploysToUndo(state, stack);
    const firstDeploy = firstUndoneDeploy(deploys);
    const change = changeBy(state, deploys, service, stack);
    if (change === 'settings' || (change === 'joint' && (back || firstDeploy || !isOlder)))
      return { ...stackOffer(state, stack), ...(firstDeploy && { firstDeploy }) };
  }
  if (good)
    return good.number === previous?.number
      ? { type: 'service', name }
      : { type: 'service', name, to: good.number };
  const isPaused = updateProgressInfo(state, service, slotViewsOf(state, service)).update === 'paused';
  return isPaused && !back && (previous || next?.spec) ? { type: 'service', name } : null;
}

/**
 * True if the last deploy has created the service and has already removed another one, as in a rename with
 * data. Unless that one is kept, a rollback would leave both as they are.
 */
function replacesRemovedService(state: State, { id, stack }: Service): boolean {
  if (stack === null || serviceVersions(state, id).length > 1) return false;
  const touched = deploysToUndo(state, stack).flatMap(({ services }) => services);
  const isCreated = touched.some((one) => one.id === id && one.result === 'created');
  return isCreated && touched.some((one) => one.result === 'removed' && !state.services.has(one.id));
}

function stackOffer({ services }: State, name: string): RollbackOffer {
  const isAmbiguous = [...services.values()].some((service) => service.name === name);
  return isAmbiguous ? { type: 'stack', name, isAmbiguous } : { type: 'stack', name };
}

/** Returns the latest earlier version that is not known to be bad. */
function lastSound(state: State, service: Service): ServiceVersion | undefined {
  const former = serviceVersions(state, service.id);
  const current = former.pop();
  const isSound = (one: ServiceVersion): boolean =>
    !one.hadFinished &&
    !one.wasFailing &&
    !one.failed &&
    !(current && isSameSetup(one, current)) &&
    !isVersionRolledBack(state, service, one.number);
  const candidates = former.filter((one) => one.hasData || isSound(one));
  const withoutCrash = candidates.filter((one) => one.hasData || !one.crashedOnTrial);
  const good = lastWorkingVersion(withoutCrash) ?? lastWorkingVersion(candidates);
  return good?.isUnproven ? undefined : good;
}

/**
 * Tells how the stack's last deploys have brought about the service's present release. `joint`: together with
 * changes of other services. `settings`: without a new version. `none`: not at all, or so that the service's
 * own rollback undoes it.
 */
function changeBy(
  state: State,
  tries: readonly StoredDeploy[],
  service: Service,
  stack: string,
): 'joint' | 'settings' | 'none' {
  const touched = tries.flatMap(({ services }) => services);
  const own = touched.filter(({ id }) => id === service.id);
  const last = tries.at(-1);
  if (!last || last.undone || own.length === 0) return 'none';
  const versions = serviceVersions(state, service.id);
  const deployed = own.findLast((one) => one.versions)?.versions?.[1];
  const others = touched.filter(({ id }) => id !== service.id);
  if (own.some(({ result }) => result === 'created'))
    return others.some(({ result }) => result === 'updated') && (versions.at(-1)?.at ?? 0) <= last.at
      ? 'joint'
      : 'none';
  if (deployed === undefined) {
    const hasSettings = own.some(({ earlier }) => Object.keys(Object(earlier?.settings)).length > 0);
    const isOfVersion = hasFailedUpdate(state, service) || repeatedCrashes(state, service)?.isOfRelease;
    return hasSettings && !isOfVersion && (versions.at(-1)?.at ?? 0) <= last.at ? 'settings' : 'none';
  }
  if (askedVersionNumber(state, service) !== deployed) return 'none';
  const members = stackServices(state, stack);
  const isKeeping = members.some(({ deferred }) => deferred && hasDeferredRemovals(deferred));
  const isBack = service.back !== undefined && !service.next?.spec;
  const isJoint = others.some((one) => !isBack || !staysAsItIs(state, one, members));
  return isJoint || isKeeping || splitsFile(service, members) ? 'joint' : 'none';
}

/**
 * True for a new service, a job, and a service that is back already. A rollback of the stack does nothing for
 * these.
 */
function staysAsItIs(state: State, { id, result }: DeployedChange, members: readonly Service[]): boolean {
  const service = state.services.get(id);
  if (!service || service.next?.spec) return false;
  return result === 'created' || service.back !== undefined || isJobOrHasEnded(state, service, members);
}

/**
 * True if the version that the service returns to has other content of a shared file, as after an earlier
 * failed deploy.
 */
function splitsFile({ id, spec, fallback }: Service, members: readonly Service[]): boolean {
  const own = fileUses({ TaskTemplate: fallback?.task ?? spec.TaskTemplate });
  const ofOthers = members.filter((one) => one.id !== id).flatMap((one) => fileUses(one.spec));
  return own.some((use) =>
    ofOthers.some((other) => other.kind === use.kind && other.name === use.name && other.id !== use.id),
  );
}

/** Returns the offer if the release is so new that it may be the cause of a problem. */
function recentOffer(state: State, service: Service): RollbackOffer | null {
  if (state.wall - service.updatedAt > NEW_MS && !service.back) return null;
  const offer = rollbackOffer(state, service);
  const since = offer?.type === 'stack' ? service.updatedAt : serviceVersions(state, service.id).at(-1)?.at;
  return since && state.wall - since <= NEW_MS ? offer : null;
}

/**
 * Returns the fixes of a service that fails: first the rollback if its release is new, then the `others`, and
 * last a new version.
 */
export function failingReleaseFixes(state: State, service: Service, others: Fix[] = []) {
  const rollback = recentOffer(state, service);
  const isRecentRename = state.wall - service.updatedAt <= NEW_MS && replacesRemovedService(state, service);
  const previousFile = isRecentRename ? [PREVIOUS_FILE_FIX] : [];
  const fixes: NonEmptyFixes = [
    ...(rollback ? [rollbackFix(rollback)] : previousFile),
    ...others,
    DEPLOY_AGAIN_FIX,
  ];
  return rollback ? { fixes, rollback } : { fixes };
}

/**
 * Returns a clause for the problem of a failed update, if other services of its deploy have kept the new
 * version.
 */
export function describeMixedReleases(state: State, { id, stack }: Service): string {
  if (stack === null) return '';
  const deploys = deploysToUndo(state, stack);
  const last = loadObject(state, stackDeploysType, stack)?.at(-1);
  const touched = firstUndoneDeploy(deploys) ? combinedChanges(deploys) : (last?.services ?? []);
  if (!touched.some((one) => one.id === id && one.versions)) return '';
  const ahead = touched.filter((one) => {
    const other = state.services.get(one.id);
    if (!other || one.id === id || other.back || hasRolledBackSlot(state, other) || isDeployJob(state, other))
      return false;
    if (hasFailedUpdate(state, other)) return false;
    return one.versions !== undefined && serviceVersions(state, one.id).at(-1)?.number === one.versions[1];
  });
  if (ahead.length === 0) return '';
  return `; the stack has two releases, since ${shortList(
    ahead.map((one) => one.service),
    3,
  )} got the new one`;
}
