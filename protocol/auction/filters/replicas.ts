import { slotService } from '../../base/slot.ts';
import type { PlacementFilter } from './filter.ts';

/**
 * Refuses a host that has reached the service's `max_replicas_per_node`. Surplus replicas do not count
 * (rule C85).
 */
export const maxReplicasFilter: PlacementFilter = {
  name: 'replicas',
  countsTasks: (item) => item.maxReplicas !== 0,
  refuse: (candidate, item) => {
    if (item.maxReplicas === 0) return null;
    // The limit also counts containers that are being replaced on other hosts.
    const others = [...candidate.slots].filter(
      (slot) => slot !== item.slot && slotService(slot) === item.service && !candidate.isSurplus?.(slot),
    ).length;
    return others < item.maxReplicas
      ? null
      : `already runs ${others} of this service's tasks, and max_replicas_per_node is ${item.maxReplicas}`;
  },
};
