/** Queues a row that was added or removed for the store, and marks what must be computed again. */
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { isKindOnDisk } from './index.ts';
import { isFilePieceGroup, isHeaderOrKeysGroup } from './object.ts';
import { type Row, rowKey } from './row.ts';

export function queuePersist(state: State, row: Row): void {
  const key = rowKey(row);
  state.out.remove.delete(key);
  if (isKindOnDisk(row.kind)) state.out.put.set(key, row);
  // Other hosts' rows can wait. An own row that came back from another host may be sent again in this very
  // step, so it must be on disk (rule R8).
  if (row.origin === state.self) state.out.mustPersist = true;
}

export function queueRemove(state: State, row: Row): void {
  const key = rowKey(row);
  if (state.table.rows.has(key)) return;
  state.out.put.delete(key);
  state.out.remove.add(key);
}

/** Marks what must be computed again because of this row. */
export function markDirtyForRow(state: State, row: Row): void {
  switch (row.kind) {
    case 'service':
      state.dirty.services.add(row.id);
      markObjectDirty(state, row);
      // A task may wait for the last piece of its file.
      if (isFilePieceGroup(row.group)) state.dirty.works = true;
      break;
    case 'rollout':
      state.dirty.services.add(row.id);
      break;
    case 'claim':
      state.dirty.slots.add(row.id);
      break;
    case 'host':
    case 'node':
      if (row.kind === 'host') useRecordedAddress(state, row.id);
      // Labels, availability, capacity or engine may have changed, and with them the best host of any slot.
      state.dirty.all = true;
      state.dirty.view = true;
      break;
    case 'volume':
    case 'copy':
      markAllServicesDirty(state);
      break;
    case 'lease':
      // The addresses of tasks may have changed.
      state.dirty.all = true;
      state.membership.changed.add(row.id);
      state.membership.isViewOld = true;
      break;
    case 'member':
    case 'alert':
    case 'probe':
      state.dirty.view = true;
      break;
  }
}

/** Queues the row of an object. Its type later decides what must be computed again (`objects/wake.ts`). */
export function markObjectDirty(state: State, row: Row): void {
  if (row.kind === 'service' && isHeaderOrKeysGroup(row.group)) state.dirty.objects.push(row);
}

/** Marks all services for evaluation, idle ones too, since their tasks may run on other hosts now. */
export function markAllServicesDirty(state: State): void {
  state.dirty.all = true;
  state.atRest.clear();
}

/**
 * Takes the host's address from its new record. The address at which it was last heard may belong to
 * another host with the same key.
 */
function useRecordedAddress({ membership }: State, host: HostId): void {
  const peer = membership.peers.get(host);
  if (peer) peer.heardFrom = null;
}
