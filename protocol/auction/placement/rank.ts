/**
 * The ranking of the hosts that can take a task (rule C64). To add a criterion, list it in `RANK_CRITERIA`.
 */

import { prefixHasher } from '../../base/random.ts';
import { quorumPeerTasksOn } from '../candidates/anti-affinity.ts';
import { hasIdleCpuFor } from '../candidates/loads.ts';
import { hasMemoryFor } from '../candidates/memory.ts';
import { otherReplicasOn, zoneCounters } from '../candidates/spread.ts';
import type { Candidate, TaskRequest } from '../filters/filter.ts';
import { candidateScore, oldTaskBlocksPort } from './score.ts';

interface Criterion {
  /** stored in claims and shown by the API, so it never changes */
  name: string;
  /** for `why`: what the better host had */
  advantage: string;
  /**
   * Returns what to count on each host, in order. Less is better. `hosts` includes those that refuse the
   * task.
   */
  measures(item: TaskRequest, hosts: readonly Candidate[]): ((host: Candidate) => number)[];
}

const container: Criterion = {
  name: 'container',
  advantage: 'the stopped container of the task',
  measures: ({ keptOn }) => (keptOn ? [({ host }) => Number(host !== keptOn)] : []),
};

const memory: Criterion = {
  name: 'memory',
  advantage: 'enough available memory for the task',
  measures: (item) => [(host) => Number(!hasMemoryFor(host, item))],
};

const cpu: Criterion = {
  name: 'cpu',
  advantage: 'enough idle CPU for an added replica',
  measures: (item) => (item.idleNanoCpus ? [(host) => Number(!hasIdleCpuFor(host, item))] : []),
};

const zones: Criterion = { name: 'zones', advantage: 'fewer replicas in its zone', measures: zoneCounters };

const replicas: Criterion = {
  name: 'replicas',
  advantage: 'fewer replicas of this service',
  measures: (item) => [(host) => otherReplicasOn(host, item)],
};

/** A free port is no reason to leave the task's followers or project paths. */
const ports: Criterion = {
  name: 'ports',
  advantage: 'free host ports, so that the old task could keep running',
  measures: (item) =>
    item.ports.length === 0
      ? []
      : [(host) => Number(oldTaskBlocksPort(host, item) && ![item.near, item.pathsOn].includes(host.host))],
};

const alike: Criterion = {
  name: 'alike',
  advantage: 'fewer tasks with the same image and command',
  measures: (item) => [(host) => quorumPeerTasksOn(host, item)],
};

const well: Criterion = {
  name: 'well',
  advantage: 'no strain',
  measures: () => [(host) => Number(host.strain.length > 0)],
};

const paths: Criterion = {
  name: 'paths',
  advantage: 'the project paths that the task mounts',
  measures: ({ pathsOn }) => (pathsOn ? [({ host }) => Number(host !== pathsOn)] : []),
};

const data: Criterion = {
  name: 'data',
  advantage: 'the data of its stack',
  measures: ({ dataOn = [] }) =>
    dataOn.length === 0
      ? []
      : [({ host, diskPressure }) => (diskPressure > 0 ? 0 : -dataOn.filter((one) => one === host).length)],
};

/** The first criterion in which two hosts differ decides. If they differ in none, their scores do. */
export const RANK_CRITERIA: readonly Criterion[] = [
  container,
  memory,
  cpu,
  zones,
  replicas,
  ports,
  alike,
  well,
  paths,
  data,
];
/** The criteria that spread a service evenly. Only these may move running tasks at any time (rule C65). */
export const SPREAD_CRITERIA: readonly Criterion[] = [zones, replicas];

/** The first digit of a bid tells the rank, and the others the score. Hosts refuse a bid above 1,000,000. */
export const BID_POINTS_PER_RANK = 100_000;
const MAX_RANK = 9;

export interface RankMeasure {
  entry: string;
  of(host: Candidate): number;
}

export const rankMeasures = (
  item: TaskRequest,
  hosts: readonly Candidate[],
  entries = RANK_CRITERIA,
): RankMeasure[] =>
  entries.flatMap(({ name, measures }) => measures(item, hosts).map((of) => ({ entry: name, of })));

/** Returns the first criterion in which the hosts differ, with a lead that is positive if `a` is better. */
export function decidingCriterion(
  measures: readonly RankMeasure[],
  a: Candidate,
  b: Candidate,
): { entry: string; lead: number } {
  const first = measures.find(({ of }) => of(a) !== of(b));
  return first ? { entry: first.entry, lead: first.of(b) - first.of(a) } : { entry: 'score', lead: 0 };
}

interface Contender {
  candidate: Candidate;
  /** the result of each measure */
  counts: number[];
  /** below `BID_POINTS_PER_RANK` */
  score: number;
  /** decides between equal hosts */
  hash: number;
}

export const measureContenders = (
  hosts: readonly Candidate[],
  measures: readonly RankMeasure[],
): Contender[] =>
  hosts.map((candidate) => ({
    candidate,
    counts: measures.map(({ of }) => of(candidate)),
    score: 0,
    hash: 0,
  }));

/** `emptiest`: the first host by `byRankThenTasks`. */
export function scoreContenders(
  contenders: readonly Contender[],
  item: TaskRequest,
  emptiest: Contender,
): void {
  const hashOf = prefixHasher(`${item.slot}@`);
  for (const one of contenders) {
    const score = candidateScore(one.candidate, item, emptiest.candidate);
    one.score = Math.min(BID_POINTS_PER_RANK - 1, Math.floor(score / 10));
    one.hash = hashOf(one.candidate.host);
  }
}

export function byRank({ counts: a }: Contender, { counts: b }: Contender): number {
  for (let at = 0; at < a.length; at++) if (a[at] !== b[at]) return a[at]! - b[at]!;
  return 0;
}

export const byRankThenTasks = (a: Contender, b: Contender): number =>
  byRank(a, b) || a.candidate.tasks - b.candidate.tasks || a.candidate.unmeasured - b.candidate.unmeasured;

export const byRankThenScore = (a: Contender, b: Contender): number =>
  byRank(a, b) || b.score - a.score || b.hash - a.hash || (a.candidate.host > b.candidate.host ? -1 : 1);

interface Ranked {
  candidate: Candidate;
  /** 0 is best; hosts that differ only in their scores have the same rank */
  rank: number;
  bid: number;
  /** the host with which the score compares this one */
  emptiest: Candidate;
}

/**
 * Sorts the best host first. The worse ones stay in the list, since they must bid if the best one does not.
 */
export function rankHosts(
  takers: readonly Candidate[],
  item: TaskRequest,
  measures: readonly RankMeasure[],
): Ranked[] {
  const contenders = measureContenders(takers, measures).sort(byRankThenTasks);
  const [emptiest] = contenders;
  if (!emptiest) return [];
  scoreContenders(contenders, item, emptiest);
  contenders.sort(byRankThenScore);
  let rank = 0;
  return contenders.map((one, at) => {
    const previous = contenders[at - 1];
    if (previous && rank < MAX_RANK && byRank(previous, one) !== 0) rank += 1;
    const bid = (MAX_RANK - rank) * BID_POINTS_PER_RANK + one.score;
    return { candidate: one.candidate, rank, bid, emptiest: emptiest.candidate };
  });
}

export const bestCandidate = (
  takers: readonly Candidate[],
  item: TaskRequest,
  hosts: readonly Candidate[],
): Candidate | undefined => rankHosts(takers, item, rankMeasures(item, hosts))[0]?.candidate;
