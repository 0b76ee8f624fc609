/** Waits until deployed services run. Asks the agent repeatedly and returns its last answer. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { DeployedService } from '../../../protocol/base/contract/results.ts';
import { createJobLogTracker } from '../../../protocol/base/wait/job-output.ts';
import type { WaitScope } from '../../../protocol/base/wait/scope.ts';
import type { ServiceProgress } from '../../../protocol/base/wait/standing.ts';
import { progressRowsOf } from '../../../protocol/base/wait/wait-rows.ts';
import { createDeployWait, type WaitLimits, type WaitSnapshot } from '../../../protocol/base/wait/waiting.ts';
import { sanitizeLine } from '../../base/output/harmless.ts';
import type { Context } from '../../connection/context.ts';
import { orSilence } from './look.ts';
import type { WaitDisplay } from './wait-display.ts';

const POLL_MS = 250;

type Answers = Pick<WaitSnapshot, 'services' | 'tasks'>;

export const fetchServicesAndTasks = async (context: Context): Promise<Answers> => {
  const [services, tasks] = await Promise.all([
    context.call('GET /services', { query: { outcome: true } }),
    context.call('GET /tasks', { query: { activity: true } }),
  ]);
  return { services: services.data, tasks: tasks.data };
};

export const ageOf = (time: string): number => Date.now() - Date.parse(time);

const printOutput = async (context: Context, service: string, abandon: AbortSignal, display: WaitDisplay) => {
  const query = { follow: true, untilEnd: true, latest: true, masked: true };
  for await (const { task, stream, line } of context.logs({ params: { service }, query, abandon }))
    display.print(sanitizeLine(stream === 'shoal' ? `note: ${task}: ${line}` : `${task} | ${line}`));
};

/**
 * Ends when all services are done, one can no longer finish, or the time is up. Prints the output of the jobs
 * that others wait for.
 */
export const waitForServices = async (
  context: Context,
  wanted: readonly DeployedService[],
  limits: WaitLimits & WaitScope,
  display: WaitDisplay,
): Promise<ServiceProgress[]> => {
  const judgeNow = createDeployWait(wanted, limits);
  const over = new AbortController();
  const jobs = createJobLogTracker();
  const follow = (id: string): Promise<void> =>
    printOutput(context, id, over.signal, display).then(
      () => jobs.close(id, 'whole'),
      () => jobs.close(id, 'broken'),
    );
  try {
    while (true) {
      const { answer, silence } = await orSilence(fetchServicesAndTasks(context));
      const { standings, isOver } = judgeNow(performance.now(), answer && { ...answer, ageOf }, silence);
      for (const id of jobs.begun(standings)) void follow(id);
      if (isOver) {
        const overAt = performance.now();
        while (jobs.isAwaited(performance.now() - overAt)) await sleep(POLL_MS);
        for (const note of jobs.notes()) display.print(`note: ${note}`);
        return standings;
      }
      display.show(standings.flatMap(progressRowsOf));
      await sleep(POLL_MS);
    }
  } finally {
    over.abort();
  }
};
