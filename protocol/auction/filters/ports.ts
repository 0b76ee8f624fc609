import type { PlacementFilter } from './filter.ts';

/**
 * Refuses a host if another slot uses a port that the task needs. An older container of the same slot is no
 * obstacle, since it is stopped first.
 */
export const portsFilter: PlacementFilter = {
  name: 'ports',
  countsTasks: (item) => item.ports.length > 0,
  refuse: (candidate, item) => {
    for (const port of item.ports) {
      const holder = candidate.ports.get(port)?.find((slot) => slot !== item.slot);
      if (holder === undefined) continue;
      const [protocol, number] = port.split('/');
      return `port ${number}/${protocol} is taken by ${candidate.taskName(holder)}`;
    }
    return null;
  },
};
