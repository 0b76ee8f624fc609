/**
 * Tells from the API's answers how far the tasks of a command's release have come. The outcome says whether
 * they work.
 */

import type { DeployResult, ServiceDetail, ServiceInfo, TaskInfo } from '../contract/api.ts';
import type { Problem } from '../contract/problems.ts';
import type { DeployedService } from '../contract/results.ts';
import type { ServiceSpec } from '../contract/spec.ts';
import { RUN_POLICY_LABEL } from '../formats/labels.ts';

export interface ServiceProgress {
  id: string;
  name: string;
  /** includes finished tasks */
  running: number;
  finished: number;
  desired: number;
  /** true if every task runs or has finished, and no update is under way */
  isDone: boolean;
  /** true if the service can no longer become done */
  isLost: boolean;
  /** a scheduled job: no command waits for its runs */
  isScheduled: boolean;
  /** a later command has asked for another release */
  isReplaced: boolean;
  /** only the end of the monitoring period is still missing */
  isWatched: boolean;
  update: ServiceInfo['update'];
  /** what the update does now, or why it has failed; null if there is nothing to say */
  progress: string | null;
  /** the version that this command deployed has failed, and the service was rolled back */
  wentBack: boolean;
  /** the verdict on the release that this command has asked for; absent if it has asked for none */
  deploy?: ServiceInfo['deploy'];
  /** tasks that do not run, or run an old version because the new one failed */
  troubled: TaskInfo[];
  /** tasks of the wanted release that run or have finished */
  arrived: TaskInfo[];
  /** running tasks of a job for whose end other services, or the job's own next version, are waiting */
  jobs: TaskInfo[];
  /** other services wait for this job, and it has begun a run that this command has asked for or waits for */
  hasOutput: boolean;
  /** the published ports that other programs have */
  shutPorts?: string[] | undefined;
  isStopped?: boolean;
  heldBackBy?: ServiceInfo['heldBackBy'];
  /** what was holding its update back when the deploy was undone */
  wasHeldBackBy?: ServiceInfo['heldBackBy'];
  outcome?: ServiceInfo['outcome'];
  /** the problems of the outcome that count against the command */
  problems: Problem[];
  /** the problem that keeps the service from being done although its tasks run */
  fault?: Problem | undefined;
}

/** Changes of these field groups make a new version of a service. */
const NEW_VERSION = new Set(['TaskTemplate', 'HostPorts']);

export const groupsChangeGeneration = (groups: readonly string[]): boolean =>
  groups.some((one) => NEW_VERSION.has(one));

export const isRunningOrDone = ({ state }: TaskInfo): boolean => state === 'running' || state === 'finished';

/** True for a replica that `autoscale` has added and that has no host. No release waits for it (rule U21). */
export const isUnplacedAddedTask = ({ state, slot, autoscale }: TaskInfo): boolean =>
  state === 'pending' && autoscale !== undefined && Number(slot) > autoscale.min;

/**
 * Judges one service. A service that the agent does not list yet, or only in an earlier release, runs
 * nothing.
 * `wasForward`: an earlier answer has shown the command's release before any rollback.
 */
export const assessProgress = (
  { result, spec }: DeployedService,
  listed: ServiceInfo | undefined,
  tasks: TaskInfo[],
  wasForward = false,
): ServiceProgress => {
  const [asked, known] = [result.release ?? listed?.release ?? '', listed?.release ?? result.release ?? ''];
  const service = known < asked ? undefined : listed;
  const isScheduled = service?.schedule !== undefined;
  const awaited = isScheduled || service?.isWithdrawn ? undefined : service;
  // Do not wait for old tasks that are still stopping.
  const all = tasks.filter(({ serviceId, state }) => awaited?.id === serviceId && state !== 'stopping');
  const own = all.filter((task) => !isUnplacedAddedTask(task));
  const { running = 0, desired = 0, update = null, progress = null } = awaited ?? {};
  const isShort = running < desired - (all.length - own.length);
  const troubled = own.filter(
    (task) =>
      !isRunningOrDone(task) || (update === 'paused' && task.message !== null && task.message !== progress),
  );
  const arrived = own.filter((task) => isRunningOrDone(task) && !task.isFormer);
  const jobs = own.filter(
    ({ state, isFormer }) =>
      state === 'running' && (isFormer ? service?.awaitsFormerRun : service?.isAwaited),
  );
  // Ignore an earlier rollback if this command made no new version: the service is then as the command asked.
  const deploy = deployOf(result, service);
  const wentBack = deploy ? deploy.verdict === 'undone' : service?.wentBack === true && wasForward;
  const isReplaced = known > asked;
  // A task that has gone back to its previous version gets the time to start, so that the command can say
  // what runs.
  const isReturning =
    progress === null && isShort && own.length > 0 && own.every(({ state }) => state !== 'failed');
  const hasStopped = update === 'paused' && !isReturning;
  const hasFailedTask = troubled.some((task) => hasFailedForGood(task, spec));
  const hasFailed = deploy?.verdict === 'failed' && deploy.isCause === true && !isReturning;
  const isLost = isReplaced || hasStopped || (wentBack && update === null) || hasFailedTask || hasFailed;
  const hasFormer = own.some(({ state, isFormer }) => state === 'running' && isFormer);
  const surplus = own.find(({ isSurplus }) => isSurplus);
  const isComplete = !update && troubled.length + jobs.length === 0 && !isShort && !hasFormer && !surplus;
  return {
    id: result.id,
    hasOutput: service?.isAwaited === true && hasBegun({ result, spec }, own) && !isReplaced,
    name: service?.name ?? result.service,
    ...(service?.shutPorts && { shutPorts: service.shutPorts }),
    ...(service?.heldBackBy && { heldBackBy: service.heldBackBy }),
    outcome: service?.outcome,
    problems: [],
    ...(service?.stopped && { isStopped: true }),
    running,
    desired,
    update,
    wentBack,
    ...(deploy && { deploy }),
    troubled,
    arrived,
    jobs,
    isLost,
    isReplaced,
    isScheduled,
    finished: arrived.filter(({ state }) => state === 'finished').length,
    isDone: service !== undefined && isComplete && !isLost,
    isWatched: service?.isWatched === true,
    progress: isReplaced
      ? 'another command has changed it in the meantime'
      : (progress ?? restText(jobs, hasFormer, surplus) ?? (hasFailed ? deploy.why : null) ?? null),
  };
};

function hasBegun({ result, spec }: DeployedService, tasks: readonly TaskInfo[]): boolean {
  const isNew = result.result === 'created' || groupsChangeGeneration(result.changed);
  // A new version of a job with `runs: once` may never get a container.
  const started =
    spec.Labels?.[RUN_POLICY_LABEL] === 'once' ? tasks.filter((task) => task.containerId) : tasks;
  return started.some(({ isFormer, state }) => isFormer === false && (isNew || state !== 'finished'));
}

/** A later deploy may have taken this one over. An agent that does not know it yet shows it as open. */
function deployOf({ deploy: id }: DeployResult, service: ServiceInfo | undefined): ServiceInfo['deploy'] {
  if (id === undefined) return undefined;
  return service?.deploy && service.deploy.id >= id ? service.deploy : { id, verdict: 'open' };
}

const hasFailedForGood = ({ state, isFormer, exitCode }: TaskInfo, spec: DeployedService['spec']): boolean =>
  state === 'failed' &&
  !isFormer &&
  (typeof exitCode === 'number' || spec.TaskTemplate.RestartPolicy?.Condition === 'none');

const restText = (jobs: readonly TaskInfo[], hasFormer: boolean, surplus?: TaskInfo): string | null => {
  if (surplus) return `${surplus.name} ${surplus.message}, unless you pass --allow-downtime`;
  if (jobs.length > 0) return 'has not finished yet';
  return hasFormer ? 'tasks of a previous version are still running' : null;
};

/** Pairs the specifications of a deploy with its results. */
export const pairSpecsWithResults = (
  specs: readonly ServiceSpec[],
  results: readonly DeployResult[],
): DeployedService[] =>
  specs.flatMap((spec) => {
    const result = results.find(({ service, result }) => service === spec.Name && result !== 'removed');
    return result ? [{ result, spec }] : [];
  });

/** For a command that waits for a service without changing it. */
export const unchangedService = ({ id, name, spec }: ServiceDetail): DeployedService => ({
  result: { id, service: name, result: 'unchanged', changed: [] },
  spec,
});
