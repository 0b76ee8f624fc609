/** Judges from the API's answers whether a deployed service runs as its command has asked. */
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
  /** a later command has asked for another release */
  isReplaced: boolean;
  /** nothing is missing for now but the end of a watch */
  isWatched: boolean;
  update: ServiceInfo['update'];
  /** what the update does now, or why it has failed; null if there is nothing to say */
  progress: string | null;
  /** the version that this command deployed has failed, and the service was rolled back */
  wentBack: boolean;
  /** tasks that do not run, or run an old version because the new one failed */
  troubled: TaskInfo[];
  /** tasks of the wanted release that run or have finished */
  arrived: TaskInfo[];
  /** running tasks of a job whose end other services wait for */
  jobs: TaskInfo[];
}

/** Changes of these field groups make a new version of a service. */
const NEW_VERSION = new Set(['TaskTemplate', 'HostPorts']);

export const makesVersion = (groups: readonly string[]): boolean =>
  groups.some((one) => NEW_VERSION.has(one));

const isSettled = ({ state }: TaskInfo): boolean => state === 'running' || state === 'finished';

/** Judges one service. A service that the agent does not list yet, or only in an earlier release, runs nothing. */
export const judge = (
  { result, spec }: Wanted,
  listed: ServiceInfo | undefined,
  tasks: TaskInfo[],
): Standing => {
  const [asked, known] = [result.release ?? listed?.release ?? '', listed?.release ?? result.release ?? ''];
  const service = known < asked ? undefined : listed;
  // Do not wait for old tasks that are still stopping.
  const own = tasks.filter(({ serviceId, state }) => service?.id === serviceId && state !== 'stopping');
  const { running = 0, desired = 0, update = null, progress = null } = service ?? {};
  const troubled = own.filter(
    (task) => !isSettled(task) || (update === 'paused' && task.message !== null && task.message !== progress),
  );
  const arrived = own.filter((task) => isSettled(task) && !task.isFormer);
  const jobs = service?.isAwaited ? arrived.filter(({ state }) => state === 'running') : [];
  // Ignore an earlier rollback if this command made no new version: the service is then as the command asked.
  const wentBack = service?.wentBack === true && makesVersion(result.changed);
  const isReplaced = known > asked;
  const isOver = ({ state, isFormer, exitCode }: TaskInfo): boolean =>
    state === 'failed' &&
    !isFormer &&
    (typeof exitCode === 'number' || spec.TaskTemplate.RestartPolicy?.Condition === 'none');
  const isLost = isReplaced || update === 'paused' || (wentBack && update === null) || troubled.some(isOver);
  const isComplete = update === null && troubled.length === 0 && jobs.length === 0 && running >= desired;
  return {
    name: service?.name ?? result.service,
    ...{ running, desired, update, wentBack, troubled, arrived, jobs, isLost, isReplaced },
    finished: arrived.filter(({ state }) => state === 'finished').length,
    isDone: service !== undefined && isComplete && !isLost,
    isWatched: service?.isWatched === true,
    progress: isReplaced ? 'another command has changed it meanwhile' : (progress ?? jobText(jobs)),
  };
};

const jobText = (jobs: readonly TaskInfo[]): string | null => (jobs.length > 0 ? 'has not ended yet' : null);

/** Pairs the specifications of a deploy with its results. */
export const wantedOf = (specs: readonly ServiceSpec[], results: readonly DeployResult[]): Wanted[] =>
  specs.flatMap((spec) => {
    const result = results.find(({ service, result }) => service === spec.Name && result !== 'removed');
    return result ? [{ result, spec }] : [];
  });
