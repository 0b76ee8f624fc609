/** Floods new rows: the first change after a pause leaves at once, later ones in batches (rule R10). */

import type { HostId } from '../identity.ts';
import { isHeard } from '../membership/verdict.ts';
import { hostState, viewOf } from '../membership/view.ts';
import { RUN } from '../records/claim.ts';
import { isOnDisk } from '../records/index.ts';
import { type Row, rowKey } from '../records/row.ts';
import { ownerBody } from '../records/table.ts';
import { emit, type State, startTimer } from '../state.ts';
import type { Millis } from '../time.ts';

const FLOOD_TIMER = 'flood';
/** Floods remembered for measuring. One leaves per batch, so these cover the longest hold and some more. */
const FLOODS_REMEMBERED = 64;
const SAMPLES = 64;
/**
 * With fewer samples the hold never exceeds its first value: all of them may come from one
 * slow moment, such as joining.
 */
const SAMPLES_TRUSTED = 8;

/** Floods the waiting rows, or starts the timer of the batch. Called at the end of each step. */
export function spread(state: State): void {
  if (state.gossip.outbox.size === 0) return;
  const sinceLastMs = state.now - state.gossip.lastFloodAt;
  const { batchMs } = state.config.tunables;
  if (sinceLastMs >= batchMs) flood(state);
  else if (!state.timers.has(FLOOD_TIMER)) startTimer(state, FLOOD_TIMER, batchMs - sinceLastMs);
}

/**
 * How long a row may have to wait for its flood if it is written now. A bid's hold must outlast this
 * wait of its rivals (rule C6).
 */
export const floodWaitMs = (state: State): Millis => {
  const { batchMs } = state.config.tunables;
  return state.now - state.gossip.lastFloodAt >= batchMs ? 0 : batchMs;
};

export const isFloodTimer = (timer: string): boolean => timer === FLOOD_TIMER;

/** Sends all rows in the outbox, in messages of limited size. */
export function flood(state: State): void {
  const rows = [...state.gossip.outbox.values()].filter((row) => state.table.rows.get(rowKey(row)) === row);
  state.gossip.outbox.clear();
  state.gossip.lastFloodAt = state.now;
  if (state.gossip.peers.size === 0) return;
  const others = rows.every((row) => isOfStartedTask(state, row)) ? allIfNear(state) : null;
  for (const part of inParts(rows, state.config.tunables.batchBytes)) {
    const message = { type: 'rows', how: 'flood', rows: part } as const;
    if (others) for (const to of others) emit(state, { kind: 'send', to, message });
    else emit(state, { kind: 'broadcast', message });
    const seqs = new Set(part.filter((row) => row.origin === state.self).map((row) => row.seq));
    if (seqs.size > 0) state.gossip.floods.push({ seqs, at: state.now, heard: new Set() });
  }
  state.gossip.floods.splice(0, state.gossip.floods.length - FLOODS_REMEMBERED);
}

const isOfStartedTask = ({ table }: State, { kind, id, group, origin }: Row): boolean =>
  kind === 'claim' && (ownerBody(table, kind, id, group, origin)?.run ?? RUN.released) >= RUN.started;

/** Returns all other hosts if each is linked and heard, so that none needs to pass rows on (rule R10). Else null. */
function allIfNear(state: State): HostId[] | null {
  const { self, gossip, membership, config } = state;
  const { live, notAlive } = viewOf(state);
  const isNear = (host: HostId): boolean =>
    gossip.peers.has(host) && isHeard(state, membership.peers.get(host), config.tunables.confirmHeardMs);
  if (!live.every((host) => host === self || isNear(host))) return null;
  return notAlive.every((host) => hostState(state, host) === 'left')
    ? live.filter((host) => host !== self)
    : null;
}

/** The approximate size of a row on the wire. */
export const rowBytes = (row: Row): number => row.body.length + row.id.length + row.group.length + 160;

export function inParts(rows: Row[], maxBytes: number): Row[][] {
  const parts: Row[][] = [];
  let size = Number.POSITIVE_INFINITY;
  for (const row of rows) {
    const bytes = rowBytes(row);
    if (size + bytes > maxBytes) {
      parts.push([]);
      size = 0;
    }
    parts.at(-1)?.push(row);
    size += bytes;
  }
  return parts;
}

/**
 * Confirms flooded rows to their origins, if these are connected and wait for it. The rows are on this host's
 * disk before the message leaves.
 */
export function confirmStored(state: State, rows: Row[]): void {
  if (state.commands.readOnly !== null) return;
  const byOrigin = new Map<HostId, number[]>();
  for (const row of rows) {
    if (
      row.origin === state.self ||
      !state.gossip.peers.has(row.origin) ||
      !isConfirmationAwaited(state, row)
    )
      continue;
    // Skip rows of an earlier epoch, which operators' rows may have: sequence numbers start again with each epoch.
    if (row.epoch !== epochOf(state, row.origin)) continue;
    if (state.table.rows.get(rowKey(row))?.seq === row.seq) {
      byOrigin.set(row.origin, [...(byOrigin.get(row.origin) ?? []), row.seq]);
    }
  }
  if (byOrigin.size > 0) state.out.mustPersist = true;
  for (const [to, seqs] of byOrigin) {
    emit(state, { kind: 'send', to, message: { type: 'stored', epoch: epochOf(state, to), seqs } });
  }
}

const epochOf = ({ table }: State, host: HostId): number => table.epochs.get(host) ?? 1;

/**
 * True if the origin waits for this row to be stored: commands do (rule R9), and bids measure the hold by it (rule C6).
 * How tasks fare is only news, and accusations are never on disk.
 */
const isConfirmationAwaited = (state: State, { kind, id, group, origin }: Row): boolean =>
  isOnDisk(kind) &&
  (kind !== 'claim' || ownerBody(state.table, kind, id, group, origin)?.run === RUN.bidding);

/** Notes that a neighbour has stored own rows, as a sample of the time that a flood takes (rule C6). */
export function noteStored(state: State, from: HostId, seqs: number[]): void {
  for (const sent of state.gossip.floods) {
    if (sent.heard.has(from) || !seqs.some((seq) => sent.seqs.has(seq))) continue;
    sent.heard.add(from);
    state.gossip.storedMs.push(state.now - sent.at);
    if (state.gossip.storedMs.length > SAMPLES) state.gossip.storedMs.shift();
  }
}

const floodOf = ({ floods }: State['gossip'], row: Row): (typeof floods)[number] | undefined =>
  floods.findLast(({ seqs }) => seqs.has(row.seq));

/**
 * True while one of these neighbours has not confirmed this own row. A bid that it wrote before may then still be on
 * its way (rule C15). Ends after the longest hold.
 */
export function isUnconfirmedBy({ gossip, now, config }: State, row: Row, hosts: HostId[]): boolean {
  const linked = hosts.filter((host) => gossip.peers.has(host));
  if (gossip.outbox.get(rowKey(row)) === row) return linked.length > 0;
  const sent = floodOf(gossip, row);
  if (!sent || now >= sent.at + config.tunables.holdCeilingMs) return false;
  return linked.some((host) => !sent.heard.has(host));
}

/**
 * Returns when the hold of this own bid may end: one batch after twice the time that these hosts took to confirm it. A better bid of
 * theirs has arrived by then (rule C6). Infinite while one of them has not confirmed it.
 */
export function answeredBy({ self, gossip, now, config }: State, row: Row, hosts: HostId[]): Millis {
  const sent = floodOf(gossip, row);
  if (!sent || hosts.some((host) => host !== self && !sent.heard.has(host))) return Number.POSITIVE_INFINITY;
  const { holdFloorMs, batchMs } = config.tunables;
  return sent.at + Math.max(holdFloorMs, 2 * (now - sent.at) + batchMs);
}

/** How long other hosts leave a slot to its expected winner, so that its bid can arrive. */
export const standbyMs = (state: State): Millis => 2 * (state.config.tunables.batchMs + holdMs(state));

/**
 * Returns the hold between a bid and the start: twice the usual time until neighbours have stored a flood, within
 * limits (rule C6). The median counts, since a few slow samples would delay a host's bids for hours. Slower rivals are
 * waited for one by one (`isUnconfirmedBy`).
 */
export function holdMs(state: State): number {
  const { holdFloorMs, holdCeilingMs, holdFirstMs } = state.config.tunables;
  const samples = [...state.gossip.storedMs].sort((a, b) => a - b);
  const usualMs = samples[Math.floor((samples.length - 1) / 2)];
  if (usualMs === undefined || samples.length < 3) return holdFirstMs;
  const mostMs = samples.length < SAMPLES_TRUSTED ? holdFirstMs : holdCeilingMs;
  return Math.min(mostMs, Math.max(holdFloorMs, Math.ceil(2 * usualMs)));
}
