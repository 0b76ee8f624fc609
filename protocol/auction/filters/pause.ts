import type { PlacementFilter } from './filter.ts';

/**
 * Refuses a host on which the task has just failed, until its pause is over. Other hosts may take the task at
 * once.
 */
export const backOffFilter: PlacementFilter = {
  name: 'pause',
  refuse: (candidate, item) => candidate.pauses.get(item.slot) ?? null,
};
