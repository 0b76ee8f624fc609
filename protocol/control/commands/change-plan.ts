/** Dry runs of single changes. As for a deploy, each is carried out on a copy of the state. */

import { candidatesOf, singleTaskRequest } from '../../auction/candidates/candidates.ts';
import { isAnyJob, isForcedUpdate } from '../../auction/jobs/former-runs.ts';
import { canRebalanceTo, rebalanceGain } from '../../auction/placement/balance.ts';
import { isRebalanceHost } from '../../auction/placement/newcomers.ts';
import { tasksMovingWith } from '../../auction/placement/volume-users.ts';
import { isWantedGeneration } from '../../auction/slots/rollout-rows.ts';
import { runningClaims } from '../../auction/slots/slots.ts';
import { taskName } from '../../auction/slots/task-name.ts';
import type { ChangePlan, ServiceChangePlan } from '../../base/contract/change-plans.ts';
import type { Failure } from '../../base/contract/errors.ts';
import type { Finding } from '../../base/contract/findings.ts';
import type { DeployedService, PlannedTask, UpdateStrategy } from '../../base/contract/results.ts';
import { CONFIRM_ALL } from '../../base/failures/consent.ts';
import { failure } from '../../base/failures/errors.ts';
import type { HostId } from '../../base/identity.ts';
import type { Command } from '../../base/input.ts';
import { slotOf } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { availabilityOf, hostName, membershipView, noteHostChanged } from '../../membership/verdict/view.ts';
import { isFailure } from '../../model/services/find.ts';
import { hasJobMode, isStopped, readService, type Service } from '../../model/services/read.ts';
import { beginCommandWrites } from '../../model/services/write.ts';
import { writeHome } from '../../model/volumes/home.ts';
import { whyDataLost } from '../../model/volumes/lost.ts';
import { volumeSources } from '../../model/volumes/of-slot.ts';
import { mayAutoMove } from '../../reconcile/containers/movable.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { serviceTasks } from '../../views/queries/tasks.ts';
import { replacementInfo } from '../../views/queries/versions.ts';
import { copyState } from './copy-state.ts';
import { planTasks } from './dry-run.ts';
import { executeCommand, withAssumedBackup } from './execute.ts';
import { setAvailability } from './hosts/host-settings.ts';
import { formerVersionRefusal } from './services/restart.ts';
import { readOnlyRefusal } from './state.ts';

export type PlannedCommand = Extract<
  Command,
  {
    command:
      | 'scale'
      | 'update'
      | 'rollback'
      | 'rollbackStack'
      | 'stop'
      | 'start'
      | 'runJob'
      | 'removeUser'
      | 'revoke'
      | 'removeInvites';
  }
>;

export function dryRunCommand(state: State, command: PlannedCommand): ChangePlan | Failure {
  if (state.commands.readOnly !== null) return readOnlyRefusal(state.commands);
  const after = copyState(state);
  const result = executeCommand(after, withAssumedBackup(command));
  if (isFailure(result)) {
    if (result.kind !== 'unconfirmed' || command.confirm === CONFIRM_ALL) return result;
    const plan = dryRunCommand(state, { ...command, confirm: CONFIRM_ALL });
    if (isFailure(plan)) return plan;
    const remarks = plan.findings.filter(({ level }) => level !== 'ask');
    return { ...plan, findings: [...(result.findings ?? []), ...remarks] };
  }
  const written = new Set(after.out.written.map(({ row }) => row.id));
  const ids = [...written].filter((id) => state.services.has(id) || readService(after.table, id));
  const plan = { services: planServices(state, after, ids), findings: findingsIn(result) };
  // The notes of a service's command repeat its findings.
  const notes: string[] = ids.length === 0 && plan.findings.length === 0 ? (Object(result).notes ?? []) : [];
  return notes.length > 0 ? { ...plan, results: notes.map((text) => ({ text })) } : plan;
}

/** A command answers with one result, or with one for each of its services. */
function findingsIn(answer: unknown): Finding[] {
  const several: DeployedService[] | undefined = Array.isArray(answer) ? answer : Object(answer).services;
  return (several?.map(({ result }) => result) ?? [Object(answer)]).flatMap(({ findings = [] }) => findings);
}

/** The copy gets a view of the hosts of its own. */
function copyForHostChange(state: State): State {
  membershipView(state);
  const after = copyState(state);
  after.membership.changed = new Set();
  return after;
}

export function dryRunAvailability(
  state: State,
  command: Extract<Command, { command: 'setAvailability' }>,
): ChangePlan | Failure {
  const after = copyForHostChange(state);
  const result = executeCommand(after, command);
  if (isFailure(result)) return result;
  noteHostChanged(after, command.host);
  const name = hostName(state, command.host);
  const isGained = ({ action, to }: PlannedTask): boolean => action !== 'keep' && to === name;
  const all = planServices(state, after, [...state.services.keys()]);
  const services = all.filter(({ tasks }) => tasks.some(isGained));
  const isNew = availabilityOf(state, command.host) !== 'active' && isRebalanceHost(after, command.host);
  return { services, findings: [], mayRebalance: isNew ? rebalancedTo(after, command.host) : [] };
}

/** Each host offers its own tasks, so which of these services move depends on who is first (rule C42). */
function rebalancedTo(state: State, host: HostId): string[] {
  const hosts = candidatesOf(state);
  const target = hosts.find((one) => one.host === host);
  const moves = [...state.services.values()]
    .filter((service) => mayAutoMove(state, service))
    .flatMap((service) => runningClaims(state, service).map(({ row }) => ({ service, row })))
    .map(({ service, row }) => ({ service, from: row.origin, item: singleTaskRequest(service, row.id) }))
    .filter(({ item }) => target && canRebalanceTo(target, item));
  const isUneven = moves.some(({ item, from }) => rebalanceGain(hosts, item, from, host) > 0);
  return isUneven ? [...new Set(moves.map(({ service }) => service.name))] : [];
}

/** Says what becomes of the tasks of a host once it is drained (rule C12). `moved`: those that left. */
export function planDrainedTasks(state: State, host: HostId, moved: ChangePlan): ServiceChangePlan[] {
  const after = copyForHostChange(state);
  beginCommandWrites(after);
  setAvailability(after, { command: 'setAvailability', host, availability: 'drain' });
  noteHostChanged(after, host);
  const name = hostName(state, host);
  const gone = new Set(moved.services.flatMap(({ tasks }) => tasks.map(({ task }) => task)));
  const planned = planTasks(state, after, [...state.services.keys()]);
  const byName = new Map([...planned.values()].flat().map((one) => [one.task, one]));
  const leaders = new Map(
    [...state.groups].map(([slot, [first]]) => [taskName(state, slot), byName.get(taskName(state, first!))]),
  );
  return [...state.services.values()].flatMap((service) => {
    if (liveTasks(state, service).every((one) => one.hostId !== host || gone.has(one.name))) return [];
    const tasks = planned.get(service.id)!.map((task): PlannedTask => {
      // A job runs to its end, and a co-located task follows its leader once that has left.
      if (hasJobMode(service.spec) || task.from !== name) return { ...task, action: 'keep', to: task.from };
      const { to, why } = leaders.get(task.task) ?? task;
      return { ...task, to, why };
    });
    const unnamed = replacementInfo(state, service).unnamed && 'empty';
    const plan = planOf(state, after, service, tasks, { stopsFirst: [], parallelism: null, unnamed });
    const stranded = tasks.filter(({ action, to }) => action === 'replace' && to === null).length;
    return { ...plan, serving: { ...plan.serving, least: Math.max(0, plan.serving.least - stranded) } };
  });
}

/** Says what the tasks do once each volume is on its host. */
export function dryRunVolumeHomes(state: State, homes: ReadonlyMap<string, HostId>): ChangePlan {
  const users = [...homes.keys()].flatMap((volume) => tasksMovingWith(state, volume));
  const after = copyState(state);
  beginCommandWrites(after);
  for (const [volume, host] of homes) writeHome(after, volume, host, true);
  const ids = [...new Set(users.map(({ service }) => service.id))];
  const inOneGo = { stopsFirst: ['data' as const], parallelism: null, unnamed: null };
  const services = planServices(state, after, ids, inOneGo);
  const lost = new Map(
    users.map(({ service, slot }) => [taskName(state, slot), whyDataLost(after, service, slot)]),
  );
  for (const task of services.flatMap(({ tasks }) => tasks)) task.why = lost.get(task.task) ?? task.why;
  return { services, findings: [] };
}

/**
 * A restart writes no row that could be tried. It takes one task at a time whatever `update_config` says, and
 * always hands volumes over. `slot` null: all tasks.
 */
export function dryRunRestart(state: State, service: Service, slot: string | null): ChangePlan | Failure {
  const tasks = liveTasks(state, service)
    .filter(({ name }) => slot === null || name === `${service.name}.${slot}`)
    .map(
      ({ name, host }): PlannedTask => ({ task: name, action: 'replace', from: host, to: host, why: null }),
    );
  if (tasks.length === 0)
    return failure('NOT_RUNNING', `no task of ${service.name} is running, so there is nothing to restart`);
  if (service.schedule)
    return failure('BUSY', `${service.name} is a scheduled job, whose runs do not restart`);
  const { unnamed, stopsFirst } = replacementInfo(state, service);
  const how: Partial<UpdateStrategy> = {
    stopsFirst: unnamed ? ['data'] : stopsFirst,
    parallelism: 1,
    delayMs: 0,
    unnamed: unnamed && 'kept',
  };
  const former = formerTaskNames(state, service).find((name) => tasks.some(({ task }) => task === name));
  if (former) return formerVersionRefusal(former);
  return { services: [planOf(state, state, service, tasks, how)], findings: [] };
}

/** A task's `isFormer` would not do, since that is also true while a release waits for its turn. */
const formerTaskNames = (state: State, service: Service): string[] =>
  liveTasks(state, service)
    .filter(({ slot, containerId }) =>
      entriesOf(state.table, 'claim', slotOf(service.id, slot)).some(
        ({ row, body }) =>
          body.containerId === containerId && !isWantedGeneration(state, service, row.id, row.group),
      ),
    )
    .map(({ name }) => name);

function planServices(before: State, after: State, ids: string[], how: Partial<UpdateStrategy> = {}) {
  return [...planTasks(before, after, ids)].flatMap(([id, tasks]) => {
    const service = after.services.get(id) ?? readService(before.table, id);
    if (!service) return [];
    // A task of a scheduled job runs to its end, unless the job is stopped (rule J1).
    const asScheduled = (task: PlannedTask): PlannedTask =>
      service.schedule && !isStopped(service) && task.action !== 'create'
        ? { ...task, action: 'keep', to: task.from }
        : task;
    return planOf(before, after, service, tasks.map(asScheduled), how);
  });
}

const liveTasks = (state: State, service: Service) =>
  serviceTasks(state, service).filter((task) => task.state === 'running' || task.state === 'unhealthy');

const replicasOf = ({ slots, autoscale }: Service) => ({
  count: slots.length,
  min: autoscale?.min,
  max: autoscale?.max,
});

function planOf(
  before: State,
  after: State,
  service: Service,
  tasks: PlannedTask[],
  how: Partial<UpdateStrategy>,
): ServiceChangePlan {
  const held = before.services.get(service.id) ?? service;
  const replacement = { ...replacementInfo(after, service), ...how };
  const live = liveTasks(before, held);
  const serving = new Set(live.flatMap(({ name, state }) => (state === 'running' ? name : [])));
  const countOf = (action: PlannedTask['action']): number =>
    new Set(tasks.flatMap((one) => (one.action === action && serving.has(one.task) ? one.task : []))).size;
  const atOnce = replacement.stopsFirst.length === 0 ? 0 : (replacement.parallelism ?? serving.size);
  const isJob = isAnyJob(after, service);
  const isNewVersion = service.generation !== held.generation;
  const isCut =
    countOf('end') > 0 || (countOf('replace') > 0 && (!isNewVersion || isForcedUpdate(after, service)));
  return {
    service: service.name,
    tasks,
    replacement,
    isNewVersion,
    serving: {
      now: serving.size,
      least: serving.size - countOf('end') - Math.min(atOnce, countOf('replace')),
    },
    hasHealthCheck: live.some(({ hasHealthCheck }) => hasHealthCheck),
    idle: isStopped(service) ? 'stopped' : service.schedule ? 'scheduled' : null,
    run: isJob && live.length > 0 ? (isCut ? 'stops' : 'finishes') : null,
    isJob,
    ...(!sameValue(replicasOf(held), replicasOf(service)) && { replicas: replicasOf(service) }),
    unmounted: [...new Set(volumeSources(held.spec))].filter((name) => !replacement.volumes.includes(name)),
  };
}
