/**
 * Answers commands once their rows are on this host's disk. Waits briefly for neighbours to confirm them, so
 * that the answer says on how many hosts the change is saved.
 */
import type { WriteAcks } from '../../base/effect.ts';
import type { HostId } from '../../base/identity.ts';
import type { RequestId } from '../../base/input.ts';
import { emit, type State, startTimer, stopTimer } from '../../base/state.ts';
import { isRevoked } from '../../membership/verdict/revoked.ts';

const TIMER = 'ack ';

export function replyWhenStored(state: State, request: RequestId, data: unknown, seqBefore: number): void {
  // The command changed nothing. Still write to the disk first: the present state may rest on rows that are
  // not saved yet.
  const isUnchanged = state.meta.seq === seqBefore;
  if (isUnchanged) state.out.mustPersist = true;
  // A command may write a row twice. Only the last one is sent, so nobody would confirm the first.
  const seqs = [...state.gossip.outbox.values()]
    .filter(({ origin, seq }) => origin === state.self && seq > seqBefore)
    .map(({ seq }) => seq);
  const neighbours = isUnchanged ? [] : heardNeighbours(state);
  const waiting = new Map(neighbours.map((host) => [host, new Set(seqs)]));
  const pending = { request, data, waiting, of: neighbours.length };
  if (neighbours.length === 0) {
    const kept: WriteAcks = { others: 0, of: 0, ...(isUnchanged && { unchanged: true }) };
    emit(state, { kind: 'reply', request, result: { ok: true, data, kept } });
    return;
  }
  state.commands.pending.set(request, pending);
  startTimer(state, TIMER + request, state.config.tunables.ackWaitMs);
}

/**
 * Neighbours to wait for: only neighbours heard lately, since dead hosts would delay the answer. A host that
 * the command has removed saves nothing.
 */
function heardNeighbours(state: State): HostId[] {
  const { confirmHeardMs } = state.config.tunables;
  return [...state.gossip.peers.keys()].filter((host) => {
    const heardAt = state.membership.peers.get(host)?.heardAt ?? null;
    return heardAt !== null && state.now - heardAt <= confirmHeardMs && !isRevoked(state, host);
  });
}

export function onRowsConfirmed(state: State, from: HostId, seqs: number[]): void {
  for (const pending of [...state.commands.pending.values()]) {
    const missing = pending.waiting.get(from);
    if (!missing) continue;
    for (const seq of seqs) missing.delete(seq);
    if (missing.size === 0) pending.waiting.delete(from);
    if (pending.waiting.size === 0) answer(state, pending.request);
  }
}

/** Returns true if the timer belongs to an acknowledgement. */
export function onAckTimer(state: State, timer: string): boolean {
  if (!timer.startsWith(TIMER)) return false;
  answer(state, Number(timer.slice(TIMER.length)));
  return true;
}

function answer(state: State, request: RequestId): void {
  const pending = state.commands.pending.get(request);
  if (!pending) return;
  state.commands.pending.delete(request);
  stopTimer(state, TIMER + request);
  const kept = { others: pending.of - pending.waiting.size, of: pending.of };
  emit(state, { kind: 'reply', request, result: { ok: true, data: pending.data, kept } });
}
