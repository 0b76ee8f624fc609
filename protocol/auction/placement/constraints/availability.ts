import type { Filter } from './filter.ts';

/** A paused host still updates the tasks that it has. */
export const availability: Filter = {
  name: 'availability',
  refuse: ({ drained, paused, slots }, { slot }) => {
    if (drained) return 'drained';
    return paused && !slots.has(slot) ? 'paused' : null;
  },
};
