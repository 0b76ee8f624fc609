import type { HostNeeds, PlacementFilter, StaticHostFacts } from './filter.ts';

/** Refuses a host with fewer cores than the task's CPU limit, since Docker would not create the container. */
export const coresFilter: PlacementFilter<StaticHostFacts, HostNeeds> = {
  name: 'cores',
  refuse: ({ nanoCpus }, { limitNanoCpus }) => {
    // A host that has not met its engine yet does not know its cores.
    if (nanoCpus === 0 || limitNanoCpus <= nanoCpus) return null;
    const count = nanoCpus / 1e9;
    return `has only ${count} CPU${count === 1 ? '' : 's'}, and Docker refuses a higher limit: lower \`cpus\` from ${limitNanoCpus / 1e9}`;
  },
};
