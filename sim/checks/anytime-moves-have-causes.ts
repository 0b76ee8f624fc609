import { ownCandidateNow, singleTaskRequest } from '../../protocol/auction/candidates/candidates.ts';
import { capacityFilter } from '../../protocol/auction/filters/room.ts';
import { isWantedGeneration } from '../../protocol/auction/slots/rollout-rows.ts';
import { isSlotDesired } from '../../protocol/auction/slots/slots.ts';
import type { ObservedContainer } from '../../protocol/base/engine.ts';
import { type Slot, slotService, splitClaimId } from '../../protocol/base/slot.ts';
import type { State } from '../../protocol/base/state.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { claimsOfHost } from '../../protocol/membership/verdict/endpoints.ts';
import { isDrained, isOnlyMember } from '../../protocol/membership/verdict/view.ts';
import { CLAIM_PHASE } from '../../protocol/rows/records/claim.ts';
import type { Generation } from '../../protocol/rows/records/generation.ts';
import { entriesOf, entryOf } from '../../protocol/rows/records/table.ts';
import type { Host } from '../machine/host.ts';
import { stateOf } from '../mesh/mesh.ts';
import { type Check, remembering } from './check.ts';
import { isWell } from './steady.ts';
import { isBegun, serving } from './truth.ts';

interface Seen {
  serving: ObservedContainer[];
  /** when the host was last in trouble: its claims do not show what it could not write then */
  illAt: Millis;
}

const recall = remembering(() => new WeakMap<Host, Seen>());
/**
 * By host, containers that one of its claims called healthy. Other containers may have started although the
 * host had given up the start.
 */
const named = remembering(() => new Map<string, Set<string>>());
/**
 * Containers whose claims were released for a reason. They may end even if the slot is wanted again later.
 */
const givenUp = remembering(() => new Set<string>());
const AFTERMATH_MS = 20_000;

/**
 * An agent stops a serving container only if it is not wanted there any more, or if another one serves the
 * slot.
 */
export const movesHaveCauses: Check = {
  name: 'no healthy task is stopped without a cause',
  when: 'anytime',
  source: 'rule P7',
  wrote: (_mesh, memory, { host, state, claims }) => {
    for (const { row, body } of claims) {
      if (
        body.run === CLAIM_PHASE.released &&
        body.container !== null &&
        isUnwanted(state, row.id, row.group)
      )
        givenUp(memory).add(`${host.name} ${body.container}`);
    }
    return [];
  },
  look: (mesh, memory) =>
    mesh.hosts.flatMap((host) => {
      const { now } = mesh.world;
      const before = recall(memory).get(host);
      const healthy = named(memory).get(host.name) ?? new Set<string>();
      named(memory).set(host.name, healthy);
      noteNamed(healthy, host);
      const served = serving(host).filter(({ name }) => healthy.has(name));
      const illAt = isWell(host) ? (before?.illAt ?? Number.NEGATIVE_INFINITY) : now;
      recall(memory).set(host, { serving: served, illAt });
      if (!before || !host.agent || !isBegun(host) || now - illAt < AFTERMATH_MS) return [];
      return before.serving
        .filter(({ name }) => host.engine.stopped.has(name) && !runs(host, name))
        .filter((seen) => !givenUp(memory).has(`${host.name} ${seen.name}`) && !hasCause(host, seen))
        .map(
          (seen) => `${host.name} ended ${seen.name}, which served ${seen.claim} and is still wanted there`,
        );
    }),
};

const runs = ({ engine }: Host, name: string): boolean =>
  engine.containers.get(name)?.seen.state === 'running';

function noteNamed(healthy: Set<string>, host: Host): void {
  if (!isBegun(host)) return;
  for (const { body } of claimsOfHost(stateOf(host), host.id))
    if (body.run === CLAIM_PHASE.healthy && body.container !== null) healthy.add(body.container);
}

function hasCause(host: Host, seen: ObservedContainer): boolean {
  // A move of a volume stops its writers, and their claims say so only a moment later (rule D14).
  if (host.engine.containers.get(seen.name)?.seen.isHaltedForMove) return true;
  const state = stateOf(host);
  // The store has lost rows, perhaps the rows that show the cause.
  if (!state.gossip.synced && !isOnlyMember(state)) return true;
  const { slot, generation } = splitClaimId(seen.claim);
  if (isUnwanted(state, slot, generation)) return true;
  const own = entryOf(state.table, 'claim', slot, generation, host.id);
  // The host's old store did not list this container, so the host gave the container's capacity to other
  // tasks.
  if (own?.body.container !== seen.name && !hasRoomFor(state, slot)) return true;
  // The container failed: the host started another container, or left the slot to other hosts.
  return (
    own !== undefined &&
    (own.body.reason !== undefined ||
      (own.body.run >= CLAIM_PHASE.started && own.body.container !== seen.name))
  );
}

function hasRoomFor(state: State, slot: Slot): boolean {
  const service = state.services.get(slotService(slot));
  return (
    service !== undefined &&
    capacityFilter.refuse(ownCandidateNow(state), singleTaskRequest(service, slot)) === null
  );
}

/** True if this host should not run the slot any more, or another host runs it. */
function isUnwanted(state: State, slot: Slot, generation: Generation): boolean {
  const service = state.services.get(slotService(slot));
  if (
    !service ||
    !isWantedGeneration(state, service, slot, generation) ||
    !isSlotDesired(state, service, slot)
  )
    return true;
  if (isDrained(state, state.self)) return true;
  return entriesOf(state.table, 'claim', slot).some(
    ({ row, body }) =>
      row.origin !== state.self && row.group === generation && body.run >= CLAIM_PHASE.started,
  );
}
