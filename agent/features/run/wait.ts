/** Waits until a one-off command has ended, and reports why it does not start. */
import type { HostState, TaskInfo } from '../../../protocol/base/contract/api.ts';
import { ApiError } from '../../base/api-error.ts';
import { delay } from '../../base/waiting.ts';
import type { LocalApi } from '../../between/operations/own-routes.ts';

const POLL_MS = 100;
/** timeout for a host with free capacity */
const TIMEOUT_MS = 30_000;
/** a shorter wait is not reported, since another host may take the command at any moment */
const TELL_AFTER_MS = 2_000;

const GONE = new Set<HostState>(['failed', 'left', 'agent-down', 'stalled']);

const failed = (message: string): ApiError => new ApiError('NOT_RUNNING', message);

/** Returns the exit code, or undefined while the command runs. Throws if there will never be one. */
async function endOf(routes: LocalApi, tasks: readonly TaskInfo[]): Promise<number | undefined> {
  for (const { state, exitCode, message, host, hostId } of tasks) {
    if (exitCode === -1) throw failed(message ?? 'the exit code of the command is not known');
    if (typeof exitCode === 'number') return exitCode;
    if (state !== 'lost') continue;
    const { data: hosts } = await routes.call('GET /hosts');
    if (GONE.has(hosts.find(({ id }) => id === hostId)?.state ?? 'left'))
      throw failed(
        `${host} went down or became unreachable while the command was running there: the command may have done only part of its work`,
      );
  }
  return undefined;
}

async function tasksOf(routes: LocalApi, service: string): Promise<TaskInfo[]> {
  try {
    return (await routes.call('GET /tasks', { query: { service, all: 'true' } })).data;
  } catch (error) {
    const isGone = error instanceof ApiError && error.failure.code === 'NOT_FOUND';
    throw isGone ? failed('the temporary container was removed before the command finished') : error;
  }
}

/** True while a dependency is starting for the first time, or is a job that still runs. */
async function isDependencyOnItsWay(routes: LocalApi, service: string): Promise<boolean> {
  const { data: services } = await routes.call('GET /services');
  const dependsOn = services.find(({ name }) => name === service)?.dependsOn ?? [];
  if (dependsOn.length === 0) return false;
  const { data: tasks } = await routes.call('GET /tasks');
  return dependsOn.some(({ service: name, condition }) => {
    const states = tasks.filter((task) => task.service === name && !task.restarts).map(({ state }) => state);
    const isAtWork = condition === 'service_completed_successfully' && states.includes('running');
    return isAtWork || states.includes('pulling') || states.includes('starting');
  });
}

/** Returns the exit code of the command. Throws the reason of `stop` once that aborts. */
export async function awaitOneOffExit(
  routes: LocalApi,
  service: string,
  tell: (note: string) => void,
  stop: AbortSignal,
): Promise<number> {
  let openSince: number | undefined;
  let told: string | null = null;
  for (;;) {
    stop.throwIfAborted();
    const tasks = await tasksOf(routes, service);
    const code = await endOf(routes, tasks);
    if (code !== undefined) return code;
    const open = tasks.find(({ state }) => state === 'pending');
    openSince = open ? (openSince ?? performance.now()) : undefined;
    const waitedMs = openSince === undefined ? 0 : performance.now() - openSince;
    const why = open?.message ?? 'no host has been found to run it';
    if (waitedMs >= TIMEOUT_MS)
      throw failed(`the command has not started after ${TIMEOUT_MS / 1000} s: ${why}`);
    if (waitedMs >= TELL_AFTER_MS && told !== why) {
      tell(`the command is waiting: ${why}`);
      told = why;
    }
    if (waitedMs >= TELL_AFTER_MS && (await isDependencyOnItsWay(routes, service))) openSince = undefined;
    await delay(POLL_MS, stop);
  }
}
