import type { PlacementFilter } from './filter.ts';

/** A paused host still updates the tasks that it has. */
export const availabilityFilter: PlacementFilter = {
  name: 'availability',
  refuse: ({ drained, isShuttingDown, paused, slots }, { slot }) => {
    if (drained) return isShuttingDown ? 'shutting down' : 'drained';
    return paused && !slots.has(slot) ? 'paused' : null;
  },
};
