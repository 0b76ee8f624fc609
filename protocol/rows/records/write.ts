/** Writes the rows of this host: stamps, signs and merges them here, then stores and floods them. */

import type { Tunables } from '../../base/config.ts';
import { invariant } from '../../base/invariants.ts';
import { log, type State } from '../../base/state.ts';
import { type Hlc, nextHlc } from '../../base/time.ts';
import { encode } from '../../base/wire/codec.ts';
import { markDirtyForRow, markObjectDirty, queuePersist, queueRemove } from './changed.ts';
import { type KindName, RECORD_KINDS, type RecordBodies } from './index.ts';
import { mergeRow } from './merge.ts';
import { MAX_ROW_NAME, type Row, rowKey } from './row.ts';
import { signRow } from './sign.ts';
import { entriesOf, latestEntry } from './table.ts';
import { previousOwnBodies } from './written.ts';

/**
 * Writes a row. Returns false if the store is read-only: a row that is not on disk must not leave this host
 * (rule R8). `body` must fit its kind, since it is parsed like that of any other host.
 */
export function writeRow<K extends KindName>(
  state: State,
  kind: K,
  id: string,
  group: string,
  body: RecordBodies[K],
): boolean {
  if (state.commands.readOnly !== null) return false;
  // Only operators' rows need a new stamp. Rows about the host itself are ordered by (epoch, sequence), so a
  // clock that is wrong for a moment must not raise stamps for them.
  if (RECORD_KINDS[kind].writer === 'operator') state.meta.hlc = nextHlc(state.meta.hlc, state.wall);
  writeAtCommandStamp(state, kind, id, group, body);
  return true;
}

/**
 * Writes a row with the present stamp. All rows of one command share it, which shows that they belong
 * together.
 */
export function writeAtCommandStamp<K extends KindName>(
  state: State,
  kind: K,
  id: string,
  group: string,
  body: RecordBodies[K],
): void {
  const encoded = encode(body);
  const misfit = lengthFault(state.config.tunables, group, encoded.length);
  if (misfit) return log(state, 'error', `own ${kind} row not written: ${misfit}`, { id, group });
  const { asOf } = state.out;
  if (asOf !== undefined && (latestEntry(state.table, kind, id, group)?.row.hlc ?? 0) > asOf) return;
  state.meta.seq += 1;
  const { epoch, seq } = state.meta;
  const hlc = asOf ?? state.meta.hlc;
  const unsigned = { kind, id, group, origin: state.self, hlc, epoch, seq, body: encoded };
  const row = signRow(state.crypto, state.identity.mesh, unsigned);
  const before = previousOwnBodies(state, kind, id, group);
  if (RECORD_KINDS[kind].writer === 'operator' && asOf === undefined)
    invariant(isLatest(state, row), 'a write is stamped later than what it read');
  const result = mergeRow(state.table, row);
  if (result.outcome === 'refused') throw new Error(`own ${kind} row refused: ${result.why}`);
  // A row from before this host lost its store is newer. The new row counts once the host has a new epoch
  // (rule R5).
  if (result.outcome === 'known') return;
  for (const dropped of result.dropped) queueRemove(state, dropped);
  if (result.outcome === 'held') {
    queuePersist(state, row);
    state.out.written.push({ row, before });
  }
  state.out.mustPersist = true;
  state.gossip.outbox.set(rowKey(row), row);
  markDirtyForRow(state, row);
  for (const dropped of result.dropped) markObjectDirty(state, dropped);
}

/**
 * Lets `write` finish an earlier command. Its rows get that command's stamp, and groups that have changed
 * since are not overwritten.
 */
export function withEarlierStamp<T>(state: State, stamp: Hlc | undefined, write: () => T): T {
  const { asOf } = state.out;
  state.out.asOf = stamp;
  try {
    return write();
  } finally {
    state.out.asOf = asOf;
  }
}

/**
 * Returns why other hosts would refuse a row with this body, and every message that contains it; null if it
 * fits.
 */
export const rowSizeFault = (tunables: Tunables, group: string, body: unknown): string | null =>
  lengthFault(tunables, group, encode(body).length);

function lengthFault({ maxBodyBytes }: Tunables, group: string, length: number): string | null {
  if (group.length > MAX_ROW_NAME)
    return `the name '${group.slice(0, 40)}…' is over ${MAX_ROW_NAME} characters`;
  return length > maxBodyBytes ? `${group} has ${length} bytes, at most ${maxBodyBytes} are allowed` : null;
}

/** True if this row's stamp is later than the stamps of all rows that other hosts wrote for the object. */
const isLatest = ({ table, self }: State, { kind, id, hlc }: Row): boolean =>
  entriesOf(table, kind as KindName, id).every((read) => read.row.origin === self || read.row.hlc < hlc);
