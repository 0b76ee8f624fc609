/** Waits until deployed services run. Asks the agent repeatedly and returns its last answer. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { DeployResult, ServiceInfo, TaskInfo } from '../protocol/contract/api.ts';
import type { ServiceSpec } from '../protocol/contract/spec.ts';
import type { Context } from './context.ts';
import { CommandError } from './failure.ts';

const POLL_MS = 250;

/** A changed service must stay complete for this long. Otherwise old tasks that still run would pass for new ones. */
const SETTLE_MS = 500;

export interface Wanted {
  result: DeployResult;
  spec: ServiceSpec;
}

export interface Standing {
  name: string;
  /** includes finished tasks */
  running: number;
  finished: number;
  desired: number;
  /** true if every task runs or has finished, and no update is under way */
  isDone: boolean;
  /** true if the service can no longer become done */
  isLost: boolean;
  update: ServiceInfo['update'];
  /** what the update does now, or why it has failed; null if there is nothing to say */
  progress: string | null;
  /** the version that this command deployed has failed, and the service was rolled back */
  wentBack: boolean;
  /** tasks that do not run, or run an old version because the new one failed */
  troubled: TaskInfo[];
}

/** Changes of these field groups make a new version of a service. */
const NEW_VERSION = new Set(['TaskTemplate', 'HostPorts']);

const isSettled = ({ state }: TaskInfo): boolean => state === 'running' || state === 'finished';

/** Judges one service. A service that the agent does not list yet runs nothing. */
const judge = ({ result, spec }: Wanted, service: ServiceInfo | undefined, tasks: TaskInfo[]): Standing => {
  // Do not wait for old tasks that are still stopping.
  const own = tasks.filter(({ serviceId, state }) => serviceId === result.id && state !== 'stopping');
  const running = service?.running ?? 0;
  const desired = service?.desired ?? 0;
  const update = service?.update ?? null;
  const troubled = own.filter((task) => !isSettled(task) || (update === 'paused' && task.message !== null));
  // Ignore an earlier rollback if this command made no new version: the service is then as the command asked.
  const hasFailed = service?.wentBack === true && result.changed.some((group) => NEW_VERSION.has(group));
  const neverRestarts = spec.TaskTemplate.RestartPolicy?.Condition === 'none';
  return {
    name: service?.name ?? result.service,
    running,
    finished: own.filter(({ state }) => state === 'finished').length,
    desired,
    isDone:
      service !== undefined && update === null && !hasFailed && troubled.length === 0 && running >= desired,
    isLost:
      update === 'paused' ||
      (hasFailed && update === null) ||
      (neverRestarts && troubled.some(({ state }) => state === 'failed')),
    update,
    progress: service?.progress ?? null,
    wentBack: hasFailed,
    troubled,
  };
};

const look = async (context: Context, wanted: readonly Wanted[]): Promise<Standing[]> => {
  const [services, tasks] = await Promise.all([
    context.call('GET /services', {}),
    context.call('GET /tasks', {}),
  ]);
  return wanted.map((one) => {
    const service = services.data.find(({ id }) => id === one.result.id);
    return judge(one, service, tasks.data);
  });
};

/** Returns `last` when the agent does not answer: it may be restarting or slow, which is no failure of the service. */
export const orLast = async <T>(look: Promise<T>, last: T): Promise<T> => {
  try {
    return await look;
  } catch (error) {
    if (error instanceof CommandError && (error.code === 'TIMED_OUT' || error.code === 'UNREACHABLE'))
      return last;
    throw error;
  }
};

/** Ends when all services are done, one can no longer finish, or after `timeoutMs`. `progress` gets the state after each poll. */
export const waitForServices = async (
  context: Context,
  wanted: readonly Wanted[],
  timeoutMs: number,
  progress: (standings: Standing[]) => void,
): Promise<Standing[]> => {
  const start = performance.now();
  const isChanged = wanted.some(({ result }) => result.result !== 'unchanged');
  let doneAt: number | undefined;
  let standings: Standing[] = wanted.map((one) => judge(one, undefined, []));
  while (true) {
    standings = await orLast(look(context, wanted), standings);
    progress(standings);
    const now = performance.now();
    doneAt = standings.every(({ isDone }) => isDone) ? (doneAt ?? now) : undefined;
    const isStable = doneAt !== undefined && (!isChanged || now - doneAt >= SETTLE_MS);
    if (isStable || standings.some(({ isLost }) => isLost) || now - start >= timeoutMs) return standings;
    await sleep(POLL_MS);
  }
};
