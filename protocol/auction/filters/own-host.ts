import type { PlacementFilter } from './filter.ts';

/** Refuses other hosts for a slot of a global service, since each such slot belongs to one host. */
export const globalSlotFilter: PlacementFilter = {
  name: 'host',
  refuse: (candidate, item) =>
    item.host === null || item.host === candidate.host ? null : 'this task belongs to another host',
};
