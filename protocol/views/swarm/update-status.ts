/**
 * The update status of a service in Swarm's terms. The docker command waits until this status says that the
 * update is over.
 */

import { lastFailureText } from '../../auction/claims/texts.ts';
import { wantedVersionClaims } from '../../auction/slots/rollout-rows.ts';
import type { SlotView } from '../../auction/slots/slots.ts';
import { awaitsUpdateTurn, slotViewsOf } from '../../auction/updates/watch.ts';
import type { State } from '../../base/state.ts';
import { hlcOfStamp, type Millis } from '../../base/time.ts';
import { problemLine } from '../../base/wait/scope.ts';
import { clampToPast } from '../../membership/verdict/past.ts';
import { serviceChangedAt } from '../../model/services/auto-release.ts';
import { lastServiceEdit } from '../../model/services/last-edit.ts';
import { hasJobMode, type Service } from '../../model/services/read.ts';
import { isAskedFor, isOpen } from '../../model/services/releases/record.ts';
import { monitorTimesOf, updatePolicyOf } from '../../model/services/update-policy.ts';
import { isHealthy } from '../../rows/records/claim.ts';
import { isRolloutComplete } from '../../rows/records/rollout.ts';
import { serviceReport } from '../queries/services.ts';
import { claimAgeMs, updateProgressInfo } from '../queries/update.ts';
import { releaseOutcomeOf } from '../release/outcome.ts';
import { swarmDateText } from './objects.ts';

export interface SwarmUpdateStatus {
  State: string;
  StartedAt: string;
  CompletedAt?: string;
  Message: string;
}

/**
 * An update counts as complete this long after its last task. The docker command must see all tasks run
 * before that.
 */
const SETTLE_MS = 2_000;

/**
 * Undefined if the last change has replaced no container. With `completed`, the docker command would not wait
 * for new replicas.
 */
export function swarmUpdateStatus(
  state: State,
  service: Service,
  views: readonly SlotView[],
): SwarmUpdateStatus | undefined {
  if (hasJobMode(service.spec)) return undefined;
  const { stamp, isRollback, hasFailed } = lastServiceEdit(state.table, service);
  const { update, progress } = updateProgressInfo(state, service, views);
  const begun = hlcOfStamp(service.generation);
  const isOfLastEdit = isRollback || (begun >= stamp && begun > hlcOfStamp(service.id));
  if (update === null && !isOfLastEdit) return undefined;
  const startedAt =
    hasFailed && service.back
      ? service.back.at
      : serviceChangedAt(state.table, service.id, isRollback ? stamp : begun);
  const [word, prefix] = isRollback ? ['rollback', 'rollback_'] : ['update', ''];
  const status = (State: string, Message: string): SwarmUpdateStatus => ({
    State,
    StartedAt: swarmDateText(clampToPast(state, startedAt)),
    Message,
  });
  const isDone =
    update === null &&
    (isRolloutComplete(state.table, service.id, service.generation) ||
      views.every(({ holder }) => isHealthy(holder?.body)));
  const why = isDone ? null : whyPaused(state, service, views, update === 'paused');
  // Until the steward has noted a failure, the progress only counts the replaced tasks.
  if (why !== null) return status(`${prefix}paused`, update === 'paused' ? (progress ?? why) : why);
  const steps = [startedAt, ...firstHealthyAt(views)].map((at) => clampToPast(state, at));
  const completedAt = Math.max(...steps) + SETTLE_MS;
  if (!isDone || state.wall < completedAt)
    return status(isRollback ? 'rollback_started' : 'updating', progress ?? `${word} in progress`);
  return {
    ...status(`${prefix}completed`, progress ?? `${word} completed`),
    CompletedAt: swarmDateText(completedAt),
  };
}

/** Once all tasks run, the docker command verifies them for this long, unless the service has a `monitor`. */
const VERIFY_MS = 5_000;

/**
 * True while the docker command must not see the new tasks run, since its own verification would end before
 * the watch of the first one (rule C28).
 */
export function mustDelayDockerVerify(state: State, service: Service): boolean {
  const verifyMs = updatePolicyOf(service).monitorMs || VERIFY_MS;
  const earlyMs = monitorTimesOf(service, state.config.tunables).firstMs - verifyMs;
  if (earlyMs <= 0 || hasJobMode(service.spec)) return false;
  const views = slotViewsOf(state, service);
  const isYoung = ({ holder }: SlotView): boolean =>
    holder?.row.group === service.generation && claimAgeMs(state, holder) < earlyMs;
  return views.every(isYoung) && updateProgressInfo(state, service, views).update === 'updating';
}

/**
 * By default an update waits for a failing task. That counts as paused, or the docker command would wait for
 * ever.
 */
function whyPaused(
  state: State,
  service: Service,
  views: readonly SlotView[],
  isStopped: boolean,
): string | null {
  const { onFailure } = updatePolicyOf(service);
  // The judge may be about to undo the update, and clients should wait for that.
  if (onFailure === 'rollback' && service.releases.some((one) => isOpen(one) && isAskedFor(one))) return null;
  // Docker's clients cannot tell whether the problem of a domain is older than their command.
  const { problems } = releaseOutcomeOf(state, serviceReport(state, service));
  const fatal = problems.find(({ weight, subject }) => weight === 'fails' && subject.type === 'service');
  if (fatal && !isStopped && !service.back && !service.next?.spec && onFailure !== 'continue')
    return problemLine(fatal);
  if (!isStopped && onFailure !== 'wait') return null;
  const [failed] = views
    .filter(({ holder }) => !isHealthy(holder?.body))
    .filter(({ slot }) => isStopped || !awaitsUpdateTurn(state, service, slot))
    .flatMap(({ slot }) =>
      wantedVersionClaims(state, service, slot).flatMap(({ body }) => body.lastFailure ?? []),
    )
    .filter(({ isExcused }) => !isExcused);
  if (failed) return `a new task has failed: ${lastFailureText(state, failed)}`;
  return isStopped ? 'a new task has failed' : null;
}

/** Leaves out tasks that were restarted or taken over, since that may be long after the update. */
const firstHealthyAt = (views: readonly SlotView[]): Millis[] =>
  views.flatMap(({ holder }) => (holder?.body.term === 0 && !holder.body.attempts ? holder.body.since : []));
