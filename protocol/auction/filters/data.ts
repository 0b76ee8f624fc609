import type { Filter } from './filter.ts';

/** Refuses hosts other than the one that has the data of the task. */
export const data: Filter = {
  name: 'data',
  refuse: (candidate, item) => candidate.dataElsewhere(item.slot),
};
