/**
 * Tells from a host's rows and heartbeats who has memory for a task, without the auction's own arithmetic.
 */

import { singleTaskRequest } from '../../protocol/auction/candidates/candidates.ts';
import type { HostId } from '../../protocol/base/identity.ts';
import { hash32 } from '../../protocol/base/random.ts';
import { type Slot, slotService } from '../../protocol/base/slot.ts';
import type { State } from '../../protocol/base/state.ts';
import { claimsOfHost } from '../../protocol/membership/verdict/endpoints.ts';
import { hostBody, membershipView } from '../../protocol/membership/verdict/view.ts';
import { CLAIM_PHASE } from '../../protocol/rows/records/claim.ts';
import { rowKey } from '../../protocol/rows/records/row.ts';
import type { Host } from '../machine/host.ts';

function needIn(state: State, slot: Slot): number {
  const service = state.services.get(slotService(slot));
  const figures = [...state.table.claimsByOrigin.keys()]
    .flatMap((host) => claimsOfHost(state, host))
    .map(({ row, body }) => (slotService(row.id) === slotService(slot) ? (body.usedBytes ?? 0) : 0));
  return Math.max(0, ...figures) || (service ? singleTaskRequest(service, slot).memoryBytes : 0);
}

function aboveSpare(state: State, host: HostId, memoryMille: number): number {
  const size = hostBody(state, host)?.memoryBytes ?? 0;
  return size * (1 - memoryMille / 1000) - Math.min(size / 20, 2 ** 30);
}

/** True if this host lacks the memory even without other new tasks. */
export function surelyLacksRoom(state: State, slot: Slot): boolean {
  const { load, sentLoad } = state.membership;
  const hasFormer = claimsOfHost(state, state.self).some(
    ({ row, body }) => row.id === slot && body.run >= CLAIM_PHASE.started,
  );
  return (
    aboveSpare(state, state.self, (sentLoad ?? load).memoryMille) < (hasFormer ? 0 : needIn(state, slot))
  );
}

/** True if another host has the memory even if it gets all open slots. */
export function surelyHasRoom(state: State, host: HostId): boolean {
  const heard = state.membership.peers.get(host)?.load;
  if (!heard || state.now - heard.at > 60_000) return false;
  if (heard.load.memoryMille === 0 && hostBody(state, host)?.strain) return false;
  const ofUnmeasured = claimsOfHost(state, host)
    .filter(({ body }) => body.run >= CLAIM_PHASE.started && body.usedBy !== hash32(body.containerId ?? ''))
    .map(({ row, body }) => Math.max(body.memoryBytes, needIn(state, row.id)));
  const ofOpen = [...state.openSlots.keys()].map((slot) => needIn(state, slot));
  const needed = [...ofUnmeasured, ...ofOpen].reduce((sum, bytes) => sum + bytes, 0);
  return aboveSpare(state, host, heard.load.memoryMille) > needed + 1;
}

/** True if another load has arrived since this host's bid, later in the same turn. */
export function hasNewerLoad({ local, membership, self }: State, slot: Slot): boolean {
  const work = [...local.work.values()].find((one) => one.slot === slot && one.phase === 'delaying');
  return (work?.reasons?.bids ?? []).some(({ host, memory }) => {
    const load =
      host === self ? (membership.sentLoad ?? membership.load) : membership.peers.get(host)?.load?.load;
    return load?.memoryMille !== memory?.[0];
  });
}

/**
 * True if the measured use of a task of the other host is not on this host's disk yet, so it may have arrived
 * after the bid.
 */
export const hasNewerFigure = ({ disk }: Host, state: State, other: HostId): boolean =>
  claimsOfHost(state, other).some(
    ({ row, body }) => body.usedBytes !== undefined && disk.rows.get(rowKey(row))?.seq !== row.seq,
  );

/** Returns a copy of the state, for reading, in which each host has this strain. */
export function withStrain(state: State, strain: string[]): State {
  membershipView(state);
  const hosts = new Map(state.table.hosts);
  for (const [id, entry] of hosts) hosts.set(id, { ...entry, body: { ...entry.body, strain } });
  return { ...state, table: { ...state.table, hosts } };
}
