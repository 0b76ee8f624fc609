/** Judges from the API's answers whether deployed services run. The command line and the agent wait by the same rules. */
import type { DeployResult, ServiceInfo, TaskInfo } from './api.ts';
import type { ServiceSpec } from './spec.ts';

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
export const judge = (
  { result, spec }: Wanted,
  service: ServiceInfo | undefined,
  tasks: TaskInfo[],
): Standing => {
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

/** Pairs the specifications of a deploy with its results. */
export const wantedOf = (specs: readonly ServiceSpec[], results: readonly DeployResult[]): Wanted[] =>
  specs.flatMap((spec) => {
    const result = results.find(({ service, result }) => service === spec.Name && result !== 'removed');
    return result ? [{ result, spec }] : [];
  });
