import type { PlacementFilter } from './filter.ts';

/**
 * Refuses a host whose disk is nearly full, since images and logs of new tasks would fill it up. Running
 * tasks stay.
 */
export const diskFilter: PlacementFilter = {
  name: 'disk',
  refuse: ({ disk: held }) => (held?.isFull ? `disk is ${Math.floor(held.usedMille / 10)} % full` : null),
};
