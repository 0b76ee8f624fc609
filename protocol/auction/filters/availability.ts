import type { Filter } from './filter.ts';

/** A paused host still updates the tasks that it has. */
export const availability: Filter = {
  name: 'availability',
  refuse: ({ drained, isShuttingDown, paused, slots }, { slot }) => {
    if (drained) return isShuttingDown ? 'shutting down' : 'drained';
    return paused && !slots.has(slot) ? 'paused' : null;
  },
};
