/**
 * The last step of a host that is no longer a member: it hands its operators' rows to its peers and leaves.
 */

import { emit, log, type State } from '../base/state.ts';
import { ownStartNonce } from '../membership/verdict/duplicate-key.ts';
import { isKindName, RECORD_KINDS } from '../rows/records/index.ts';
import { isRemovedHost } from '../rows/records/merge.ts';
import { bodyByOrigin, entriesOfOrigin } from '../rows/records/table.ts';
import { writeRow } from '../rows/records/write.ts';
import { chunkRows, floodOutbox } from './spread.ts';

/**
 * Leaves the mesh if another live host keeps this host's key (rule V6). The containers run on until an
 * operator decides, since nobody knows to which of the two they belong.
 */
export function leaveIfKeyTaken(state: State): void {
  const { twin } = state.membership;
  if (!twin.stayer || twin.isOut) return;
  twin.isOut = true;
  writeLastRecord(state, twin.stayer);
  quit(state, {
    why:
      `another live host, at ${twin.stayer.at}, has the same key as this one (was a disk or a machine's image copied?): ` +
      'this agent has left the mesh without touching any container; run `shoal join INVITE` to make this a separate host',
    keepsContainers: true,
  });
}

/**
 * Leaves the mesh if operators removed this host while it was away (rule T2). The agent stops the containers
 * first: their tasks run elsewhere by now.
 */
export function leaveWhenRemoved(state: State): void {
  const { membership, table, self } = state;
  if (membership.isDismissed || !isRemovedHost(table, self)) return;
  membership.isDismissed = true;
  quit(state, {
    why:
      'this host was removed from the mesh (`shoal host rm`): its containers are stopped; ' +
      'run `shoal join INVITE` to make it a member again',
    keepsContainers: false,
  });
}

function quit(state: State, farewell: { why: string; keepsContainers: boolean }): void {
  handOver(state);
  log(state, 'error', farewell.why);
  emit(state, { kind: 'quit', ...farewell });
}

/**
 * Writes a last host record, with a higher epoch than the other host's. Otherwise peers would not pass it on,
 * and the operators of the other host would never learn of this one.
 */
function writeLastRecord(state: State, { epoch }: { epoch: number }): void {
  const body = bodyByOrigin(state.table, 'host', state.self, 'self');
  state.meta = { ...state.meta, epoch: Math.max(epoch, state.meta.epoch) + 1, seq: 0 };
  if (body)
    writeRow(state, 'host', state.self, 'self', {
      ...body,
      nonce: ownStartNonce(state),
      twin: state.membership.twin.heard,
      starts: state.membership.twin.starts,
    });
  floodOutbox(state);
}

/**
 * Sends operators' rows to all connected peers. Acknowledged rows may be on no other disk yet, and floods
 * only reach ring neighbours, of which there may be none now.
 */
function handOver(state: State): void {
  const rows = entriesOfOrigin(state.table, state.self)
    .map(({ row }) => row)
    .filter(({ kind }) => kind === 'host' || (isKindName(kind) && RECORD_KINDS[kind].writer === 'operator'));
  for (const part of chunkRows(rows, state.config.tunables.batchBytes))
    for (const to of state.gossip.peers.keys())
      emit(state, { kind: 'send', to, message: { type: 'rows', how: 'repair', rows: part } });
}
