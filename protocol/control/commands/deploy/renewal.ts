/** Runs failed tasks again, and completes the results of commands that make releases. */

import { isRunOnceJobDone } from '../../../auction/jobs/once.ts';
import {
  generationRolledBackTo,
  isStateful,
  wantedVersionClaims,
} from '../../../auction/slots/rollout-rows.ts';
import { slotsWhenStarted } from '../../../auction/slots/slots.ts';
import type { DeployedService, DeployResult } from '../../../base/contract/results.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { DONE_ON_EXIT_LABEL, RUN_POLICY_LABEL } from '../../../base/formats/labels.ts';
import { isStoppedAndRemoved } from '../../../base/formats/stop.ts';
import type { Command, DeployCommand } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { groupsChangeGeneration } from '../../../base/wait/standing.ts';
import { SERVICE_GROUPS } from '../../../model/services/join.ts';
import { latestReleaseId, readService, type Service } from '../../../model/services/read.ts';
import { askedRelease } from '../../../model/services/releases/list.ts';
import { isOpen } from '../../../model/services/releases/record.ts';
import { writeGroup } from '../../../model/services/write.ts';
import { RENEW_ANONYMOUS_GROUP } from '../../../model/volumes/anonymous.ts';
import { updateProgressInfo } from '../../../views/queries/update.ts';
import { chooseVolumeHomes } from '../../change/homes.ts';
import { hasFailedTask, withNewContainers } from '../../change/renewal.ts';
import type { ChangeStep } from '../../guards/change.ts';
import { addNotes } from '../../notes/findings.ts';
import type { WritingCommand } from '../execute.ts';
import { storeAllowDowntime } from '../services/downtime.ts';
import { decideRerun } from './defaults.ts';

/**
 * Forces new containers if a task has failed for good, so that it runs again although the file is unchanged.
 */
export function withFailedRerun(state: State, held: Service | undefined, spec: ServiceSpec): ServiceSpec {
  if (!held) return spec;
  const slots = slotsWhenStarted(state, held);
  // Another try costs a task without data only a short pause (rule D8).
  const isPutBack =
    slots.some((slot) => generationRolledBackTo(state, held, slot)) && !isStateful(state, held);
  return hasFailedTask(state, held) || isPutBack ? withNewContainers(state, held, spec) : spec;
}

/**
 * True if the update has stopped, and exit code 0 is no longer a failure. The version then gets a fresh try.
 */
function mayFinishNow(state: State, held: Service, spec: ServiceSpec): boolean {
  if (held.spec.Labels?.[DONE_ON_EXIT_LABEL] || !spec.Labels?.[DONE_ON_EXIT_LABEL] || held.next?.spec)
    return false;
  return updateProgressInfo(state, held).update === 'paused';
}

/**
 * True if a task has finished for lack of `restart`, and the file now has that key. `always` changes nothing
 * in the task template.
 */
function isRevived(state: State, { services }: DeployCommand, held: Service, spec: ServiceSpec): boolean {
  if (!held.spec.Labels?.[DONE_ON_EXIT_LABEL] || spec.Labels?.[DONE_ON_EXIT_LABEL]) return false;
  if (!services.find(({ Name }) => Name === spec.Name)?.TaskTemplate.RestartPolicy) return false;
  return slotsWhenStarted(state, held).some((slot) =>
    wantedVersionClaims(state, held, slot).some(({ body }) => body.finished),
  );
}

/** True if a deploy asks for new containers of a service, even if its specification is unchanged. */
export function wantsNewContainers(
  state: State,
  command: DeployCommand,
  held: Service,
  spec: ServiceSpec,
): boolean {
  if (isRunOnceJobDone(state, held, spec)) return false;
  if (isStoppedAndRemoved(held.spec)) return true;
  const isNamed = command.named?.includes(spec.Name);
  if (command.renew && (isNamed ?? true)) return true;
  if (isRevived(state, command, held, spec) || mayFinishNow(state, held, spec)) return true;
  if (command.rerun && isNamed) return hasFinished(state, held);
  return decideRerun(state, command, held, spec) === 'yes' && hasFinished(state, held);
}

/** Lists the jobs of a deploy's stack that are to run again by their stored definitions. */
export function jobsToRerun(state: State, command: Command): Service[] {
  if (command.command !== 'deploy' || command.stack === null) return [];
  const members = [...state.services.values()].filter(({ stack }) => stack === command.stack);
  return members.filter(
    (one) => decideRerun(state, command, one, one.spec) === 'yes' && hasFinished(state, one),
  );
}

const WHY_SKIPPED =
  'its name or command suggests that it seeds or resets data: write `x-shoal: {runs: once}` to confirm that, or `always` to run it in each deploy';

/**
 * Names each job that is not run again, although its bind mount may hold new work. `results` begin with those
 * of `steps`.
 */
export function noteSkippedJobs(
  state: State,
  command: DeployCommand,
  steps: readonly ChangeStep[],
  results: DeployResult[],
): void {
  for (const [at, { held, spec }] of steps.entries()) {
    const { service, changed } = results[at]!;
    if (!held) continue;
    const repeat = decideRerun(state, command, held, spec);
    if (repeat === 'yes' || repeat === 'no') continue;
    if (groupsChangeGeneration(changed) || !hasFinished(state, held)) continue;
    const cause = spec.Labels?.[RUN_POLICY_LABEL] ? '' : ' for its bind mount';
    addNotes(results[at], 'skipped-job', [`${service} is not run again${cause}, since ${WHY_SKIPPED}`]);
  }
}

/** True if all tasks of a service without a schedule have ended for good. */
function hasFinished(state: State, service: Service): boolean {
  const claims = slotsWhenStarted(state, service).map((slot) => wantedVersionClaims(state, service, slot));
  const isOver = claims.every((ofSlot) => ofSlot.some(({ body }) => body.finished));
  return !service.schedule && claims.length > 0 && isOver;
}

/** Ends a command whose rows are written: completes its results, and gives new volumes their homes. */
export function completeCommand(state: State, command: WritingCommand, answer: unknown): void {
  completeResults(state, command, answer);
  const found = 'volumes' in command ? command.volumes?.found : undefined;
  const lacking = 'platforms' in command ? command.platforms?.lacking : undefined;
  chooseVolumeHomes(state, found, lacking);
}

/** Adds its release to each result, and stores how long the command wants new tasks watched (rule C28). */
function completeResults(state: State, command: Command, answer: unknown): void {
  const monitorMs = 'monitorMs' in command ? command.monitorMs : undefined;
  for (const result of resultsIn(command, answer)) {
    if (monitorMs !== undefined && (result.result === 'created' || result.result === 'updated'))
      writeGroup(state, result.id, SERVICE_GROUPS.monitor, monitorMs);
    if (command.allowDowntime) storeAllowDowntime(state, result.id);
    const after = readService(state.table, result.id);
    if (!after || result.result === 'removed') continue;
    result.release = latestReleaseId(after);
    const asked = askedRelease(after.releases);
    if (asked && isOpen(asked)) result.deploy = asked.id;
    const isNew = result.result === 'created' || groupsChangeGeneration(result.changed);
    if (
      isNew &&
      command.command === 'deploy' &&
      (command.renewAnonymous || isStoppedAndRemoved(state.services.get(result.id)?.spec)) &&
      command.services.some(({ Name }) => Name === after.ownName)
    )
      writeGroup(state, result.id, RENEW_ANONYMOUS_GROUP, result.release);
  }
}

function resultsIn({ command }: Command, answer: unknown): DeployResult[] {
  if (command === 'deploy') return answer as DeployResult[];
  if (command === 'rollbackStack')
    return (answer as { services: DeployedService[] }).services.map(({ result }) => result);
  if (command === 'setFile') return (answer as { updated: DeployResult[] }).updated;
  return command === 'update' || command === 'rollback' ? [answer as DeployResult] : [];
}
