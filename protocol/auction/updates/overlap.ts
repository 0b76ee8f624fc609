/**
 * Lets the monitoring periods of a few replicas overlap. The others start shortly before the period of the
 * first one ends, and all old containers stand by until every new one has passed its own (rule C97).
 */

import { OVERLAPS_LABEL } from '../../base/formats/service-labels.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Service } from '../../model/services/read.ts';
import { reservationsOf } from '../../model/services/read.ts';
import { askedRelease } from '../../model/services/releases/list.ts';
import { isOpen } from '../../model/services/releases/record.ts';
import { needsHostPort } from '../../model/volumes/replacement.ts';
import { isHealthy } from '../../rows/records/claim.ts';
import { eligibleHosts, singleTaskRequest } from '../candidates/candidates.ts';
import { expectedMemory } from '../candidates/memory.ts';
import { isAnyJob } from '../jobs/former-runs.ts';
import { replacementInSlot } from '../slots/no-requests.ts';
import { isStateful, slotsStandingBy } from '../slots/rollout-rows.ts';
import type { SlotView } from '../slots/slots.ts';
import { stackMates } from '../start-order/dependency-down.ts';
import { slotsAwaitingUpdate } from './disruption-budget.ts';
import type { UpdateWatch } from './watch.ts';
import { isNewlyHealthy } from './watch.ts';

const MAX_REPLICAS = 3;
/** The others start this long before the first period ends, and get requests once half of that has passed. */
const LEAD_MS = 5_000;

/** Returns the slots that may start ahead of their turn now. */
export function slotsToOverlap(
  state: State,
  service: Service,
  watch: UpdateWatch,
  views: readonly SlotView[],
): Slot[] {
  const pending = slotsAwaitingUpdate(state, service, views);
  const begun = views.filter(({ slot }) => !pending.includes(slot));
  if (watch.isProven || pending.length === 0 || begun.length === 0 || !mayOverlap(state, service)) return [];
  const isAhead = ({ slot, holder }: SlotView): boolean =>
    isHealthy(holder?.body) &&
    !holder.body.isNotListening &&
    !isNewlyHealthy(state, service, watch, slot, watch.firstMs - LEAD_MS);
  return begun.every(isAhead) && hasRoomForTwo(state, service) ? pending : [];
}

/** Docker's clients expect one task at a time, and a rollback goes by its own settings. */
function mayOverlap(state: State, service: Service): boolean {
  const { spec, slots, releases, isRollback } = service;
  const { kind } = askedRelease(releases.filter(isOpen))?.deploy ?? {};
  const { Parallelism, Delay, FailureAction } = spec.UpdateConfig ?? {};
  const setsParallelism = Parallelism !== undefined && !(Parallelism === 1 && spec.Labels?.[OVERLAPS_LABEL]);
  return (
    slots.length > 1 &&
    slots.length <= MAX_REPLICAS &&
    !(kind === undefined || kind === 'docker' || isRollback) &&
    !(setsParallelism || Delay || FailureAction === 'continue') &&
    !(needsHostPort(service) || isStateful(state, service) || isAnyJob(state, service)) &&
    slots.every((slot) => !replacementInSlot(state, service, slot).isStopFirst)
  );
}

/**
 * True if the hosts keep their spare memory with twice the replicas of the whole deploy. With reservations or
 * a limit for each host, the new tasks might find no place beside the old ones.
 */
function hasRoomForTwo(state: State, service: Service): boolean {
  const updating = stackMates(state, service).filter((one) => one.releases.some(isOpen));
  const needOf = (one: Service): number =>
    one.slots.reduce((sum, slot) => sum + expectedMemory(state, singleTaskRequest(one, slot)), 0);
  const needed = updating.reduce((sum, one) => sum + needOf(one), 0);
  const hosts = eligibleHosts(state, service, service.slots.at(-1)!, 'pause');
  const { memoryBytes, nanoCpus } = reservationsOf(service.spec.TaskTemplate);
  const hasLimit = memoryBytes + nanoCpus > 0 || Boolean(service.spec.TaskTemplate.Placement?.MaxReplicas);
  return !hasLimit && needed < hosts.reduce((sum, { headroomBytes }) => sum + Math.max(0, headroomBytes), 0);
}

/** Returns those of the slots that have started ahead whose new task is still too young for requests. */
export function slotsStillStandingBy(state: State, service: Service, watch: UpdateWatch): Slot[] {
  const ms = Math.min(LEAD_MS, watch.firstMs) / 2;
  return (slotsStandingBy(state, service) ?? []).filter(
    (slot) =>
      (watch.slots.get(slot)?.upAt ?? null) === null || isNewlyHealthy(state, service, watch, slot, ms),
  );
}
