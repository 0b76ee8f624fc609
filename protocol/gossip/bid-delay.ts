/**
 * Computes the bid delay, in which a bid waits for better bids, from the confirmations of own floods (rules
 * C6, C15).
 */

import type { HostId } from '../base/identity.ts';
import type { StoredAck } from '../base/message.ts';
import type { State } from '../base/state.ts';
import type { Millis } from '../base/time.ts';
import { hostState } from '../membership/verdict/view.ts';
import { type Row, rowKey } from '../rows/records/row.ts';

const SAMPLES = 64;
/**
 * With fewer samples the bid delay never exceeds its initial value: all samples may come from one slow
 * moment, such as joining.
 */
const SAMPLES_TRUSTED = 8;
const MAX_SAMPLE_AGE_MS = 30_000;
const MAX_REPEATED_DELAY_MS = 250;

/** Notes that a neighbour has stored own rows, as a sample of the time that a flood takes (rule C6). */
export function onFloodConfirmed(state: State, from: HostId, { seqs, unopposed }: StoredAck): void {
  let isProgress = false;
  for (const sent of state.gossip.floods) {
    const isConfirmed = !sent.heard.has(from) && seqs.some((seq) => sent.seqs.has(seq));
    // Neighbours work through floods in order, so a confirmation is progress for the later floods too.
    isProgress ||= isConfirmed;
    if (isProgress) sent.progressAt = state.now;
    if (!isConfirmed) continue;
    sent.heard.set(from, { unopposed: new Set(unopposed) });
    if (!sent.late?.has(from)) addSample(state, state.now - sent.at);
  }
}

/** Old samples only give way to new ones. Without any, a host on slow links would wait too briefly. */
function addSample({ gossip: { storeTimes }, now }: State, ms: Millis): void {
  storeTimes.push({ at: now, ms });
  if (storeTimes.length > SAMPLES) storeTimes.shift();
  while (storeTimes.length > SAMPLES_TRUSTED && now - storeTimes[0]!.at > MAX_SAMPLE_AGE_MS)
    storeTimes.shift();
}

const floodOf = ({ floods }: State['gossip'], row: Row): (typeof floods)[number] | undefined =>
  floods.findLast(({ seqs }) => seqs.has(row.seq));

export const isConfirmedBy = ({ gossip }: State, row: Row, host: HostId): boolean =>
  floodOf(gossip, row)?.heard.has(host) ?? false;

/** True if this own row has left in a flood, and the host has not confirmed it. */
export const isUnconfirmedBy = ({ gossip }: State, row: Row, host: HostId): boolean =>
  floodOf(gossip, row)?.heard.has(host) === false;

export function noteSentLate({ gossip }: State, row: Row, host: HostId): void {
  const sent = floodOf(gossip, row);
  if (sent) sent.late = new Set(sent.late).add(host);
}

/**
 * True while one of `hosts` is a neighbour and has not confirmed this own row. An earlier bid of that
 * neighbour may then still be in transit. The wait counts from the last confirmation (rule C15).
 */
export function awaitsConfirmationFrom({ gossip, now, config }: State, row: Row, hosts: HostId[]): boolean {
  const linked = hosts.filter((host) => gossip.peers.has(host));
  if (gossip.outbox.get(rowKey(row)) === row) return linked.length > 0;
  const sent = floodOf(gossip, row);
  if (!sent || now >= (sent.progressAt ?? sent.at) + config.tunables.slowHostMs) return false;
  return linked.some((host) => !sent.heard.has(host));
}

/**
 * Returns when the delay of this own bid may end; infinite while a confirmation is missing. If all `hosts`
 * have confirmed that they know no other claim, nothing is left to wait for. Otherwise the delay lasts as
 * long again as the confirmations took, plus one batch (rule C6).
 */
export function earliestBidDelayEnd(state: State, row: Row, hosts: HostId[]): Millis {
  const { self, gossip, now, config } = state;
  const sent = floodOf(gossip, row);
  if (!sent) return Number.POSITIVE_INFINITY;
  const missing = hosts.filter((host) => host !== self && !sent.heard.has(host));
  // Only neighbours confirm. A rival without a link is reached through any of them, so they all stand for it.
  const isAwaited = (host: HostId): boolean =>
    !sent.heard.has(host) && (missing.includes(host) || hostState(state, host) !== 'failed');
  if (missing.length > 0 && gossip.peers.keys().some(isAwaited)) return Number.POSITIVE_INFINITY;
  const { bidDelayFloorMs, batchMs } = config.tunables;
  const isUnopposed = hosts.every((host) => host === self || sent.heard.get(host)?.unopposed.has(row.seq));
  return Math.max(sent.at + bidDelayFloorMs, isUnopposed ? now : now + (now - sent.at) + batchMs);
}

/** The delay after a late timer. The next timer queues up behind the unread messages, so it can be short. */
export const repeatedBidDelayMs = (delayMs: Millis): Millis => Math.min(delayMs, MAX_REPEATED_DELAY_MS);

/** How long other hosts leave a slot to its expected winner, so that its bid can arrive. */
export const winnerBidWaitMs = (state: State): Millis =>
  2 * (state.config.tunables.batchMs + bidDelayMs(state));

/**
 * Returns the delay between a bid and the start: twice the usual time until neighbours have stored a flood,
 * within limits (rule C6). The median counts, since a few slow samples would delay a host's bids for hours.
 * Slower rivals are waited for one by one (`awaitsConfirmationFrom`).
 */
export function bidDelayMs(state: State): number {
  const { bidDelayFloorMs, bidDelayCeilingMs, bidDelayFirstMs } = state.config.tunables;
  const samples = state.gossip.storeTimes.map(({ ms }) => ms).sort((a, b) => a - b);
  const usualMs = samples[Math.floor((samples.length - 1) / 2)];
  if (usualMs === undefined || samples.length < 3) return bidDelayFirstMs;
  const mostMs = samples.length < SAMPLES_TRUSTED ? bidDelayFirstMs : bidDelayCeilingMs;
  return Math.min(mostMs, Math.max(bidDelayFloorMs, Math.ceil(2 * usualMs)));
}
