import {
  candidatesOf,
  reservesCapacity,
  singleTaskRequest,
} from '../../protocol/auction/candidates/candidates.ts';
import { filterCandidates } from '../../protocol/auction/placement/nominate.ts';
import { preferredSite } from '../../protocol/auction/placement/stack-site.ts';
import { stoppedContainerClaim } from '../../protocol/auction/slots/stopped-container.ts';
import type { HostId } from '../../protocol/base/identity.ts';
import { claimId, type Slot, slotService } from '../../protocol/base/slot.ts';
import type { State } from '../../protocol/base/state.ts';
import { hostName } from '../../protocol/membership/verdict/view.ts';
import type { Service } from '../../protocol/model/services/read.ts';
import { CLAIM_PHASE } from '../../protocol/rows/records/claim.ts';
import type { Row } from '../../protocol/rows/records/row.ts';
import { entriesOf } from '../../protocol/rows/records/table.ts';
import type { Check } from './check.ts';
import { hasNewerLoad, surelyHasRoom, surelyLacksRoom } from './room.ts';
import { isRepeated } from './truth.ts';

/**
 * An even service stays even if each task goes to a host with the fewest other replicas. Each bid is judged
 * by what its host knows, so this holds during faults too.
 */
export const spreadKept: Check = {
  name: 'a task goes to a host with the fewest other replicas',
  when: 'anytime',
  source: 'rule C64',
  look: () => [],
  wrote: (_mesh, _memory, { host, state, rows, claims }) =>
    claims.flatMap(({ row, body }) => {
      const service = state.services.get(slotService(row.id));
      if (!service || body.run !== CLAIM_PHASE.bidding) return [];
      if (isRepeated(host, row) || !isPrompt(state, row.id)) return [];
      // Idle CPU comes before the spread while a service has grown (rule U21).
      if (service.autoscale && service.autoscale.count > service.autoscale.min) return [];
      return emptierHosts(state, service, row.id, rows).map(
        (other) =>
          `${host.name} bids for ${service.name}, though ${hostName(state, other)} has fewer replicas`,
      );
    }),
};

/** Any host may bid once the better ones have had their time (rule C14). */
export function isPrompt({ openSlots, now, config }: State, slot: Slot): boolean {
  const open = openSlots.get(slot);
  return open !== undefined && now - open.since < config.tunables.slowHostMs;
}

/** Returns the hosts that could surely take the task, if the order of hosts alone decides among them. */
export function sureTakers(state: State, service: Service, slot: Slot): HostId[] {
  const item = singleTaskRequest(service, slot);
  if (item.spreadOver.length > 0 || state.groups.has(slot) || preferredSite(state, service) !== null)
    return [];
  // The host of the task's stopped container comes first (rule C70).
  if (stoppedContainerClaim(state, service, slot)?.row.origin === state.self || hasNewerLoad(state, slot))
    return [];
  // Other tasks that are being placed may take the room of a host.
  const needsRoom = item.memoryBytes + item.nanoCpus + item.ports.length > 0;
  if (needsRoom && state.openSlots.size > 1) return [];
  // A host may have become known after the bid, in the same turn.
  const known = state.local.work.get(claimId(slot, service.generation))?.bidders;
  const { takers } = filterCandidates(candidatesOf(state), item);
  return takers.map(({ host }) => host).filter((host) => known?.includes(host) ?? true);
}

/** Memory comes before the spread, so a host that may have less room than this one does not count. */
function emptierHosts(state: State, service: Service, slot: Slot, news: Row[]): HostId[] {
  const places = service.slots.filter((other) => other !== slot).map((other) => placesOf(state, other, news));
  const surelyHere = places.filter((hosts) => hosts.size === 1 && hosts.has(state.self)).length;
  return sureTakers(state, service, slot)
    .filter((host) => places.filter((hosts) => hosts.has(host)).length < surelyHere)
    .filter((host) => surelyHasRoom(state, host) || surelyLacksRoom(state, slot));
}

/**
 * Returns the hosts that run a slot, or are about to. Another host's release or bid among the `news` of
 * this turn may have come after this host's bid, for which the slot still counted on its planned winner.
 */
function placesOf(state: State, slot: Slot, news: Row[]): Set<HostId> {
  const claims = entriesOf(state.table, 'claim', slot).filter((claim) => reservesCapacity(state, claim));
  const hosts = new Set(claims.map(({ row }) => row.origin));
  const planned = state.openSlots.get(slot)?.planned?.plan.winners.get(slot);
  for (const { kind, id, origin } of news) {
    if (kind !== 'claim' || id !== slot || origin === state.self) continue;
    hosts.add(origin);
    if (planned && planned !== state.self) hosts.add(planned);
  }
  const expected = state.openSlots.get(slot)?.expected;
  const hasBid = [...state.local.work.values()].some(
    (work) => work.slot === slot && work.phase === 'delaying',
  );
  if (expected && expected !== state.self) hosts.add(expected);
  if (expected === state.self && hasBid) hosts.add(expected);
  return hosts;
}
