import { cores } from './cores.ts';
import { expression } from './expression.ts';
import type { Filter } from './filter.ts';
import { ports } from './ports.ts';
import { room } from './room.ts';

/** Refuses every host but the one that runs the leader of this task's group of co-located tasks. */
export const leader: Filter = {
  name: 'together',
  refuse: (candidate, item) => candidate.leaderElsewhere(item.slot),
};

/** Refuses a host that cannot also take the tasks which would follow this one. */
export const followers: Filter = {
  name: 'followers',
  refuse: (candidate, item) => {
    const coming = (item.followers ?? []).filter(({ slot }) => !candidate.slots.has(slot));
    for (const one of coming) {
      const reason =
        expression.refuse(candidate, one) ?? cores.refuse(candidate, one) ?? ports.refuse(candidate, one);
      if (reason !== null) return `${candidate.taskName(one.slot)} has to run there too: ${reason}`;
    }
    if (coming.length === 0) return null;
    const sum = (part: 'memoryBytes' | 'nanoCpus'): number =>
      coming.reduce((total, one) => total + one[part], item[part]);
    return room.refuse(candidate, {
      ...item,
      memoryBytes: sum('memoryBytes'),
      nanoCpus: sum('nanoCpus'),
    });
  },
};
