/**
 * Records the end of a container in its claim, so that all hosts can count the crashes of a service
 * (rule C60).
 */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import { taskReasonText } from '../../auction/claims/texts.ts';
import { isDependencyDown, isHostJustLost } from '../../auction/start-order/dependency-down.ts';
import { DONE_ON_EXIT_LABEL } from '../../base/formats/service-labels.ts';
import type { FailureReason } from '../../base/reasons/reason.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { elideMiddle } from '../../base/text/shorten.ts';
import type { Millis } from '../../base/time.ts';
import type { Service } from '../../model/services/read.ts';
import { homeWithData, ownCopy } from '../../model/volumes/home.ts';
import { slotVolumes, writtenVolumesOf } from '../../model/volumes/of-slot.ts';
import { writesDatabaseIn } from '../../model/volumes/sharing.ts';
import {
  type ClaimBody,
  isHealthy,
  LATE_CRASH_MS,
  MAX_CLAIM_TEXT,
  MAX_LATE_CRASHES,
  MAX_RECORDED_CRASHES,
} from '../../rows/records/claim.ts';
import type { TaskEndKind } from './failures.ts';

/** A host notes its copy of a new volume when it first sees the container, give or take this time. */
const NOTED_MS = 1_000;

export interface TaskEnd {
  reason: FailureReason;
  kind: TaskEndKind;
  ranMs: Millis;
}

function isOwnCrash(state: State, service: Service, { kind, reason }: TaskEnd): boolean {
  if (kind !== 'crash' || reason.kind === 'container-lost' || reason.kind === 'container-removed')
    return false;
  return !isHostJustLost(state) && !isDependencyDown(state, service);
}

export function lastExitRecord(
  state: State,
  service: Service,
  { body }: ClaimEntry,
  end: TaskEnd & { retryAt: Millis },
): ClaimBody['lastExit'] {
  const at = Math.floor(state.wall);
  const { lateCrashes = [], crashes = lateCrashes, cleanEnds = 0 } = body.lastExit ?? {};
  const added = isOwnCrash(state, service, end) ? [at] : [];
  return {
    at,
    text: elideMiddle(taskReasonText(state, end.reason), MAX_CLAIM_TEXT),
    cleanEnds: end.kind === 'ended well' ? cleanEnds + 1 : 0,
    pauseMs: Math.round(end.retryAt - state.now),
    crashes: [...crashes, ...added].slice(-MAX_RECORDED_CRASHES),
    lateCrashes:
      end.ranMs < LATE_CRASH_MS ? lateCrashes : [...lateCrashes, ...added].slice(-MAX_LATE_CRASHES),
  };
}

/**
 * Records a crash while the task was initializing a new volume. Databases do that before they listen, and
 * skip the rest of that work after a crash (rule C59).
 */
export function volumeInitCrashOf(
  state: State,
  service: Service,
  { row, body }: ClaimEntry,
  end: TaskEnd,
): ClaimBody['fillCrash'] {
  const wasReady = body.listening || (isHealthy(body) && end.ranMs > state.config.tunables.trialMs);
  if (body.lastExit || wasReady || !isOwnCrash(state, service, end)) return body.fillCrash;
  const startedAt = state.wall - end.ranMs;
  const volume = writtenVolumesOf(state, service, row.id).find(
    (name) =>
      homeWithData(state, name) === null && (ownCopy(state, name)?.since ?? 0) >= startedAt - NOTED_MS,
  );
  if (volume === undefined) return undefined;
  const text = elideMiddle(taskReasonText(state, end.reason), MAX_CLAIM_TEXT);
  return { at: Math.floor(state.wall), volume: elideMiddle(volume, MAX_CLAIM_TEXT), text };
}

/**
 * True if a crash on this new volume ends the task. A database would skip the rest of its init scripts and
 * look healthy, so it starts again only if the file asks for restarts (rule C11).
 */
export function staysDownOn(state: State, service: Service, slot: Slot, volume: string): boolean {
  const { Labels, TaskTemplate } = service.spec;
  if (Labels?.[DONE_ON_EXIT_LABEL] !== 'true' || TaskTemplate.RestartPolicy) return false;
  return slotVolumes(state, service, slot).some(
    ({ name, source }) => name === volume && writesDatabaseIn(service.spec, source),
  );
}
