/**
 * Reads the stored results of a backup plan, and decides when its next backup is due or late (rules G1, G4).
 */

import type { State } from '../../base/state.ts';
import { MAX_DATE_MS, type Millis } from '../../base/time.ts';
import { flag, integer, list, nullable, object, optional, text } from '../../base/wire/shape.ts';
import { clampToPast } from '../../membership/verdict/past.ts';
import { hostState } from '../../membership/verdict/view.ts';
import { whyBackupsPaused } from '../../model/objects/mesh-backup.ts';
import { loadObject } from '../../model/objects/store.ts';
import { backupRequestType } from '../../model/objects/types/backup-request.ts';
import { unixMsShape } from '../../model/objects/types/shapes.ts';
import { scheduleNow, ticksAround } from '../../model/schedules/ticks.ts';
import type { CronCalendar, Schedule } from '../../model/services/schedule.ts';
import { type DutySubject, MAX_DUTY_ERROR_LENGTH, readDuty } from '../../rows/records/duty.ts';
import { type BackupPlan, stackPlansInMeshRepo } from './plans.ts';

export const MAX_LISTED_BACKUPS = 100;
export const MAX_DELETED_BACKUPS = 20;
export const MAX_GONE_BACKUP_IDS = 2_000;
export const SHORT_BACKUP_ID_LENGTH = 8;
const id = text(64);
const listed = object({
  id,
  at: unixMsShape,
  dataAt: optional(unixMsShape),
  isBeforeRelease: optional(flag),
  /** it has the anonymous volumes that were written by then */
  coversAnonymous: optional(flag),
});

const shape = object({
  /** when the mesh first saw this plan */
  since: unixMsShape,
  /** the number of failed tries before the latest one; null once a try has succeeded */
  begun: nullable(integer()),
  /**
   * the id of the last operator's request that an attempt has taken up, and whether it may create the
   * repository again
   */
  asked: nullable(id),
  mayInit: flag,
  /** true while the attempts are for a release, until one has succeeded */
  isForRelease: optional(flag),
  /** the last backup before a release, with the checksum of the release that it has saved */
  beforeRelease: optional(object({ at: unixMsShape, endedAt: unixMsShape, release: id })),
  /**
   * if `last` was made before a release: the start of the last other backup, since only those cover ticks
   * (rule G15)
   */
  coveredAt: optional(unixMsShape),
  last: nullable(
    object({
      id,
      at: unixMsShape,
      tookMs: integer(),
      pauseMs: integer(),
      bytes: integer(),
      addedBytes: integer(),
      warning: nullable(text(MAX_DUTY_ERROR_LENGTH)),
      deleted: optional(list(listed, MAX_DELETED_BACKUPS)),
    }),
  ),
  /** why the last backup lacks data of the hosts' own disks, so that it counts as failed */
  gap: optional(text(MAX_DUTY_ERROR_LENGTH)),
  /** successes in a row that had a warning */
  warnings: integer(),
  count: integer(),
  backups: list(listed, MAX_LISTED_BACKUPS),
  /**
   * for the mesh: the short ids of the stacks' backups that it has deleted, which their own lists may still
   * have
   */
  gone: optional(list(id, MAX_GONE_BACKUP_IDS)),
});
export type BackupMemory = ReturnType<typeof shape>;

export const BACKUP_MEMORY = { type: 'backup', shape };

const scheduleOf = ({ settings }: BackupPlan): Schedule => ({
  expression: settings.schedule,
  zone: settings.timezone ?? 'UTC',
  timeoutMs: 0,
});

export const backupTicks = (state: State, plan: BackupPlan): ReturnType<typeof ticksAround> =>
  ticksAround(state.calendar, scheduleOf(plan), scheduleNow(state));

/** Returns a time at which the plan certainly existed. */
export const planFirstSeenAt = ({ members, isOfMesh, since }: BackupPlan): Millis =>
  isOfMesh ? since : Math.min(...members.map(({ service }) => service.updatedAt));

/**
 * Ticks up to this time need no backup. A stack that was removed and deployed again does not catch up on the
 * ticks in between.
 */
function coveredUntil(state: State, plan: BackupPlan, memory: BackupMemory | null): Millis {
  const now = scheduleNow(state);
  const times = [
    memory?.since ?? planFirstSeenAt(plan),
    memory?.coveredAt ?? memory?.last?.at ?? 0,
    plan.since,
  ];
  return Math.max(...times.map((at) => clampToPast(state, at, now)));
}

export const backupMemory = ({ table }: State, plan: DutySubject): BackupMemory | null =>
  readDuty(table, BACKUP_MEMORY, plan)?.memory ?? null;

/**
 * `request` is an operator's request that no attempt has taken up yet. `isDue` is true if a tick has no
 * backup yet.
 */
export function backupDemand(state: State, plan: BackupPlan) {
  const memory = backupMemory(state, plan);
  const latest = loadObject(state, backupRequestType, plan.name);
  const request = latest?.plan === plan.id && latest.id !== memory?.asked ? latest : null;
  return { request, isDue: backupTicks(state, plan).latest > coveredUntil(state, plan, memory) };
}

/** The mesh's own snapshot comes last, but a stack that fails or is late does not hold it up (rule U12). */
export const awaitsStackBackups = (state: State, { kind }: BackupPlan): boolean =>
  kind === 'mesh' &&
  stackPlansInMeshRepo(state).some((plan) => {
    const { error, isRunning, isLate } = backupStatus(state, plan);
    const { request, isDue } = backupDemand(state, plan);
    return (request !== null && !request.isRenewal) || (!isLate && (isRunning || (isDue && error === null)));
  });

const MAX_GRACE_MS = 3_600_000;
/**
 * The last deadline of each plan, since the calendar may take a millisecond and problems are listed each
 * second.
 */
const deadlines = new WeakMap<CronCalendar, Map<string, { key: string; at: Millis }>>();

/**
 * A backup is late an hour after its tick, or three intervals if that is less, plus twice the time that the
 * last one took.
 */
function lateAt(state: State, plan: BackupPlan, memory: BackupMemory | null): Millis {
  const { calendar } = state;
  const { expression, zone } = scheduleOf(plan);
  const covered = coveredUntil(state, plan, memory);
  const known = deadlines.get(calendar) ?? new Map<string, { key: string; at: Millis }>();
  deadlines.set(calendar, known);
  const key = `${zone} ${expression} ${covered}`;
  let held = known.get(plan.name);
  if (held?.key !== key) {
    const tick = calendar.next(expression, zone, covered) ?? MAX_DATE_MS;
    const intervalMs = (calendar.next(expression, zone, tick) ?? MAX_DATE_MS) - tick;
    held = { key, at: tick + Math.min(MAX_GRACE_MS, 3 * intervalMs) };
    known.set(plan.name, held);
  }
  return held.at + 2 * (memory?.last?.tookMs ?? 0);
}

export interface BackupStatus {
  memory: BackupMemory | null;
  /** the failure of the last try, and the number of failures in a row */
  error: string | null;
  tries: number;
  isRunning: boolean;
  isLate: boolean;
}

export function backupStatus(state: State, plan: BackupPlan): BackupStatus {
  const duty = readDuty(state.table, BACKUP_MEMORY, plan);
  const memory = duty?.memory ?? null;
  const isOverdue = scheduleNow(state) > lateAt(state, plan, memory);
  const isExcused = () =>
    whyBackupsPaused(state, plan.settings.to) === null && !duty?.error && awaitsStackBackups(state, plan);
  return {
    memory,
    error: duty?.error ?? null,
    tries: duty?.tries ?? 0,
    isRunning: duty !== null && memory?.begun === duty.tries && hostState(state, duty.host) === 'alive',
    isLate: isOverdue && !isExcused(),
  };
}

/** The failure of a backup that has saved all that it could. */
export const backupGapError = ({ memory }: BackupStatus): string | null =>
  memory?.gap
    ? `${memory.gap}. The rest is saved, and the backup fails until \`exclude\` or \`data\` decides`
    : null;
