/** Tells tasks that are late from tasks that are only on their way, as after each deploy. */

import { claimStatus } from '../../auction/claims/status.ts';
import { unfinishedFormerRun } from '../../auction/jobs/former-runs.ts';
import { hasConcurrencyLimit } from '../../auction/jobs/turns.ts';
import { awaitedDependencyOfSlot } from '../../auction/slots/dependencies.ts';
import { isWantedGeneration } from '../../auction/slots/rollout-rows.ts';
import type { TaskInfo } from '../../base/contract/services.ts';
import { slotOf } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { isRunningOrDone } from '../../base/wait/standing.ts';
import { clampToPast } from '../../membership/verdict/past.ts';
import type { Service } from '../../model/services/read.ts';
import { hasWon } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import type { ServiceReport } from '../queries/services.ts';
import { claimAgeMs } from '../queries/update.ts';

/** Each step of a first start, such as the pull, may take this long. */
const START_MS = 60_000;

/** Lists the tasks of wanted slots in which nothing runs. */
export function missingTasks({ service, info, tasks, slots }: ServiceReport): TaskInfo[] {
  if (info.running >= info.desired && !service.schedule) return [];
  const served = new Set(tasks.filter(isRunningOrDone).map(({ slot }) => slot));
  return tasks.filter(({ slot }) => !served.has(slot) && slots.has(slotOf(info.id, slot)));
}

/** True if the task has failed, was lost, or finds no host. */
export function isTaskHindered(state: State, service: Service, task: TaskInfo): boolean {
  if (isRunningOrDone(task)) return false;
  const slot = slotOf(service.id, task.slot);
  const hasSuffered = entriesOf(state.table, 'claim', slot).some(
    (claim) =>
      (claim.body.lastFailure && isWantedGeneration(state, service, slot, claim.row.group)) ||
      (hasWon(claim.body) && !claimStatus(state, claim).counts),
  );
  if (hasSuffered || task.state === 'failed') return true;
  const isRefused = task.state === 'pending' && task.message !== null;
  return isRefused && !isQueued(state, service, task) && !awaitedDependencyOfSlot(state, service, slot);
}

export function isTaskLate(state: State, service: Service, task: TaskInfo): boolean {
  if (isTaskHindered(state, service, task)) return true;
  const claims = entriesOf(state.table, 'claim', slotOf(service.id, task.slot));
  if (unfinishedFormerRun(state, service)) return false;
  // A task that has yet to listen fails by itself when its time is up (rule C57).
  const limitMs = Math.max(START_MS, task.hasHealthCheck ? 0 : (task.startLimitMs ?? 0));
  const ages = [
    Math.abs(state.wall - clampToPast(state, service.updatedAt)),
    ...claims.map((claim) => claimAgeMs(state, claim)),
  ];
  return !isQueued(state, service, task) && Math.min(...ages) > limitMs;
}

const isQueued = (state: State, service: Service, { slot, hostId }: TaskInfo): boolean =>
  hostId === null && hasConcurrencyLimit(service) && !state.openSlots.has(slotOf(service.id, slot));
