/** Describes what becomes of the tasks in a simulation, and why. */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import { claimStatus } from '../../auction/claims/status.ts';
import { lastFailureText, taskReasonText } from '../../auction/claims/texts.ts';
import { interruptedClaim } from '../../auction/jobs/interrupted.ts';
import { lastSlotFailure } from '../../auction/placement/bid.ts';
import { awaitedDependencyOfSlot } from '../../auction/slots/dependencies.ts';
import { hasOneOffBegun, isRunningJob } from '../../auction/slots/one-off.ts';
import { isWantedGeneration, updateFailures } from '../../auction/slots/rollout-rows.ts';
import { desiredSlots } from '../../auction/slots/slots.ts';
import { taskName } from '../../auction/slots/task-name.ts';
import type { WhatIfTask } from '../../base/contract/whatif.ts';
import type { HostId } from '../../base/identity.ts';
import { type Slot, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { claimsOfHost } from '../../membership/verdict/endpoints.ts';
import { hostName, isDrained, liveHosts } from '../../membership/verdict/view.ts';
import { hasJobMode, isGlobal, type Service } from '../../model/services/read.ts';
import { hasFiles } from '../../model/volumes/anonymous.ts';
import { homesOnOtherHosts } from '../../model/volumes/home.ts';
import { inheritedAnonymousVolumes } from '../../model/volumes/inherited.ts';
import { whyDataLost } from '../../model/volumes/lost.ts';
import type { StandbySyncTimes } from '../../model/volumes/standbys.ts';
import { isClaimActive, isHealthy } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { whyUnplaceable } from '../../views/queries/open-task.ts';
import { MISSING_IMAGE_FILTER } from './images.ts';
import type { VacantSlot } from './place.ts';
import { NO_HOST_ID } from './scenario.ts';
import { describeStandbyFailover } from './standbys.ts';

export interface TaskFate extends WhatIfTask {
  slot: Slot;
  /** the task would run, and nothing suggests that it would fail */
  serves: boolean;
  /** the task runs on a drained host, which keeps it until its replacement serves */
  isLeaving: boolean;
}

type Ending = Pick<TaskFate, 'outcome' | 'why'> & Partial<Pick<TaskFate, 'to' | 'serves' | 'isLeaving'>>;

export const isClaimRunning = (state: State, entry: ClaimEntry): boolean =>
  isClaimActive(entry.body) && claimStatus(state, entry).counts;

function fate(
  snapshot: State,
  service: Service,
  slot: Slot,
  claim: ClaimEntry | undefined,
  ending: Ending,
): TaskFate {
  const { outcome, why, to = null, serves = false, isLeaving = false } = ending;
  const from = claim ? hostName(snapshot, claim.row.origin) : null;
  return {
    task: taskName(snapshot, slot),
    service: service.name,
    outcome,
    from,
    to,
    why,
    slot,
    serves,
    isLeaving,
  };
}

export function fateOfSlot(
  snapshot: State,
  trial: State,
  vacancy: VacantSlot,
  times: StandbySyncTimes,
): TaskFate {
  const { service, view } = vacancy;
  const claim = entriesOf(snapshot.table, 'claim', view.slot).find((one) => isClaimRunning(snapshot, one));
  const ending = endingOf(trial, vacancy, claim);
  const standby = ending.outcome === 'data' ? describeStandbyFailover(trial, view.slot, times) : null;
  return fate(
    snapshot,
    service,
    view.slot,
    claim,
    standby ? { ...ending, why: `${ending.why}; ${standby.text}`, serves: standby.isAuto ?? false } : ending,
  );
}

function endingOf(trial: State, vacancy: VacantSlot, claim: ClaimEntry | undefined): Ending {
  const { service, view, nomination } = vacancy;
  if (nomination?.expected) return moveOf(trial, vacancy, claim, nomination.expected);
  if (view.leaving.some(({ body }) => isRunningJob(service, body)))
    return { outcome: 'ends', why: 'a job runs to completion on a drained host' };
  if (hasOneOffBegun(trial, service, view.slot))
    return { outcome: 'ends', why: 'the temporary container of `shoal run` is never started a second time' };
  if (interruptedClaim(trial, service, view))
    return { outcome: 'ends', why: 'its restart policy does not let it start again' };
  const data = awaitedData(trial, service, view.slot);
  if (data !== null) return { outcome: 'data', why: data };
  if (nomination) {
    const why = whyUnplaceable(trial, service, nomination);
    // A drained host cannot know that the other hosts lack the image, so it waits for them (rule C12).
    return view.leaving.length > 0 && nomination.refused.some(({ filter }) => filter === MISSING_IMAGE_FILTER)
      ? {
          outcome: 'no-host',
          why: `${why}; it stays where it is, and the drain does not finish`,
          serves: true,
          isLeaving: true,
        }
      : { outcome: 'no-host', why };
  }
  const awaited = awaitedDependencyOfSlot(trial, service, view.slot);
  return {
    outcome: 'waits',
    why: awaited ? taskReasonText(trial, awaited) : 'waiting for a host that may resume it',
  };
}

function awaitedData(trial: State, service: Service, slot: Slot): string | null {
  const away = homesOnOtherHosts(trial, service, slot, NO_HOST_ID).find(
    (home) => isDrained(trial, home) || !liveHosts(trial).includes(home),
  );
  return (
    whyDataLost(trial, service, slot) ??
    (away === undefined ? null : `its data is on ${hostName(trial, away)}`)
  );
}

function moveOf(
  trial: State,
  { service, view, nomination }: VacantSlot,
  claim: ClaimEntry | undefined,
  to: HostId,
): Ending {
  const failed = isHealthy(claim?.body) ? undefined : lastSlotFailure(trial, service, view.slot);
  const isOld = claim !== undefined && !isWantedGeneration(trial, service, view.slot, claim.row.group);
  const updateFault = isOld ? updateFailures(trial, service).why : null;
  const left = inheritedAnonymousVolumes(trial, view.slot).filter((one) => one.host !== to && hasFiles(one));
  const warnings = [
    failed && `is already failing: ${lastFailureText(trial, failed)}`,
    isOld && `gets the new version${updateFault ? `, which has failed: ${updateFault}` : ' immediately'}`,
    left.length > 0 &&
      `starts with an empty ${left.map(({ path }) => path).join(' and ')}: an anonymous volume stays on its host`,
    claim && hasJobMode(service.spec) && 'the job starts over',
    nomination?.lacksMemory && `${hostName(trial, to)} may run out of memory`,
  ].filter(Boolean);
  const why = warnings.length > 0 ? warnings.join('; ') : null;
  return {
    outcome: 'moves',
    to: hostName(trial, to),
    why,
    serves: !failed && !updateFault,
    isLeaving: view.leaving.length > 0,
  };
}

/**
 * Lists the tasks of global services on these hosts. The last task of such a service counts as one without a
 * host.
 */
export const globalTaskFates = (snapshot: State, trial: State, hosts: readonly HostId[]): TaskFate[] =>
  hosts
    .flatMap((host) => claimsOfHost(snapshot, host))
    .flatMap((claim) => {
      const service = trial.services.get(slotService(claim.row.id));
      if (!service || !isGlobal(service.spec) || !isClaimRunning(snapshot, claim)) return [];
      const ending: Ending =
        hasJobMode(service.spec) || desiredSlots(trial, service).length > 0
          ? { outcome: 'ends', why: 'a global service has one task on each host' }
          : { outcome: 'no-host', why: 'no other host is eligible for this global service' };
      return fate(snapshot, service, claim.row.id, claim, ending);
    })
    // A slot has two claims during an update.
    .filter(({ slot }, at, all) => all.findIndex((one) => one.slot === slot) === at);
