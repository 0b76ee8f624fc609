/**
 * Reads the runs of a scheduled job from the rows of all hosts, and judges those whose end no host has
 * written.
 */

import type { JobRun } from '../../base/contract/jobs.ts';
import type { HostId } from '../../base/identity.ts';
import { type Slot, slotIndex } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { lacksAgentOrEngine, unattendedSince } from '../../membership/verdict/endpoints.ts';
import { hostBody, hostState } from '../../membership/verdict/view.ts';
import { isRemovedHost } from '../../rows/records/merge.ts';
import type { RunRecord } from '../../rows/records/run.ts';
import { bodyByOrigin, entriesOf } from '../../rows/records/table.ts';
import type { Service } from '../services/read.ts';

const RUNS_KEPT = 10;
/** A host has this long after the timeout to stop its task and to say so. */
const STOP_MS = 300_000;

export interface ScheduledRun extends Omit<RunRecord, 'result'> {
  host: HostId;
  result: JobRun['result'];
}

/**
 * Lists the tasks of the known runs, the newest run first. Runs from the future are left out until their
 * time, unless they still run (rules J4, J11).
 */
export function scheduledRuns(state: State, service: Service, now: Millis): ScheduledRun[] {
  const horizon = now + state.config.tunables.maxClockSkewMs;
  const overdueAt = now - (service.schedule?.timeoutMs ?? 0) - STOP_MS;
  const judge = (host: HostId, run: RunRecord): ScheduledRun['result'] => {
    if (run.endedAt !== undefined) return run.result ?? 'lost';
    if (isGone(state, host)) return run.result ?? 'lost';
    // A clock that jumps ahead must leave this host the time to stop its task, or the next run would adopt
    // it.
    if (host === state.self && state.local.engine) return 'running';
    return run.startedAt < overdueAt ? (run.result ?? 'timed-out') : 'running';
  };
  const all = entriesOf(state.table, 'rollout', service.id).flatMap(
    ({ row: { origin: host }, body: { runs = [] } }) =>
      runs.map((run): ScheduledRun => ({ ...run, host, result: judge(host, run) })),
  );
  const running = new Set(all.filter(({ result }) => result === 'running').map(({ at }) => at));
  // A task that has ended by a clock that was ahead has used up its own tick, and no later one.
  const withPastEnd = (run: ScheduledRun): ScheduledRun =>
    (run.endedAt ?? 0) > horizon ? { ...run, startedAt: run.at, endedAt: run.at } : run;
  return all
    .filter(({ at }) => at <= horizon || running.has(at))
    .map(withPastEnd)
    .sort((a, b) => b.at - a.at || a.startedAt - b.startedAt || (a.host < b.host ? -1 : 1));
}

/**
 * True once a host has been gone for so long that other hosts would also replace the tasks of its services
 * (rules C8, V3).
 */
function isGone(state: State, host: HostId): boolean {
  const verdict = hostState(state, host);
  if (verdict === 'left' || !hostBody(state, host) || isRemovedHost(state.table, host)) return true;
  if (verdict === 'failed') return state.now >= (state.membership.peers.get(host)?.opensAt ?? Infinity);
  const { agentDownAfterMs } = state.config.tunables;
  return lacksAgentOrEngine(state, host) && state.now >= unattendedSince(state, host) + agentDownAfterMs;
}

/** Returns the time of the oldest run that is still kept and shown. */
export const oldestKeptRunAt = (runs: readonly ScheduledRun[]): Millis =>
  [...new Set(runs.map(({ at }) => at))][RUNS_KEPT - 1] ?? 0;

export const ownRuns = ({ table, self }: State, { id }: Service): readonly RunRecord[] =>
  bodyByOrigin(table, 'rollout', id, 'update', self)?.runs ?? [];

/** Returns the record of the task that this host has begun in the slot, until its container has ended. */
export const ownOpenRun = (state: State, service: Service, slot: Slot): RunRecord | undefined =>
  service.schedule &&
  ownRuns(state, service).find(({ index, endedAt }) => endedAt === undefined && index === slotIndex(slot));
