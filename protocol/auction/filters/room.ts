import type { Candidate, PlacementFilter, TaskRequest } from './filter.ts';

const MIB = 1024 * 1024;

/**
 * Refuses a host without free capacity for the reservations of the task. Measured load only lowers the score.
 */
export const capacityFilter: PlacementFilter = {
  name: 'room',
  countsTasks: (item) => item.memoryBytes > 0 || item.nanoCpus > 0,
  refuse: (candidate, item) => {
    const former =
      item.endsFormer || mayMakeRoom(candidate, item) || candidate.handsOver?.(item.slot)
        ? candidate.roomOf.get(item.slot)
        : undefined;
    const freeBytes = candidate.memoryBytes - candidate.usedMemoryBytes + (former?.memoryBytes ?? 0);
    if (item.memoryBytes > 0 && item.memoryBytes > freeBytes) {
      const free = Math.max(0, Math.floor(freeBytes / MIB));
      return `only ${free} MiB of memory are free for new tasks, ${Math.ceil(item.memoryBytes / MIB)} are needed`;
    }
    const freeCpus = candidate.nanoCpus - candidate.usedNanoCpus + (former?.nanoCpus ?? 0);
    if (item.nanoCpus > 0 && item.nanoCpus > freeCpus) {
      const free = Math.max(0, freeCpus / 1e9).toFixed(2);
      return `only ${free} CPUs are free for new tasks, ${(item.nanoCpus / 1e9).toFixed(2)} are needed`;
    }
    return null;
  },
};

const mayMakeRoom = (candidate: Candidate, { slot, makesRoom }: TaskRequest): boolean =>
  makesRoom === true && candidate.slots.has(slot) && candidate.hasFormer?.(slot) === true;

/**
 * True if the task fits on this host only once its older version has stopped there. Any other host is better
 * then (rule C58).
 */
export const fitsOnlyAfterStop = (candidate: Candidate, item: TaskRequest): boolean =>
  mayMakeRoom(candidate, item) && capacityFilter.refuse(candidate, { ...item, makesRoom: false }) !== null;
