/** Writes revocations, and drops the rows that they make void (rules T8, T9). */

import type { Address, HostId } from '../base/identity.ts';
import type { State } from '../base/state.ts';
import { happened } from '../membership/verdict/happened.ts';
import { isTooOld } from '../membership/verdict/level.ts';
import { responsibleFor } from '../membership/verdict/responsible.ts';
import {
  chainStepsOf,
  isKept,
  isUnlistedRow,
  isVoidChain,
  keptOf,
  rowHash,
  rowKeyHash,
} from '../membership/verdict/revoked.ts';
import {
  hostState,
  isOnlyMember,
  listedAddress,
  noteChanged,
  presentHosts,
} from '../membership/verdict/view.ts';
import { dialAddressOf, wayTo } from '../membership/verdict/way.ts';
import { noteChange, queueRemove } from '../rows/records/changed.ts';
import { endsWithEpoch, isOperators } from '../rows/records/index.ts';
import type { Entry } from '../rows/records/kind.ts';
import { chainOf } from '../rows/records/member.ts';
import { removedHosts, takeAside } from '../rows/records/merge.ts';
import { isRemoval, type NodeBody } from '../rows/records/node.ts';
import { HASHES_IN_PIECE, type RevocationBody } from '../rows/records/revocation.ts';
import { type Row, rowKey } from '../rows/records/row.ts';
import { entriesOf, entriesOfOrigin, idsOf, ownerBody, removeRow } from '../rows/records/table.ts';
import { writeRow } from '../rows/records/write.ts';

export const isRevocation = ({ kind }: Row): boolean => kind === 'revocation';

/**
 * Sorts certificates first, then revocations. A host that is too old passes on the revocations by revoked keys too, so those come after the
 * others.
 */
export function inOrderOfTrust(rows: Row[]): Row[] {
  const revoked = new Set(rows.filter(isRevocation).map(({ id }) => id));
  const rank = (row: Row): number =>
    row.kind === 'member' ? 0 : !isRevocation(row) ? 3 : revoked.has(row.origin) ? 2 : 1;
  return rows.toSorted((a, b) => rank(a) - rank(b));
}

/** Returns where to look for a removed host. One behind NAT loses its tunnel, and hears of its removal when it dials. */
function soughtAt(state: State, host: HostId): Address | undefined {
  const way = wayTo(state, host);
  if (hostState(state, host) === 'left' || way === 'tunnel') return undefined;
  return way === 'public' ? dialAddressOf(state, host) : listedAddress(state, host);
}

/** Revokes a key. The rows of that key and the hosts that it has admitted stay, as far as this host knows them now. */
export function revoke(state: State, host: HostId): void {
  const rows = entriesOfOrigin(state.table, host)
    .map(({ row }) => row)
    .filter((row) => row.kind === 'member' || !endsWithEpoch(row));
  const admitted = idsOf(state.table, 'member')
    .flatMap((member) => chainStepsOf(state, chainOf(state.table, member)))
    .filter(({ by }) => by === host);
  const hashes = [
    ...new Map(admitted.map(({ hash }) => [hash.join(), hash])).values(),
    ...rows.flatMap((row) => [rowHash(state, row), rowKeyHash(state, row)]),
  ];
  const at = soughtAt(state, host);
  const block = ownerBody(state.table, 'lease', host, 'block')?.block;
  const pieces = Math.max(1, Math.ceil(hashes.length / HASHES_IN_PIECE));
  for (let piece = 0; piece < pieces; piece++) {
    const part = hashes.slice(piece * HASHES_IN_PIECE, (piece + 1) * HASHES_IN_PIECE);
    const kept = Uint8Array.from(part.flatMap((hash) => [...hash]));
    writeRow(state, 'revocation', host, `${state.self}.${piece}`, { pieces, kept, at, block });
  }
  state.gossip.hasNewRevocation = true;
}

/** Revokes the hosts that an older version has removed, once no member is missing (rule T9). Called once a second. */
export function revokeRemoved(state: State): void {
  const unrevoked = [...removedHosts(state.table)].filter((host) => !keptOf(state, host)?.isComplete);
  if (unrevoked.length === 0 || unrevoked.includes(state.self)) return;
  const { synced, peers, members } = state.gossip;
  const staying = presentHosts(state);
  if (!(synced || isOnlyMember(state)) || staying.some((host) => hostState(state, host) !== 'alive')) return;
  if (staying.some((host) => peers.get(host)?.synced === false)) return;
  const able = staying.filter((host) => members.get(host)?.role === 'operator' && !isTooOld(state, host));
  if (responsibleFor('revocations', able) === state.self) for (const host of unrevoked) revoke(state, host);
}

/** Drops what new revocations have made void. Removals go first, since they decide about the other rows. */
export function obeyRevocations(state: State): void {
  if (!state.gossip.hasNewRevocation) return;
  state.gossip.hasNewRevocation = false;
  let removals = voidRemovals(state);
  for (;;) {
    adopt(state, removals);
    const replaced = removals.filter(({ row }) => hasValidLike(state, row));
    if (replaced.length === 0) break;
    for (const { row } of replaced) drop(state, row);
    removals = voidRemovals(state);
  }
  for (const [key, row] of state.table.aside) if (isVoid(state, row)) takeAside(state.table, key);
  const isAdopting = new Set(removals.map(({ row }) => row));
  const origins = [...state.table.byOrigin.keys()];
  for (const host of origins) if (isOfVoidHost(state, host)) forget(state, host);
  const { voided } = state.gossip;
  for (const host of origins) {
    if (!voided.has(host) && !keptOf(state, host)?.isComplete) continue;
    const rows = entriesOfOrigin(state.table, host)
      .map(({ row }) => row)
      .filter((row) => !isAdopting.has(row))
      .filter((row) => voided.has(host) || isUnlistedRow(state, row));
    if (rows.some(isOperators)) happened(state, { kind: 'host.changes-dropped', host });
    for (const row of rows) if (voided.has(host) || !awaitsListed(state, row)) drop(state, row);
  }
}

/**
 * Judges the stored rows at the start. An older version has stored every removal, also those of revoked keys, and nobody knows
 * which came first. So this host drops the doubtful ones, and hears the valid ones again from its peers.
 */
export function obeyStoredRevocations(state: State): void {
  for (const { row } of voidRemovals(state)) drop(state, row);
  state.gossip.hasNewRevocation = true;
  obeyRevocations(state);
}

/** Drops a void row, so that the version which the revocation keeps can take its place. */
export function makeWayFor(state: State, listed: Row): void {
  const held = state.table.rows.get(rowKey(listed));
  if (held && isUnlistedRow(state, held)) drop(state, held);
}

/**
 * True if a void row stays until the listed version of it arrives. Otherwise a service would lack its template or its number
 * of replicas for a moment, and its containers would stop. A void watermark must go at once, since it keeps listed rows out.
 */
function awaitsListed(state: State, row: Row): boolean {
  const kept = keptOf(state, row.origin);
  return kept !== undefined && row.kind !== 'watermark' && isKept(kept, rowKeyHash(state, row));
}

const isOfVoidHost = (state: State, host: HostId): boolean =>
  host !== state.self && isVoidChain(state, chainOf(state.table, host));

const isVoid = (state: State, row: Row): boolean =>
  state.gossip.voided.has(row.origin) ||
  isOfVoidHost(state, row.origin) ||
  (keptOf(state, row.origin)?.isComplete === true && isUnlistedRow(state, row));

const removalsOf = ({ table }: State, host: HostId): Entry[] => [
  ...entriesOf(table, 'revocation', host),
  ...entriesOf(table, 'node', host).filter(({ row }) => isRemoval(row)),
];

/** Returns the revocations and removals held whose writers were revoked without knowledge of them. */
const voidRemovals = (state: State): Entry[] =>
  [...new Set([...idsOf(state.table, 'revocation'), ...removedHosts(state.table)])]
    .flatMap((host) => removalsOf(state, host))
    .filter(({ row }) => isVoid(state, row));

const hasValidLike = (state: State, { kind, id }: Row): boolean =>
  removalsOf(state, id).some(({ row }) => row.kind === kind && !isVoid(state, row));

/** Writes void removals again as this host's own, so that no removal is undone (rule T9). A worker keeps the void rows instead. */
function adopt(state: State, removals: Entry[]): void {
  if (state.identity.role !== 'operator') return;
  const lone = removals.filter(({ row }) => row.id !== state.self && !hasValidLike(state, row));
  for (const { row, body } of lone) {
    if (isRevocation(row)) writeRow(state, 'revocation', row.id, row.group, body as RevocationBody);
    else writeRow(state, 'node', row.id, row.group, body as NodeBody);
  }
}

function drop(state: State, row: Row): void {
  if (state.table.rows.get(rowKey(row)) !== row) return;
  removeRow(state.table, row);
  queueRemove(state, row);
  noteChange(state, row);
  state.dirty.works = true;
}

function forget(state: State, host: HostId): void {
  state.gossip.members.delete(host);
  const inviters = chainStepsOf(state, chainOf(state.table, host)).map(({ by }) => by);
  state.gossip.voided.set(host, inviters);
  noteChanged(state, host);
  state.dirty.view = true;
}
