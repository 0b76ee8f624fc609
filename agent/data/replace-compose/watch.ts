/** Waits until the tasks that replace a Compose project, or those of a drill, run. */

import type { LogLine } from '../../../protocol/base/contract/api.ts';
import type { DeployedService } from '../../../protocol/base/contract/results.ts';
import type { State } from '../../../protocol/base/state.ts';
import { elideMiddle } from '../../../protocol/base/text/shorten.ts';
import {
  distinctFailedOutputs,
  failedOutputLines,
  failedOutputRequests,
} from '../../../protocol/base/wait/failed-output.ts';
import { createJobLogTracker } from '../../../protocol/base/wait/job-output.ts';
import type { ServiceProgress } from '../../../protocol/base/wait/standing.ts';
import { progressRowsOf, taskMessage } from '../../../protocol/base/wait/wait-rows.ts';
import { createDeployWait, type WaitLimits, type WaitSnapshot } from '../../../protocol/base/wait/waiting.ts';
import { serviceInfo } from '../../../protocol/views/queries/services.ts';
import { serviceTasks } from '../../../protocol/views/queries/tasks.ts';
import { withReleaseOutcome } from '../../../protocol/views/release/outcome.ts';
import { delay } from '../../base/waiting.ts';
import type { OnProgress } from '../../between/operations/operation.ts';
import { type ProgressGatherContext, withStartProgress } from '../../features/gather/activity.ts';
import { askFailedOutput } from '../../features/gather/failed-output.ts';
import { followServiceLog } from '../../features/gather/follow-logs.ts';
import type { LogsContext } from '../../features/gather/log-reader.ts';

export type TaskWaitContext = LogsContext & ProgressGatherContext & { closing: AbortSignal };

const LOOK_MS = 250;

/** A message between hosts has a size limit. */
const MAX_CHARACTERS = 16_000;

function look(state: State, wanted: readonly DeployedService[]): WaitSnapshot {
  const services = wanted.flatMap(({ result }) => state.services.get(result.id) ?? []);
  return {
    ageOf: (time) => Date.now() - Date.parse(time),
    services: services.map((service) => withReleaseOutcome(state, serviceInfo(state, service))),
    tasks: services.flatMap((service) => serviceTasks(state, service)),
  };
}

/** Tasks that merely wait for others come last, since the cause is elsewhere. */
const problems = (standings: readonly ServiceProgress[]): string[] => [
  ...standings
    .flatMap(({ troubled }) => troubled)
    .toSorted((a, b) => Number(a.state === 'pending') - Number(b.state === 'pending'))
    .map((task) =>
      [`${task.name}: ${task.state}`, taskMessage(task), task.activity?.detail]
        .filter((text) => text)
        .join(', '),
    ),
  ...standings
    .filter(({ isDone, troubled }) => !isDone && troubled.length === 0)
    .map(
      ({ name, running, desired, progress }) => `${name}: ${progress ?? `${running} of ${desired} running`}`,
    ),
];

/**
 * Resolves when all tasks run steadily. Throws a one-line error if a task has failed for good, or the time is
 * up.
 */
export async function untilRunning(
  member: TaskWaitContext,
  wanted: readonly DeployedService[],
  limits: WaitLimits,
  report: OnProgress,
  stop: AbortSignal = member.closing,
): Promise<void> {
  const over = new AbortController();
  const write = async ({ task, line }: LogLine): Promise<void> =>
    report({ output: `${task} | ${elideMiddle(line, MAX_CHARACTERS)}` });
  const jobs = createJobLogTracker();
  const follow = (id: string): Promise<void> =>
    followServiceLog(member, id, { ...WHOLE_RUN, silent: new Set() }, over.signal, write).then(
      () => jobs.close(id, 'whole'),
      () => jobs.close(id, 'broken'),
    );
  const start = performance.now();
  let last: ServiceProgress[] = [];
  try {
    await watch(member, wanted, limits, stop, (standings) => {
      last = standings;
      for (const id of jobs.begun(standings)) void follow(id);
      report({ progress: problems(standings), rows: standings.flatMap(progressRowsOf) });
    });
  } finally {
    // Undoing the replacement removes the containers, and with them the output of a failed job.
    const overAt = performance.now();
    while (jobs.isAwaited(performance.now() - overAt) && !stop.aborted) await delay(LOOK_MS);
    for (const note of jobs.notes()) report({ note });
    over.abort();
    const causes = stop.aborted ? [] : last.filter(({ isDone, hasOutput }) => !isDone && !hasOutput);
    const asked = failedOutputRequests(causes, performance.now() - start).map(({ params, query }) =>
      askFailedOutput(member, { ...params, ...query }),
    );
    const outputs = distinctFailedOutputs(await Promise.all(asked));
    for (const output of outputs.flatMap(failedOutputLines)) report({ output });
  }
}

const WHOLE_RUN = {
  slot: null,
  hostId: null,
  tail: undefined,
  sinceMs: undefined,
  follow: true,
  untilEnd: true,
  latest: true,
  masked: true,
  previous: false,
};

async function watch(
  member: TaskWaitContext,
  wanted: readonly DeployedService[],
  limits: WaitLimits,
  stop: AbortSignal,
  see: (standings: ServiceProgress[]) => void,
): Promise<void> {
  // Watch all tasks for a while: the replacement can be undone only now, so one passed health check is not
  // enough.
  const judgeNow = createDeployWait(wanted, { watchesAll: true, domains: [], ...limits });
  const start = performance.now();
  let last: string | undefined;
  for (;;) {
    stop.throwIfAborted();
    const seen = member.loop.read((state) => look(state, wanted));
    const { standings, isOver } = judgeNow(performance.now(), {
      ...seen,
      tasks: withStartProgress(member, seen.tasks),
    });
    see(standings);
    last = problems(standings.filter(({ isWatched }) => !isWatched))[0] ?? last;
    if (isOver && standings.every(({ isDone }) => isDone)) return;
    const lost = standings.filter(({ isLost }) => isLost);
    if (lost.length > 0) throw new Error(problems(lost)[0]);
    const seconds = Math.round((limits.timeoutMs ?? performance.now() - start) / 1000);
    if (isOver)
      throw new Error(
        `not all tasks were running within ${seconds} s (${last ?? 'containers keep exiting'})`,
      );
    await delay(LOOK_MS, stop);
  }
}
