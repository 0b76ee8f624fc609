import type { Filter } from './filter.ts';

/**
 * Refuses a host whose disk is nearly full, since images and logs of new tasks would fill it up. Running
 * tasks stay.
 */
export const disk: Filter = {
  name: 'disk',
  refuse: ({ disk: held }) => (held?.isFull ? `disk is ${Math.floor(held.usedMille / 10)} % full` : null),
};
