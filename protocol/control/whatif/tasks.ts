/** Describes what becomes of the tasks in a simulation, and why. */

import { awaitedDatabase } from '../../auction/candidates/anonymous-home.ts';
import type { ClaimEntry } from '../../auction/claims/order.ts';
import { claimStatus } from '../../auction/claims/status.ts';
import { lastFailureText, reasonText } from '../../auction/claims/texts.ts';
import { lastFailure } from '../../auction/placement/bid.ts';
import { awaitedInSlot } from '../../auction/slots/dependencies.ts';
import { hasBegun, isAtWork } from '../../auction/slots/one-off.ts';
import { isWantedIn, updateFailures } from '../../auction/slots/rollout-rows.ts';
import { desiredSlots } from '../../auction/slots/slots.ts';
import { taskName } from '../../auction/slots/task-name.ts';
import type { WhatIfTask } from '../../base/contract/whatif.ts';
import type { HostId } from '../../base/identity.ts';
import { type Slot, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { claimsOfHost } from '../../membership/verdict/endpoints.ts';
import { hostName, isDrained, liveHosts } from '../../membership/verdict/view.ts';
import { isGlobal, isJob, type Service } from '../../model/services/read.ts';
import { anonymousFor, isScratchPath } from '../../model/volumes/anonymous.ts';
import { homesElsewhere } from '../../model/volumes/home.ts';
import { whyLost } from '../../model/volumes/lost.ts';
import type { StandbyTimes } from '../../model/volumes/standbys.ts';
import { isActive, isHealthy } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { whyNowhere } from '../../views/queries/open-task.ts';
import { IMAGE_FILTER } from './images.ts';
import type { Vacancy } from './place.ts';
import { standbyFate } from './standbys.ts';
import { NOBODY } from './trial.ts';

export interface Fate extends WhatIfTask {
  slot: Slot;
  /** the task would run, and nothing suggests that it would fail */
  serves: boolean;
  /** the task runs on a drained host, which keeps it until its replacement serves */
  isLeaving: boolean;
}

type Ending = Pick<Fate, 'outcome' | 'why'> & Partial<Pick<Fate, 'to' | 'serves' | 'isLeaving'>>;

export const isRunning = (state: State, entry: ClaimEntry): boolean =>
  isActive(entry.body) && claimStatus(state, entry).counts;

function fate(
  snapshot: State,
  service: Service,
  slot: Slot,
  claim: ClaimEntry | undefined,
  ending: Ending,
): Fate {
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

export function fateOf(snapshot: State, trial: State, vacancy: Vacancy, times: StandbyTimes): Fate {
  const { service, view } = vacancy;
  const claim = entriesOf(snapshot.table, 'claim', view.slot).find((one) => isRunning(snapshot, one));
  const ending = endingOf(trial, vacancy, claim);
  const standby = ending.outcome === 'data' ? standbyFate(trial, view.slot, times) : null;
  return fate(
    snapshot,
    service,
    view.slot,
    claim,
    standby ? { ...ending, why: `${ending.why}; ${standby.text}`, serves: standby.isAuto ?? false } : ending,
  );
}

function endingOf(trial: State, vacancy: Vacancy, claim: ClaimEntry | undefined): Ending {
  const { service, view, nomination } = vacancy;
  if (nomination?.expected) return moveOf(trial, vacancy, claim, nomination.expected);
  if (view.leaving.some(({ body }) => isAtWork(service, body)))
    return { outcome: 'ends', why: 'a job runs to completion on a drained host' };
  if (hasBegun(trial, service, view.slot))
    return { outcome: 'ends', why: 'the temporary container of `shoal run` is never started a second time' };
  const data = awaitedData(trial, service, view.slot);
  if (data !== null) return { outcome: 'data', why: data };
  if (nomination) {
    const why = whyNowhere(trial, service, nomination);
    // A drained host cannot know that the other hosts lack the image, so it waits for them (rule C12).
    return view.leaving.length > 0 && nomination.refused.some(({ filter }) => filter === IMAGE_FILTER)
      ? {
          outcome: 'no-host',
          why: `${why}; it stays where it is, and the drain does not finish`,
          serves: true,
          isLeaving: true,
        }
      : { outcome: 'no-host', why };
  }
  const awaited = awaitedInSlot(trial, service, view.slot);
  return {
    outcome: 'waits',
    why: awaited ? reasonText(trial, awaited) : 'waiting for a host that may resume it',
  };
}

function awaitedData(trial: State, service: Service, slot: Slot): string | null {
  const away = homesElsewhere(trial, service, slot, NOBODY)
    .concat(awaitedDatabase(trial, slot)?.host ?? [])
    .find((home) => isDrained(trial, home) || !liveHosts(trial).includes(home));
  return (
    whyLost(trial, service, slot) ?? (away === undefined ? null : `its data is on ${hostName(trial, away)}`)
  );
}

function moveOf(
  trial: State,
  { service, view, nomination }: Vacancy,
  claim: ClaimEntry | undefined,
  to: HostId,
): Ending {
  const failed = isHealthy(claim?.body) ? undefined : lastFailure(trial, service, view.slot);
  const isOld = claim !== undefined && !isWantedIn(trial, service, view.slot, claim.row.group);
  const updateFault = isOld ? updateFailures(trial, service).why : null;
  const left = anonymousFor(trial, view.slot).filter(({ host, path }) => host !== to && !isScratchPath(path));
  const warnings = [
    failed && `is already failing: ${lastFailureText(trial, failed)}`,
    isOld && `gets the new version${updateFault ? `, which has failed: ${updateFault}` : ' immediately'}`,
    left.length > 0 &&
      `starts with an empty ${left.map(({ path }) => path).join(' and ')}: an anonymous volume stays on its host`,
    claim && isJob(service.spec) && 'the job starts over',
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

/** Lists the tasks of global services on these hosts. The last task of such a service counts as one without a host. */
export const globalFates = (snapshot: State, trial: State, hosts: readonly HostId[]): Fate[] =>
  hosts
    .flatMap((host) => claimsOfHost(snapshot, host))
    .flatMap((claim) => {
      const service = trial.services.get(slotService(claim.row.id));
      if (!service || !isGlobal(service.spec) || !isRunning(snapshot, claim)) return [];
      const ending: Ending =
        isJob(service.spec) || desiredSlots(trial, service).length > 0
          ? { outcome: 'ends', why: 'a global service has one task on each host' }
          : { outcome: 'no-host', why: 'no other host is eligible for this global service' };
      return fate(snapshot, service, claim.row.id, claim, ending);
    })
    // A slot has two claims during an update.
    .filter(({ slot }, at, all) => all.findIndex((one) => one.slot === slot) === at);
