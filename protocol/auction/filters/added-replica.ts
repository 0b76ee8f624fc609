import { formatBytes } from '../../base/text/bytes.ts';
import type { PlacementFilter } from './filter.ts';

/**
 * Refuses a host that cannot spare the memory for a replica that `autoscale` has added (rule U21). A new
 * version may still replace such a replica on its own host.
 */
export const autoscaleMemoryFilter: PlacementFilter = {
  name: 'added-replica',
  countsTasks: (item) => Boolean(item.isAddedReplica),
  refuse: (candidate, item) => {
    if (!item.isAddedReplica || candidate.slots.has(item.slot)) return null;
    const needed = candidate.needOf(item);
    return needed < candidate.headroomBytes ? null : `it cannot spare ${formatBytes(needed)} of memory`;
  },
};
