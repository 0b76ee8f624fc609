import type { PlacementFilter } from './filter.ts';

/** Refuses hosts other than the one that has the data of the task. */
export const dataHomeFilter: PlacementFilter = {
  name: 'data',
  refuse: (candidate, item) => candidate.dataElsewhere(item.slot),
};
