import { isRemovedHost } from '../../protocol/rows/records/merge.ts';
import { REMOVED_GROUP } from '../../protocol/rows/records/service.ts';
import { isTombstoneCollected } from '../../protocol/rows/records/watermark.ts';
import { type Check, remembering } from './check.ts';
import { isDoubled } from './truth.ts';

const recall = remembering(() => new Set<string>());

/**
 * The host that collects tombstones ends no service that still exists on any disk, including the disks of
 * absent hosts.
 */
export const onlyRemovedCollected: Check = {
  name: 'only removed services are collected',
  when: 'anytime',
  source: 'rules P2, W2',
  look: () => [],
  wrote: (mesh, memory, { host, state, rows, gone }) => {
    const removed = recall(memory);
    for (const { kind, id, group } of rows)
      if (kind === 'service' && group === REMOVED_GROUP) removed.add(id);
    // A service may be removed and collected in one turn. The other hosts know of the service, so its end
    // needs no tombstone.
    for (const [kind, id = '', group] of gone.map((key) => key.split('/')))
      if (kind === 'service' && group === REMOVED_GROUP) removed.add(id);
    if (!rows.some(({ kind, origin }) => kind === 'watermark' && origin === host.id)) return [];
    // If two hosts share a key, either may have confirmed for both, so rows that only the other holds are
    // lost. Rows that only a removed host holds are lost too.
    const stored = mesh.hosts
      .filter(({ isGone, id }) => !isGone && !isDoubled(mesh, id) && !isRemovedHost(state.table, id))
      .flatMap(({ disk }) => [...disk.rows.values()].filter(({ kind }) => kind === 'service'));
    return [...new Set(stored.map(({ id }) => id))]
      .filter((id) => !removed.has(id) && isTombstoneCollected(state.table, id))
      .map((id) => `${host.name} ends ${id}, which nobody removed`);
  },
};
