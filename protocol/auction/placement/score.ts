/**
 * Computes how well a host suits a task: 0 to 10^6, larger is better. It decides only between hosts of one
 * rank (`rank.ts`). Measured loads count in coarse steps, as the hosts' records have them.
 *
 * Greedy auctions converge if no score rises when a host takes more tasks (Choi, Brunet, How 2009). A tight
 * fit breaks that, which does no harm here: a bid is never raised, and nobody bids against a claim that has
 * started (rule C2).
 */

import { sameImagePenalty } from '../candidates/anti-affinity.ts';
import type { BinPacking, Candidate, TaskRequest } from '../filters/filter.ts';

/**
 * The term `tasks` fades as all hosts fill up. `excess` counts only the tasks above the emptiest host's, so
 * one more task always outweighs one step of load.
 */
const WEIGHT = { spread: 0.5, tasks: 0.14, excess: 0.06, memory: 0.15, cpu: 0.15 };
/** For tasks with reservations. */
const RESERVING_WEIGHT = { spread: 0.4, fit: 0.18, level: 0.24, measured: 0.12, tasks: 0.05 };
/** Hosts are filled to this multiple of the mean share, and almost completely once the mesh is crowded. */
const ABOVE_MEAN = 1.1;
const CROWDED = 0.6;
const FULLEST = 0.97;
const STEPS = 8;
/**
 * The load assumed for each new task that a host has beyond the emptiest host's. It keeps one lightly loaded
 * host from attracting a whole deploy.
 */
const NEW_TASK_LOAD = 1 / 16;
/**
 * Lowers the score of a host that must first stop the older container of this slot, since both need the same
 * port.
 */
const STOP_FIRST_FACTOR = 0.4;
/** Lowers the score of a host if the task's followers run elsewhere and would have to move. */
const MOVES_OTHERS_FACTOR = 0.2;

/** The terms of a score by name, before the factors that lower it. */
type Parts = Record<string, number>;

const partsOf = (candidate: Candidate, item: TaskRequest, emptiest: Candidate): Parts =>
  hasReservations(item) ? byReservations(candidate, item) : byLoad(candidate, item, emptiest);

/** Returns the terms in thousandths, for `why`. */
export const scoreBreakdown = (candidate: Candidate, item: TaskRequest, emptiest: Candidate): Parts =>
  Object.fromEntries(
    Object.entries(partsOf(candidate, item, emptiest)).map(([name, part]) => [name, Math.round(1000 * part)]),
  );

/** True if the slot's older container on this host has a port that the new one needs. */
export const oldTaskBlocksPort = (candidate: Candidate, { ports, slot }: TaskRequest): boolean =>
  ports.some((port) => candidate.ports.get(port)?.includes(slot));

/** `emptiest`: the host of the best rank with the fewest tasks. */
export function candidateScore(candidate: Candidate, item: TaskRequest, emptiest = candidate): number {
  const parts = partsOf(candidate, item, emptiest);
  let value = 0;
  for (const name in parts) value += parts[name]!;
  const movesOthers = item.near != null && item.near !== candidate.host;
  const fit =
    coarse(1 - candidate.diskPressure) *
    (oldTaskBlocksPort(candidate, item) ? STOP_FIRST_FACTOR : 1) *
    (movesOthers ? MOVES_OTHERS_FACTOR : 1);
  return Math.round(1_000_000 * value * fit);
}

export const hasReservations = ({ memoryBytes, nanoCpus }: TaskRequest): boolean =>
  memoryBytes + nanoCpus > 0;

function byLoad(candidate: Candidate, item: TaskRequest, emptiest: Candidate): Parts {
  const excess = Math.max(0, candidate.tasks - emptiest.tasks);
  const lead = Math.max(0, Math.min(excess, candidate.unmeasured - emptiest.unmeasured));
  const comingLoad = lead * NEW_TASK_LOAD;
  const related = sameImagePenalty(candidate, item);
  const memoryUsed = Math.max(
    candidate.memoryMille / 1000,
    share(candidate.usedMemoryBytes, candidate.memoryBytes),
  );
  const cpuUsed = Math.max(candidate.cpuMille / 1000, share(candidate.usedNanoCpus, candidate.nanoCpus));
  return {
    spread: WEIGHT.spread / (1 + related),
    tasks: WEIGHT.tasks / (1 + candidate.tasks) + WEIGHT.excess / (1 + excess),
    memory: WEIGHT.memory * coarse(1 - memoryUsed - comingLoad),
    cpu: WEIGHT.cpu * coarse(1 - cpuUsed - comingLoad),
  };
}

/**
 * Prefers the host with the least free capacity among the hosts that stay within the packing level. If no
 * host stays within it, the emptiest is best (rule C44).
 */
function byReservations(candidate: Candidate, item: TaskRequest): Parts {
  const { spread, fit, level: levelWeight, measured, tasks } = RESERVING_WEIGHT;
  const related = sameImagePenalty(candidate, item);
  const [after, level] = [Math.min(1, reservedShare(candidate, item)), item.packing?.level ?? 0];
  return {
    spread: spread / (1 + related),
    fit: item.packing && after <= level ? fit * tightness(candidate, item, item.packing) : 0,
    room: levelWeight * (1 - Math.max(after, level)),
    load: measured * coarse(1 - Math.max(candidate.memoryMille, candidate.cpuMille) / 1000),
    tasks: tasks / (1 + candidate.tasks),
  };
}

/** Returns 1 if the task fills the host, and a third if the capacity of a whole mean host stays free. */
function tightness(host: Candidate, item: TaskRequest, mean: BinPacking): number {
  const memory = share(
    Math.max(0, host.memoryBytes - host.usedMemoryBytes - item.memoryBytes),
    mean.memoryBytes,
  );
  const cpu = share(Math.max(0, host.nanoCpus - host.usedNanoCpus - item.nanoCpus), mean.nanoCpus);
  return 1 / (1 + memory + cpu);
}

export function binPackingOf(candidates: readonly Candidate[]): BinPacking {
  const hosts = candidates.filter(({ drained, paused, engineUp }) => engineUp && !drained && !paused);
  let [memoryBytes, usedMemoryBytes, nanoCpus, usedNanoCpus] = [0, 0, 0, 0];
  for (const host of hosts) {
    memoryBytes += host.memoryBytes;
    usedMemoryBytes += host.usedMemoryBytes;
    nanoCpus += host.nanoCpus;
    usedNanoCpus += host.usedNanoCpus;
  }
  const mean = Math.max(share(usedMemoryBytes, memoryBytes), share(usedNanoCpus, nanoCpus));
  return {
    level: mean > CROWDED ? FULLEST : ABOVE_MEAN * mean,
    memoryBytes: share(memoryBytes, hosts.length),
    nanoCpus: share(nanoCpus, hosts.length),
  };
}

/**
 * Returns the larger one of the reserved shares of memory and processors, with one more task if that is
 * given.
 */
export const reservedShare = (host: Candidate, more?: TaskRequest): number =>
  Math.max(
    share(host.usedMemoryBytes + (more?.memoryBytes ?? 0), host.memoryBytes),
    share(host.usedNanoCpus + (more?.nanoCpus ?? 0), host.nanoCpus),
  );

const share = (used: number, all: number): number => (all > 0 ? used / all : 0);

const coarse = (fraction: number): number => Math.round(Math.max(0, Math.min(1, fraction)) * STEPS) / STEPS;
