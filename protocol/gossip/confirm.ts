/** Tells the origins of commands and bids that this host has stored their rows (rules R9, C6). */

import type { HostId } from '../base/identity.ts';
import { emit, type State } from '../base/state.ts';
import { hasWon, isBidding, isReleased } from '../rows/records/claim.ts';
import { isKindOnDisk } from '../rows/records/index.ts';
import { type Row, rowKey } from '../rows/records/row.ts';
import { bodyByOrigin, claimsOfOrigin, entriesOf, entryOf } from '../rows/records/table.ts';
import { isUnconfirmedBy, noteSentLate } from './bid-delay.ts';
import { chunkRows } from './spread.ts';

/**
 * Confirms flooded rows to their origins, if an origin is connected and waits for the confirmation. The rows
 * are on this host's disk before the message leaves. Called at the end of the step that received them, so
 * that own bids of that step count as rivals.
 */
export function confirmStoredRows(state: State, rows: Row[]): void {
  const awaited = rows.filter((row) => isHeld(state, row) && isConfirmationAwaited(state, row));
  if (awaited.length === 0) return;
  state.out.mustPersist = true;
  for (const [to, ofOrigin] of Map.groupBy(awaited, ({ origin }) => origin)) {
    sendTaken(state, to, rows);
    const seqs = ofOrigin.map(({ seq }) => seq);
    const unopposed = ofOrigin.filter((row) => isUnopposed(state, row)).map(({ seq }) => seq);
    const stored = { type: 'stored', epoch: epochOf(state, to), seqs } as const;
    emit(state, { kind: 'send', to, message: unopposed.length > 0 ? { ...stored, unopposed } : stored });
  }
}

/**
 * Sends a bidder this host's claims on the slots that it bids for and that this host has already won. The bid
 * delay may end with the confirmation, before the flood of those claims arrives. Called only before a
 * confirmation. Such claims are never confirmed, so two hosts that have won one slot do not answer each other
 * for ever.
 */
function sendTaken(state: State, to: HostId, rows: Row[]): void {
  const taken = rows.flatMap(({ kind, id, group, origin }) => {
    const own =
      kind === 'claim' && origin === to ? entryOf(state.table, kind, id, group, state.self) : undefined;
    return own && hasWon(own.body) ? [own.row] : [];
  });
  sendAsFlood(state, to, taken);
}

/**
 * Sends this host's open bids to a host that has just connected. They now wait for its confirmation too, and
 * it could not confirm a flood that came while it had no link (rule C15).
 */
export function sendOpenBids(state: State, to: HostId): void {
  const bids = claimsOfOrigin(state.table, state.self)
    .filter(({ row, body }) => isBidding(body) && isUnconfirmedBy(state, row, to))
    .map(({ row }) => row);
  for (const bid of bids) noteSentLate(state, bid, to);
  sendAsFlood(state, to, bids);
}

function sendAsFlood(state: State, to: HostId, rows: Row[]): void {
  for (const part of chunkRows(rows, state.config.tunables.batchBytes))
    emit(state, { kind: 'send', to, message: { type: 'rows', how: 'flood', rows: part } });
}

const epochOf = ({ table }: State, host: HostId): number => table.epochs.get(host) ?? 1;

/**
 * True if the row is the one stored here. Leaves out rows of an earlier epoch, as operators' rows may be:
 * sequence numbers start again with each epoch.
 */
const isHeld = (state: State, row: Row): boolean =>
  row.epoch === epochOf(state, row.origin) && state.table.rows.get(rowKey(row))?.seq === row.seq;

/**
 * True if the origin waits for this row to be stored: commands do (rule R9), and bids time their delay by it
 * (rule C6). Nobody waits for other changes of claims, and accusations are never on disk.
 */
const isConfirmationAwaited = ({ self, gossip, table }: State, { kind, id, group, origin }: Row): boolean =>
  origin !== self &&
  gossip.peers.has(origin) &&
  isKindOnDisk(kind) &&
  (kind !== 'claim' || isBidding(bodyByOrigin(table, kind, id, group, origin)));

/** True for a bid if this host knows no other claim on its slot in that generation. */
const isUnopposed = ({ table }: State, bid: Row): boolean =>
  bid.kind === 'claim' &&
  entriesOf(table, 'claim', bid.id).every(
    ({ row, body }) => row.origin === bid.origin || row.group !== bid.group || isReleased(body),
  );
