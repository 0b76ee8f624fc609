/**
 * Computes how well a host suits a task: 0 to 10^6, larger is better. The score never rises when the host takes more tasks,
 * since greedy auctions need that to converge (Choi, Brunet, How 2009). Measured loads count in coarse steps: a host knows
 * its own load a little earlier than the others, and all must still compute the same winner.
 */
import type { Candidate, Item } from './constraints/filter.ts';

const WEIGHT = { spread: 0.5, tasks: 0.2, memory: 0.15, cpu: 0.15 };
const STEPS = 8;
/** Lowers the score of a host that must first stop the older container of this slot, since both need the same port. */
const STOP_FIRST_FACTOR = 0.4;
/** Lowers the score of all hosts but the one on which the tasks run that would have to follow. */
const MOVES_OTHERS_FACTOR = 0.2;

export function scoreOf(candidate: Candidate, item: Item): number {
  const own = candidate.tasksOf.get(item.service) ?? 0;
  const memoryUsed = Math.max(
    candidate.memoryMille / 1000,
    share(candidate.usedMemoryBytes, candidate.memoryBytes),
  );
  const cpuUsed = Math.max(candidate.cpuMille / 1000, share(candidate.usedNanoCpus, candidate.nanoCpus));
  const value =
    WEIGHT.spread / (1 + own) +
    WEIGHT.tasks / (1 + candidate.tasks) +
    WEIGHT.memory * coarse(1 - memoryUsed) +
    WEIGHT.cpu * coarse(1 - cpuUsed);
  const stopFirst = item.ports.some((port) => candidate.ports.get(port)?.includes(item.slot));
  const movesOthers = item.near != null && item.near !== candidate.host;
  const fit =
    coarse(1 - candidate.diskPressure) *
    (stopFirst ? STOP_FIRST_FACTOR : 1) *
    (movesOthers ? MOVES_OTHERS_FACTOR : 1);
  return Math.round(1_000_000 * value * fit);
}

/** Returns the larger one of the reserved shares of memory and processors, with one more task if that is given. */
export const reservedShare = (host: Candidate, more?: Item): number =>
  Math.max(
    share(host.usedMemoryBytes + (more?.memoryBytes ?? 0), host.memoryBytes),
    share(host.usedNanoCpus + (more?.nanoCpus ?? 0), host.nanoCpus),
  );

const share = (used: number, all: number): number => (all > 0 ? used / all : 0);

const coarse = (fraction: number): number => Math.round(Math.max(0, Math.min(1, fraction)) * STEPS) / STEPS;
