import type { PlacementFilter } from './filter.ts';

/** Refuses every host but the one that runs the leader of this task's group of co-located tasks. */
export const groupLeaderFilter: PlacementFilter = {
  name: 'together',
  refuse: (candidate, item) => candidate.leaderElsewhere(item.slot),
};
