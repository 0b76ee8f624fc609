/** Tells which slots of a service can be filled. A slot that no host can take stays open and shows why. */

import type { ClaimEntry } from '../../protocol/auction/claims/order.ts';
import { nominate } from '../../protocol/auction/placement/nominate.ts';
import { countsAsNeverRun } from '../../protocol/auction/slots/dependencies.ts';
import {
  generationRolledBackTo,
  hasRolledBackSlot,
  isSlotFallingBack,
  isUpdateGivenUp,
  rolloutAllows,
  updateFailures,
} from '../../protocol/auction/slots/rollout-rows.ts';
import { desiredSlots, servingClaim, viewSlot } from '../../protocol/auction/slots/slots.ts';
import { hasLeaderMovedAway } from '../../protocol/auction/slots/together.ts';
import { hasDisruptionBudget } from '../../protocol/auction/updates/disruption-budget.ts';
import type { HostLoad } from '../../protocol/base/load.ts';
import type { Slot } from '../../protocol/base/slot.ts';
import type { State } from '../../protocol/base/state.ts';
import { lacksAgentOrEngine } from '../../protocol/membership/verdict/endpoints.ts';
import { isDrained, membershipView } from '../../protocol/membership/verdict/view.ts';
import { isAutoscaledReplica } from '../../protocol/model/services/autoscale.ts';
import { isGlobal, type Service } from '../../protocol/model/services/read.ts';
import { versionOfGeneration } from '../../protocol/model/services/releases/of-task.ts';
import { updateConfigKeyOf, updatePolicyOf } from '../../protocol/model/services/update-policy.ts';
import { runsOnOutdatedCopy } from '../../protocol/model/volumes/home.ts';
import { replacementOf } from '../../protocol/model/volumes/replacement.ts';
import { CLAIM_PHASE } from '../../protocol/rows/records/claim.ts';
import { entriesOf, entriesOfService } from '../../protocol/rows/records/table.ts';
import type { Mesh } from '../mesh/mesh.ts';
import { withStrain } from './room.ts';
import { isHalfBroken } from './truth.ts';

/** Slots of a service that have a holder, or that some live host could take. */
export const fillableSlots = (state: State, service: Service): Slot[] =>
  desiredSlots(state, service).filter(
    (slot) => viewSlot(state, service, slot).holder !== undefined || isAdmitted(state, service, slot),
  );

/** True if a broken host holds the slot but could not report it healthy, and no other host can take it. */
export function isUnreported(mesh: Mesh, state: State, service: Service, slot: Slot): boolean {
  const { holder } = viewSlot(state, service, slot);
  const host = mesh.hosts.find(({ id }) => id === holder?.row.origin);
  if (!holder || !host || !isHalfBroken(mesh, host)) return false;
  return holder.body.run < CLAIM_PHASE.healthy && !isAdmitted(state, service, slot);
}

/** Claims that serve in place of the wanted ones. */
export const standIns = (state: State, service: Service): ClaimEntry[] => [
  ...unreplaced(state, service),
  ...surplusStandIns(state, service),
  ...besidePutBack(state, service),
];

/**
 * A task that was put back ends no earlier update. While the later of two old versions is unproven, the other
 * one stays as its way back (rules C28, C96).
 */
const besidePutBack = (state: State, service: Service): ClaimEntry[] =>
  desiredSlots(state, service).flatMap((slot) => {
    const restored = generationRolledBackTo(state, service, slot);
    if (restored === null) return [];
    const { holder, older } = viewSlot(state, service, slot);
    const [other] = older;
    if (!holder || !other) return [];
    const later = [other.row.group, restored].sort()[1]!;
    return versionOfGeneration(state.table, service.id, later)?.isUnproven ? [other] : [];
  });

/** Each wanted slot that does not serve excuses one surplus replica, on a host that can act (rule C85). */
function surplusStandIns(state: State, service: Service): ClaimEntry[] {
  if (isGlobal(service.spec)) return [];
  const desired = desiredSlots(state, service);
  const missing = desired.filter((slot) => !servingClaim(state, slot));
  const claims = entriesOfService(state.table, service.id).filter(({ row }) => row.kind === 'claim');
  return [...new Set(claims.map(({ row }) => row.id))]
    .filter((slot) => !desired.includes(slot))
    .flatMap((slot) => servingClaim(state, slot) ?? [])
    .filter(({ row }) => !lacksAgentOrEngine(state, row.origin))
    .slice(0, missing.length);
}

/**
 * Claims that still serve because no live host can replace them: of older generations, on a copy that does
 * not count, or away from their group (rules P7, D4, C40).
 */
const unreplaced = (state: State, service: Service): ClaimEntry[] =>
  desiredSlots(state, service).flatMap((slot) => {
    const { holder, older, leaving } = viewSlot(state, service, slot);
    const misplaced = leaving
      .filter(
        ({ row, body }) =>
          body.run === CLAIM_PHASE.healthy && !body.finished && !isDrained(state, row.origin),
      )
      .filter(
        ({ row }) =>
          runsOnOutdatedCopy(state, service, slot, row.origin) || hasLeaderMovedAway(state, slot, row.origin),
      );
    const serving = [...older, ...misplaced];
    return holder || serving.length === 0 || isAdmitted(state, service, slot) ? [] : serving;
  });

/** True if the old version holds a slot again, which stops the update (rules C75, D8). */
const hasReturned = (state: State, service: Service): boolean =>
  hasRolledBackSlot(state, service) ||
  service.slots.some(
    (slot) => isSlotFallingBack(state, service, slot) && viewSlot(state, service, slot).holder,
  );

/** True if `failure_action: pause` has stopped the update before it reached the slot (rule C92). */
function isLeftByPause(state: State, service: Service, slot: Slot): boolean {
  if (updatePolicyOf(service).onFailure !== 'pause') return false;
  if (viewSlot(state, service, slot).older.length === 0 || rolloutAllows(state, service, slot)) return false;
  const failed = updateFailures(state, service).slots;
  return isUpdateGivenUp(service, failed.size, desiredSlots(state, service).length);
}

/**
 * True if the slot's old task serves, and would have to stop first while another replica is down (rule C80).
 */
export function isHeldBack(state: State, service: Service, slot: Slot): boolean {
  const { older, holder } = viewSlot(state, service, slot);
  if (holder || older.length === 0 || !servingClaim(state, slot)) return false;
  if (rolloutAllows(state, service, slot) || !replacementOf(service).isStopFirst) return false;
  // These do not wait for lost hosts, and nothing else keeps a replica down once the faults have ended.
  if (isGlobal(service.spec) || updateConfigKeyOf(service) === 'RollbackConfig') return false;
  const hasRun = (other: Slot): boolean =>
    entriesOf(state.table, 'claim', other).some(({ body }) => !countsAsNeverRun(body));
  const down = service.slots.filter((other) => !servingClaim(state, other) && hasRun(other));
  return hasDisruptionBudget(service) && down.length >= updatePolicyOf(service).parallelism;
}

/**
 * True if some live host could take the slot. No host takes it from the old version while the update is
 * stopped or held back.
 */
export const isAdmitted = (state: State, service: Service, slot: Slot): boolean =>
  !(hasReturned(state, service) && viewSlot(state, service, slot).older.length > 0) &&
  !isLeftByPause(state, service, slot) &&
  !isHeldBack(state, service, slot) &&
  hasWillingHost(state, service, slot);

/** Only a replica that `autoscale` has added waits for memory (rule U21). */
function hasWillingHost(state: State, service: Service, slot: Slot): boolean {
  const asked = isAutoscaledReplica(service, slot) ? state : withIdleHosts(state);
  return Object.keys(nominate(asked, service, [slot])[0]?.loads ?? {}).length > 0;
}

/**
 * No load excuses another open slot (rule C66), so the checks ask which hosts could take it if all were idle
 * and well.
 */
function withIdleHosts(state: State): State {
  membershipView(state);
  const idle = (load: HostLoad): HostLoad => ({ ...load, cpuMille: 0, memoryMille: 0 });
  const peers = new Map(state.membership.peers);
  for (const [id, peer] of peers)
    if (peer.load) peers.set(id, { ...peer, load: { load: idle(peer.load.load), at: state.now } });
  const membership = { ...state.membership, peers, load: idle(state.membership.load), sentLoad: null };
  return { ...withStrain(state, []), membership };
}
