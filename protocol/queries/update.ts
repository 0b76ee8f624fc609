/** Says what the update of a service does now, and why, from the rows that all hosts hold. */

import type { ServiceInfo } from '../contract/api.ts';
import { obstacleToReturn, versionBefore } from '../placement/return.ts';
import { allowedSlots, isGivenUp, isStopped, isUnsure, updateFailures } from '../placement/rollout-rows.ts';
import type { SlotView } from '../placement/slots.ts';
import { RUN } from '../records/claim.ts';
import { isComplete } from '../records/rollout.ts';
import { entriesOfService } from '../records/table.ts';
import type { Service } from '../services/read.ts';
import { updatePolicyOf } from '../services/update-policy.ts';
import type { State } from '../state.ts';
import type { Millis } from '../time.ts';

type Update = Required<Pick<ServiceInfo, 'update' | 'progress' | 'wentBack'>>;

export function updateInfo(state: State, service: Service, views: readonly SlotView[]): Update {
  const wentBack = service.back !== undefined;
  const failures = updateFailures(state, service);
  const isPaused = isGivenUp(service, failures.slots.size, views.length);
  if (isPaused) return { update: 'paused', progress: whyPaused(state, service, failures.why), wentBack };
  if (isStopped(state, service)) return { update: 'paused', progress: null, wentBack };
  const update = isUnderWay(state, service, views) ? 'updating' : null;
  const steps = update && stepText(state, service, views);
  const progress = service.back
    ? `${returnText(service, update !== null)}${steps ? `; ${steps}` : ''}`
    : steps;
  return { update, progress, wentBack };
}

function whyPaused(state: State, service: Service, why: string | null): string {
  const failed = why ?? 'a new task failed';
  if (updatePolicyOf(service).onFailure !== 'rollback') return `the update has stopped: ${failed}`;
  if (versionBefore(state, service) === null)
    return `the update has stopped, since no former version is kept: ${failed}`;
  const obstacle = obstacleToReturn(state, service);
  return obstacle ? `does not go back yet, since ${obstacle.why}: ${failed}` : `goes back: ${failed}`;
}

const returnText = ({ back }: Service, isOnItsWay: boolean): string =>
  `${isOnItsWay ? 'goes' : 'went'} back to the version before: ${back?.why}`;

/** True while tasks are being replaced, or the new tasks are still monitored for failures. */
function isUnderWay(state: State, service: Service, views: readonly SlotView[]): boolean {
  if (isComplete(state.table, service.id, service.generation)) return false;
  if (views.some((view) => view.older.length > 0 || isUnsure(state, view))) return true;
  const { monitorMs } = updatePolicyOf(service);
  return monitorMs > 0 && service.alike.length === 0 && hasFormerTasks(state, service);
}

const hasFormerTasks = (state: State, service: Service): boolean =>
  entriesOfService(state.table, service.id).some(
    ({ row }) => row.kind === 'claim' && row.group < service.generation,
  );

/** Null for updates that follow the default, which only wait for their tasks. */
function stepText(state: State, service: Service, views: readonly SlotView[]): string | null {
  const { onFailure, delayMs, monitorMs } = updatePolicyOf(service);
  if (onFailure === 'wait') return null;
  const allowed = allowedSlots(state, service);
  const isNew = (view: SlotView): boolean =>
    view.older.length === 0 &&
    view.holder?.row.group === service.generation &&
    view.holder.body.run === RUN.healthy;
  const done = views.filter(isNew).length;
  if (done === views.length) return `watches the new tasks for ${seconds(monitorMs)}`;
  const isWaiting = delayMs > 0 && views.every((view) => !allowed.has(view.slot) || isNew(view));
  return `${done} of ${views.length} replaced${isWaiting ? `, waits ${seconds(delayMs)} after each` : ''}`;
}

const seconds = (ms: Millis): string => `${Math.round(ms / 100) / 10} s`;
