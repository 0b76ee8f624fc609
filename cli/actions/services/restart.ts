/** Restarts running tasks, in the order of `depends_on`. */

import type { ApiEnvelope, ServiceInfo, TaskInfo } from '../../../protocol/base/contract/api.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { CommandError, EXIT, UsageError } from '../../base/failure.ts';
import { isRestartable, RESTART_WATCH, unhealthyFirst } from '../../base/words/restarting.ts';
import { type Context, sayJson, show } from '../../connection/context.ts';
import { untilOldEnded } from '../../follow/wait/old-containers.ts';
import { awaitOutcome, endWith, type WaitOptions } from '../../follow/wait/settle.ts';
import { beginRestart, restartInTurn, type TaskRestart } from '../tasks/restart.ts';
import { type Checkout, checkEdited, checkIdle } from './restart-checks.ts';
import { startAll } from './start.ts';

/** `defaults.ts` explains these options. */
export interface RestartOptions extends WaitOptions, TaskRestart {
  awaitsOld: boolean;
  restartsDependants: boolean;
  startsStopped: boolean;
  refusesEdited: boolean;
  refusesIdle: boolean;
}

interface Target extends Checkout {
  /** the services, tasks, stacks or hosts to restart */
  names: string[];
  /** those of `names` that the user has typed */
  named: string[];
  /** the services that the command may touch */
  scope: ServiceInfo[];
}

/** Finds the other services that depend on these with `restart: true`, also through others. */
function dependantsOf(services: ServiceInfo[], scope: ServiceInfo[]): ServiceInfo[] {
  const found = new Set(services);
  for (const { name } of found)
    for (const other of scope)
      if (other.dependsOn.some(({ service, restart }) => restart && service === name)) found.add(other);
  return [...found].slice(services.length);
}

function inStartOrder(services: ServiceInfo[]): ServiceInfo[] {
  const waiting = new Map(services.map((service) => [service.name, service]));
  const take = (name: string): ServiceInfo[] => {
    const service = waiting.get(name);
    waiting.delete(name);
    return service ? [...service.dependsOn.flatMap((one) => take(one.service)), service] : [];
  };
  return services.flatMap(({ name }) => take(name));
}

async function tasksOf(context: Context, names: string[]): Promise<ApiEnvelope<TaskInfo[]>> {
  const envelope = await context.call('GET /tasks', { query: { service: names.join() || undefined } });
  return names.length > 0 ? envelope : { ...envelope, data: [] };
}

/** Returns the services to restart in their order, their tasks, and the names that find these tasks again. */
async function choose(context: Context, target: Target, { restartsDependants }: RestartOptions) {
  const own = await tasksOf(context, target.names);
  const meant = target.scope.filter(
    ({ id, name }) => target.names.includes(name) || own.data.some(({ serviceId }) => serviceId === id),
  );
  const dependants = restartsDependants ? dependantsOf(meant, target.scope) : [];
  const names = [...target.names, ...dependants.map(({ name }) => name)];
  const tasks = dependants.length > 0 ? await tasksOf(context, names) : own;
  return { names, tasks, services: inStartOrder([...meant, ...dependants]) };
}

async function startStopped(context: Context, names: string[]): Promise<number> {
  if (names.length === 0) return EXIT.done;
  // With --json, keep the start silent: the restart prints the only JSON document.
  return startAll(context.json ? { ...context, say: () => {} } : context, names, {});
}

async function restartDetached(
  context: Context,
  [task, ...others]: TaskInfo[],
  options: TaskRestart,
): Promise<number> {
  if (!task || others.length > 0)
    throw new UsageError(
      '--detach works for only one task: several tasks restart one after the other, so omit --detach',
    );
  const envelope = await beginRestart(context, task, options);
  show(context, envelope, ({ restarting }) => `restarting ${restarting}`);
  return EXIT.done;
}

async function followRestarted(
  context: Context,
  restarted: ApiEnvelope<TaskInfo[]>,
  before: ServiceInfo[],
): Promise<number> {
  const ids = restarted.data.map(({ serviceId }) => serviceId);
  const tasks = restarted.data.map(({ name }) => name);
  const { failure, keys } = await awaitOutcome(context, ids, { ...RESTART_WATCH, tasks, before });
  if (context.json) sayJson(context, { ...restarted, converged: failure.length === 0, ...keys });
  return endWith(context, failure);
}

export async function restartAll(context: Context, target: Target, options: RestartOptions): Promise<number> {
  const { names, services, tasks } = await choose(context, target, options);
  if (!options.startsStopped && !tasks.data.some(isRestartable)) {
    const message = `no task of ${names.join(', ')} is running: \`${shoalCommand('ps', ...names)}\` shows their states`;
    throw new CommandError({ code: 'NOT_RUNNING', message });
  }
  const meant = services.map(({ name }) => name);
  await checkEdited(context, target, meant, options.refusesEdited);
  if (options.refusesIdle) checkIdle(context, target, target.named, services, tasks.data);
  if (options.detach) return restartDetached(context, tasks.data.filter(isRestartable), options);

  const { data: before } = await context.call('GET /services', { query: { outcome: true } });
  const stopped = services.filter((one) => one.stopped && options.startsStopped).map(({ name }) => name);
  const dependencies = services.flatMap(({ stopped, dependsOn }) => (stopped ? [] : dependsOn));
  const first = stopped.filter((name) => dependencies.some(({ service }) => service === name));
  const last = stopped.filter((name) => !first.includes(name));
  const code = await startStopped(context, first);
  if (code !== EXIT.done) return code;

  // Containers may have been replaced while their dependencies were starting.
  const current = first.length > 0 ? await tasksOf(context, names) : tasks;
  const running = current.data.filter((task) => isRestartable(task) && !stopped.includes(task.service));
  const turnOf = (task: TaskInfo): number => services.findIndex(({ id }) => id === task.serviceId);
  running.sort((a, b) => turnOf(a) - turnOf(b) || unhealthyFirst(a, b));
  const restarted = await restartInTurn(context, { ...current, data: running }, options);
  const replaced = services.map(({ id, name }) => ({ id, service: name }));
  if (options.awaitsOld) await untilOldEnded(context, replaced);

  const lastCode = await startStopped(context, last);
  if (lastCode === EXIT.done) return followRestarted(context, restarted, before);
  if (context.json) sayJson(context, { ...restarted, converged: false });
  return lastCode;
}
