/**
 * `up --abort-on-container-exit` and its relatives: runs services until one exits, stops the others, and
 * returns an exit code.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { convertProcessSignalToExitCode } from 'node:util';
import type { TaskInfo } from '../../../protocol/base/contract/api.ts';
import type { DeployedService } from '../../../protocol/base/contract/results.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { createDeployWait } from '../../../protocol/base/wait/waiting.ts';
import { stopAll } from '../../actions/services/stop.ts';
import { EXIT, UsageError } from '../../base/failure.ts';
import { oneLine } from '../../base/output/output.ts';
import { shortfallOf } from '../../base/words/end-words.ts';
import type { Context } from '../../connection/context.ts';
import { ageOf, fetchServicesAndTasks } from '../../follow/wait/converge.ts';
import { orSilence } from '../../follow/wait/look.ts';

export interface AbortOptions {
  abortOnContainerExit?: boolean;
  abortOnContainerFailure?: boolean;
  exitCodeFrom?: string;
  detach?: boolean;
  wait?: boolean;
  waitTimeout?: number;
}

/** All names are full names. */
interface Abort {
  /** the services whose exit counts, and that are stopped afterwards */
  names: string[];
  codeFrom: string | undefined;
  needsFailure: boolean;
  timeoutMs: number | undefined;
}

const POLL_MS = 250;

/** Returns null if no flag asks for an abort. */
export function readAbort(stack: string, names: string[], options: AbortOptions): Abort | null {
  const { abortOnContainerExit, abortOnContainerFailure: needsFailure = false, exitCodeFrom } = options;
  if (!abortOnContainerExit && !needsFailure && !exitCodeFrom) return null;
  if (options.detach || options.wait)
    throw new UsageError('a detached `up` cannot wait for a container to exit: omit --detach and --wait');
  if (abortOnContainerExit && needsFailure)
    throw new UsageError('use only one of --abort-on-container-exit and --abort-on-container-failure');
  const codeFrom = exitCodeFrom ? `${stack}_${exitCodeFrom}` : undefined;
  if (codeFrom && !names.includes(codeFrom)) {
    const known = names.map((name) => name.slice(stack.length + 1)).join(', ');
    throw new UsageError(
      `--exit-code-from ${exitCodeFrom}: expected a service that this command follows: ${known}`,
    );
  }
  return { names, codeFrom, needsFailure, timeoutMs: options.waitTimeout };
}

/** Turns off restarts and automatic rollbacks, since the container's exit is the result of this command. */
export const runningOnce = (spec: ServiceSpec): ServiceSpec => ({
  ...spec,
  TaskTemplate: { ...spec.TaskTemplate, RestartPolicy: { Condition: 'none' } },
  UpdateConfig: { Parallelism: 0, FailureAction: 'continue', Order: 'stop-first' },
});

const hasEnded = ({ isFormer, exitCode }: TaskInfo): boolean => !isFormer && typeof exitCode === 'number';

/** A task that never ran has no code, which must not look like a success. */
function codeOf(task: TaskInfo | undefined): number {
  const code = task?.exitCode ?? task?.stopCode ?? convertProcessSignalToExitCode('SIGTERM');
  return code < 0 ? EXIT.failed : code;
}

async function wantedNow(context: Context, specs: ServiceSpec[]): Promise<DeployedService[]> {
  const { data } = await context.call('GET /services', {});
  return data.flatMap(({ id, name, release }) => {
    const spec = specs.find(({ Name }) => Name === name);
    return spec ? { spec, result: { id, service: name, result: 'unchanged', changed: [], release } } : [];
  });
}

/**
 * Waits for an exit and returns its code, or null if `codeFrom` has not ended yet. A deploy's timeouts apply
 * only until all services have started.
 */
async function untilExit(
  context: Context,
  specs: ServiceSpec[],
  abort: Abort,
  signal: AbortSignal,
): Promise<number | null> {
  const { names, codeFrom, needsFailure, timeoutMs } = abort;
  const judge = createDeployWait(await wantedNow(context, specs), { timeoutMs, monitorMs: 0, domains: [] });
  let told: string | undefined;
  for (let hasStarted = false; ; await sleep(POLL_MS, null, { signal })) {
    const { answer: seen, silence } = await orSilence(fetchServicesAndTasks(context));
    if (silence && silence !== told && !signal.aborted) context.tell(`waiting for the agent: ${silence}`);
    told = silence;
    if (!seen) continue;
    const services = seen.services.filter(({ name, schedule }) => names.includes(name) && !schedule);
    const tasks = seen.tasks.filter(({ serviceId }) => services.some(({ id }) => id === serviceId));
    const ended = tasks.filter(hasEnded).sort((a, b) => (a.since ?? '').localeCompare(b.since ?? ''));
    // A migration has to end before the tests can begin.
    const preparing = services.filter(({ name, isAwaited }) => isAwaited && name !== codeFrom);
    const isExpected = ({ exitCode, serviceId }: TaskInfo): boolean =>
      exitCode === 0 && (needsFailure || preparing.some(({ id }) => id === serviceId));
    const cause = ended.find((task) => !isExpected(task));
    if (cause) {
      context.tell(`aborting, since ${cause.name} has ended: ${oneLine(cause.message ?? cause.state)}`);
      const source = [cause, ...ended].find(({ service }) => !codeFrom || service === codeFrom);
      return source ? codeOf(source) : null;
    }
    const { standings, isOver } = judge(performance.now(), { ...seen, ageOf });
    hasStarted ||= standings.every(({ isDone, isStopped }) => isDone && !isStopped);
    const isLost = standings.some((one) => one.isLost && names.includes(one.name));
    if (isLost || (!hasStarted && isOver && standings.some(({ isDone }) => !isDone))) {
      const { what, why } = shortfallOf(standings);
      context.tell(`shoal: ${what}: ${oneLine(why)}`);
      return EXIT.failed;
    }
    if (hasStarted && ended.length === tasks.length) return EXIT.done;
  }
}

export async function abortOnExit(
  context: Context,
  specs: ServiceSpec[],
  abort: Abort,
  signal: AbortSignal,
): Promise<number> {
  const code = await untilExit(context, specs, abort, signal);
  const stopped = await stopAll({ ...context, json: false, say: context.tell }, abort.names, {});
  if (code !== null) return code || stopped;
  const { data } = await context.call('GET /tasks', { query: { service: abort.codeFrom, all: true } });
  const source = data.find((task) => hasEnded(task) || (!task.isFormer && task.stopCode !== undefined));
  return codeOf(source) || stopped;
}
