/** What the auction knows or assumes about the measured load of a host (rule C66). */

import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { availableMemory, conditionOf, spareMemoryTarget } from '../../membership/verdict/condition.ts';
import { IDLE_LOAD } from '../../membership/verdict/steady-load.ts';
import { hostBody, liveHosts } from '../../membership/verdict/view.ts';
import type { Service } from '../../model/services/read.ts';
import type { Bid } from '../../rows/records/claim.ts';
import type { Candidate, TaskRequest } from '../filters/filter.ts';

const MAX_AGE_MS = 60_000;
const UNKNOWN_MILLE = 500;

function heardLoadOf(state: State, host: HostId): Candidate['heard'] {
  const { membership } = state;
  if (host === state.self) {
    // A host ranks itself by the load that it last sent. Otherwise other hosts would expect a different
    // winner (rule C14).
    const sent = liveHosts(state).length > 1 ? membership.sentLoad : null;
    return { load: sent ?? membership.load, ageMs: 0 };
  }
  const heard = membership.peers.get(host)?.load;
  if (!heard || state.now - heard.at > MAX_AGE_MS) return undefined;
  return { load: heard.load, ageMs: Math.max(0, Math.round(state.now - heard.at)) };
}

type Usage = Pick<
  Candidate,
  'heard' | 'strain' | 'cpuMille' | 'memoryMille' | 'headroomBytes' | 'idleNanoCpus'
>;

export function estimatedHostUsage(state: State, host: HostId): Usage {
  const heard = heardLoadOf(state, host);
  const { strain } = conditionOf(state, host);
  const cpuMille = heard?.load.cpuMille ?? UNKNOWN_MILLE;
  // If heartbeats give no memory figure, go by the strain in the host's record.
  const isFullByRecord = strain.includes('memory') && !heard?.load.memoryMille;
  const memoryMille = isFullByRecord ? 1000 : (heard?.load.memoryMille ?? UNKNOWN_MILLE);
  const { memoryBytes = 0, nanoCpus = 0, load: recorded = IDLE_LOAD } = hostBody(state, host) ?? {};
  const headroomBytes = availableMemory(memoryBytes, memoryMille) - spareMemoryTarget(memoryBytes);
  // The recorded load changes only slowly. Using it too keeps a busy host from looking free in a quiet
  // moment.
  const busyMille = Math.max(heard?.load.cpuMille ?? 0, recorded.cpuMille);
  const idleNanoCpus = (nanoCpus * (1000 - busyMille)) / 1000;
  return { heard, strain, cpuMille, memoryMille, headroomBytes, idleNanoCpus };
}

/**
 * Returns the idle CPU that a host needs for a replica added by autoscaling. A replica count set by hand
 * needs none (rule U21).
 */
export const idleCpuNeeded = ({ autoscale, slots }: Service): number =>
  autoscale && slots.length > autoscale.min ? autoscale.cpus * 1e9 : 0;

/** A task that replaces one on the same host gets the CPU of that one. */
export const hasIdleCpuFor = (host: Candidate, { slot, idleNanoCpus }: TaskRequest): boolean =>
  !idleNanoCpus || host.slots.has(slot) || idleNanoCpus <= host.idleNanoCpus;

/** Sets the loads that count for the score: those of the records, which are the same on every host. */
export function setScoredLoads(state: State, hosts: readonly Candidate[]): void {
  for (const one of hosts) {
    const { cpuMille, memoryMille } = hostBody(state, one.host)?.load ?? IDLE_LOAD;
    one.cpuMille = cpuMille;
    one.memoryMille = memoryMille;
  }
}

/** Describes a host for `shoal why`. */
export const describeBid = ({ host, heard, disk, strain }: Candidate, score: number): Omit<Bid, 'term'> => ({
  host,
  score,
  memory: heard && [heard.load.memoryMille, heard.ageMs],
  diskMille: disk?.usedMille,
  strain: strain.length > 0 ? strain : undefined,
});
