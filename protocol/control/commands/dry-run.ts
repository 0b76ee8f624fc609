/**
 * Answers what a deploy would do, and does nothing: the command is carried out on a copy of the state. So the
 * same code decides as in a real deploy.
 */

import { isClaimLost } from '../../auction/claims/status.ts';
import { mayBeCreatedByTask } from '../../auction/filters/feasible.ts';
import { isRunOnceJob, storedJobSuccess, successClaimIn } from '../../auction/jobs/once.ts';
import { type Nomination, nominate } from '../../auction/placement/nominate.ts';
import type { SlotView } from '../../auction/slots/slots.ts';
import { taskName } from '../../auction/slots/task-name.ts';
import { slotViewsOf } from '../../auction/updates/watch.ts';
import type { Failure } from '../../base/contract/errors.ts';
import type { DeployResult, PlannedTask, ServiceDeployPlan } from '../../base/contract/results.ts';
import type { HostRequirement } from '../../base/engine.ts';
import type { HostId } from '../../base/identity.ts';
import type { DeployCommand } from '../../base/input.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { specDifferences } from '../../model/services/differences.ts';
import { isFailure } from '../../model/services/find.ts';
import { colocationLeader, findColocationGroups } from '../../model/services/groups.ts';
import { hostRequirementsOf } from '../../model/services/options/index.ts';
import { readService, type Service } from '../../model/services/read.ts';
import { nextReleaseOf } from '../../model/services/releases/next.ts';
import { volumeSources } from '../../model/volumes/of-slot.ts';
import { specsChangedBy } from '../../model/volumes/search.ts';
import { isClaimActive } from '../../rows/records/claim.ts';
import { entriesOf, entriesOfService } from '../../rows/records/table.ts';
import { oldReleasePartsField } from '../../views/queries/kept.ts';
import { whyUnplaceable } from '../../views/queries/open-task.ts';
import { applyPendingRelease } from '../change/release.ts';
import { addNotes } from '../notes/findings.ts';
import { addNextRunNote } from '../notes/next-run.ts';
import { copyState } from './copy-state.ts';
import { executeCommand, withAssumedBackup } from './execute.ts';
import { readOnlyRefusal } from './state.ts';

/**
 * For each host, the requirements of `requirementsToCheck` that it does not meet. Null: the host has not
 * answered.
 */
export type UnmetByHost = ReadonlyMap<HostId, readonly HostRequirement[] | null>;

/**
 * Lists the requirements to ask the hosts for, since they check only those of stored services by themselves
 * (rule C30). A path that a service of the deploy may still create is left out.
 */
export function requirementsToCheck(state: State, command: DeployCommand): HostRequirement[] {
  const specs = specsChangedBy(state, command);
  const written = specs.flatMap(volumeSources);
  return [...new Set(specs.flatMap(hostRequirementsOf))].filter((one) => !mayBeCreatedByTask(one, written));
}

export function dryRunDeploy(
  state: State,
  command: DeployCommand,
  lacks: UnmetByHost = new Map(),
): ServiceDeployPlan[] | Failure {
  if (state.commands.readOnly !== null) return readOnlyRefusal(state.commands);
  const after = copyState(state);
  after.foundLacks = lacks;
  const results = executeCommand(after, withAssumedBackup({ ...command, isPlan: true })) as
    | DeployResult[]
    | Failure;
  if (isFailure(results)) return results;
  const kept = new Map(
    results.map(({ id }) => [id, oldReleasePartsField(after, readService(after.table, id))]),
  );
  const removed = results.flatMap(({ id, result }) => (result === 'removed' ? id : []));
  const tasks = planTasks(state, after, [...kept.keys()], removed);
  return results.map(({ deploy: _, ...result }) => {
    const planned = tasks.get(result.id) ?? [];
    const service = after.services.get(result.id);
    addNextRunNote(after, result);
    if (service) addNotes(result, 'unchecked-host', uncheckedNotes(state, service, planned, lacks));
    return {
      ...result,
      ...kept.get(result.id),
      differences: specDifferences(state.services.get(result.id)?.spec, service?.spec),
      tasks: planned,
    };
  });
}

/**
 * Says what becomes of the tasks of these services, by their ids. `after` is a copy of `before` in which a
 * command has written its rows, and this brings its services up to date.
 */
export function planTasks(
  before: State,
  after: State,
  ids: readonly string[],
  removed: readonly string[] = [],
): Map<string, PlannedTask[]> {
  for (const id of ids) {
    const next = nextReleaseOf(after.table, id);
    if (next) applyPendingRelease(after, id, next);
    const service = removed.includes(id) ? undefined : readService(after.table, id);
    if (service) after.services.set(id, service);
    else after.services.delete(id);
  }
  after.groups = findColocationGroups(after.services);
  // All hosts place services in the order of their ids, since each service counts as load for the next.
  // Co-located tasks come after their leaders.
  const rank = (id: string): string => `${isFollower(after, id) ? 1 : 0}${id}`;
  const ordered = ids.toSorted((a, b) => (rank(a) < rank(b) ? -1 : 1));
  return new Map(ordered.map((id) => [id, tasksAfter(before, after, id)]));
}

/** Names the hosts that would get a task, but have not told whether they meet its requirements. */
function uncheckedNotes(
  state: State,
  service: Service,
  planned: PlannedTask[],
  lacks: UnmetByHost,
): string[] {
  if (service.requirements.length === 0) return [];
  return [...lacks]
    .flatMap(([host, found]) => (found === null ? hostName(state, host) : []))
    .filter((name) => planned.some(({ action, to }) => action !== 'keep' && to === name))
    .map(
      (name) =>
        `${service.name}: ${name} did not report whether it has the files and devices that the service needs`,
    );
}

const isFollower = (state: State, id: string): boolean =>
  state.services.get(id)?.slots.some((slot) => colocationLeader(state, slot) !== slot) ?? false;

function tasksAfter(before: State, after: State, id: string): PlannedTask[] {
  const service = after.services.get(id);
  const views = service ? slotViewsOf(after, service) : [];
  const open = views.filter(({ holder }) => holder === undefined).map(({ slot }) => slot);
  const nominations = new Map(
    service && open.length > 0
      ? nominate(after, service, open).map((one): [Slot, Nomination] => [one.slot, one])
      : [],
  );
  for (const { slot, expected } of nominations.values())
    after.openSlots.set(slot, { since: after.now, expected });
  const wanted = views.map((view) => plannedTask(after, service!, view, nominations.get(view.slot)));
  return [...wanted, ...endedTasks(before, id, new Set(views.map(({ slot }) => slot)))];
}

function plannedTask(
  state: State,
  service: Service,
  { slot, holder, older, leaving }: SlotView,
  nomination: Nomination | undefined,
): PlannedTask {
  const name = (host: HostId | null | undefined): string | null => (host ? hostName(state, host) : null);
  const task = taskName(state, slot);
  const kept = holder ?? (isRunOnceJob(service.spec) ? successClaimIn(state, service, slot) : undefined);
  if (kept || !nomination || storedJobSuccess(state, service))
    return { task, action: 'keep', from: name(kept?.row.origin), to: name(kept?.row.origin), why: null };
  const former = older[0] ?? leaving[0];
  return {
    task,
    action: former ? 'replace' : 'create',
    from: name(former?.row.origin),
    to: name(nomination.expected),
    why: whyUnplaceable(state, service, nomination),
  };
}

/** Tasks that run now, and that the service would not want any more. */
function endedTasks(state: State, id: string, wanted: ReadonlySet<Slot>): PlannedTask[] {
  const claimed = entriesOfService(state.table, id).filter(({ row }) => row.kind === 'claim');
  const slots = [...new Set(claimed.map(({ row }) => row.id))].filter((slot) => !wanted.has(slot));
  return slots.flatMap((slot) =>
    entriesOf(state.table, 'claim', slot)
      .filter((entry) => isClaimActive(entry.body) && !isClaimLost(state, entry))
      .map(({ row }) => ({
        task: taskName(state, slot),
        action: 'end',
        from: hostName(state, row.origin),
        to: null,
        why: null,
      })),
  );
}
