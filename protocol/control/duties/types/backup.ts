/**
 * Begins the backup of a stack or volume at each tick and at an operator's request, until one has succeeded
 * (rule G1).
 */

import { shortList } from '../../../base/text/few-of.ts';
import { elideMiddle } from '../../../base/text/shorten.ts';
import { formatUtc } from '../../../base/words/volume-info.ts';
import { emitEvent } from '../../../membership/verdict/mesh-event.ts';
import { whyBackupsPaused } from '../../../model/objects/mesh-backup.ts';
import { scheduleNow } from '../../../model/schedules/ticks.ts';
import { MAX_DUTY_ERROR_LENGTH, readDuty } from '../../../rows/records/duty.ts';
import { stackReleaseChecksum } from '../../../views/backups/before-release.ts';
import { type BackupPlan, backupPlans } from '../../../views/backups/plans.ts';
import { repositoryTestStatus } from '../../../views/backups/repository-test.ts';
import {
  awaitsStackBackups,
  BACKUP_MEMORY,
  type BackupMemory,
  backupDemand,
  MAX_DELETED_BACKUPS,
  MAX_GONE_BACKUP_IDS,
  MAX_LISTED_BACKUPS,
  planFirstSeenAt,
  SHORT_BACKUP_ID_LENGTH,
} from '../../../views/backups/status.ts';
import { isRevertedDataInUse, whyHalfRestored } from '../../../views/backups/superseded.ts';
import type { Duty } from '../duty.ts';

export interface BackupAction {
  name: string;
  /** the start, which also names the run in the repository */
  at: number;
  /** only a backup of the schedule deletes old ones (rule G9) */
  isScheduled: boolean;
  /** a person or a deploy has asked for it */
  isAwaited?: boolean;
  /** only for a backup before a release: the checksum of the present release (rule G14) */
  release?: string | undefined;
}

/** `dataAt`: the moment of its newest data; absent if the backup does not record it */
type Listed = {
  id: string;
  at: number;
  dataAt?: number | undefined;
  isBeforeRelease?: boolean | undefined;
  coversAnonymous?: boolean | undefined;
};

export const toListedBackup = ({ id, at, dataAt, isBeforeRelease, coversAnonymous }: Listed) => ({
  id,
  at,
  dataAt,
  isBeforeRelease,
  coversAnonymous,
});

export interface BackupResult {
  id: string;
  pauseMs: number;
  bytes: number;
  addedBytes: number;
  warning: string | null;
  /** why it lacks data of the hosts' own disks; another try would lack it too */
  gap?: string | undefined;
  /** all backups of this name that the repository has now, the oldest first */
  backups: Listed[];
  deleted: Listed[];
  /** for the mesh: the ids of the stacks' backups that it has deleted */
  gone?: string[];
}

const NOTHING_YET = {
  begun: null,
  asked: null,
  mayInit: false,
  last: null,
  warnings: 0,
  count: 0,
  gone: undefined,
  isForRelease: undefined,
  beforeRelease: undefined,
  coveredAt: undefined,
  gap: undefined,
};

export const backupDuty: Duty<BackupPlan, BackupMemory, BackupAction, BackupResult> = {
  ...BACKUP_MEMORY,
  timeoutMs: 86_400_000,
  longestPauseMs: 1_800_000,
  subjects: backupPlans,
  newNotes: () => null,

  look(state, { subject: plan, memory: held }) {
    const memory = held ?? { ...NOTHING_YET, since: Math.floor(planFirstSeenAt(plan)), backups: [] };
    const { request, isDue } = backupDemand(state, plan);
    const isUrgent = request !== null && (!request.isRenewal || isDue || isRevertedDataInUse(state, plan));
    if (!isUrgent && !isDue && memory.begun === null) return { memory };
    if (whyBackupsPaused(state, plan.settings.to) !== null || awaitsStackBackups(state, plan))
      return { memory };
    if ((!isUrgent || request.isRenewal) && whyHalfRestored(state, plan) !== null) return { memory };
    // Wait for the test of the repository, since only that test creates it (rule U11).
    if (repositoryTestStatus(state, plan).state === 'running') return { memory };
    const at = scheduleNow(state);
    const begun = readDuty(state.table, BACKUP_MEMORY, plan)?.tries ?? 0;
    const { isForRelease } = isUrgent ? request : memory;
    const asked = isUrgent && { asked: request.id, mayInit: request.mayInit };
    const next = { ...memory, begun, isForRelease, ...asked };
    const release = isForRelease ? stackReleaseChecksum(state, plan) : undefined;
    const isScheduled = isDue && !isUrgent && !isForRelease;
    const awaited = isUrgent && !request.isRenewal && { isAwaited: true };
    return { memory: next, isUrgent, action: { name: plan.name, at, isScheduled, release, ...awaited } };
  },

  finish(state, { memory }, { name, at, isScheduled, release }, result) {
    if (!memory) return null;
    const { backups, warning, deleted, gone, gap, ...figures } = result;
    const cause = deleted.map((one) => `${one.id.slice(0, 8)} of ${formatUtc(one.dataAt ?? one.at)}`);
    if (deleted.length > 0)
      emitEvent(state, {
        kind: 'backup.deleted',
        detail: name,
        cause: shortList(cause, MAX_DELETED_BACKUPS),
      });
    const tookMs = Math.max(0, scheduleNow(state) - at);
    return {
      ...memory,
      begun: null,
      mayInit: false,
      isForRelease: undefined,
      beforeRelease: release ? { at, endedAt: at + tookMs, release } : memory.beforeRelease,
      coveredAt: release ? (memory.coveredAt ?? memory.last?.at ?? 0) : undefined,
      last: {
        ...figures,
        at,
        tookMs,
        warning: warning && elideMiddle(warning, MAX_DUTY_ERROR_LENGTH),
        deleted: deleted.slice(-MAX_DELETED_BACKUPS).map(toListedBackup),
      },
      warnings: !isScheduled ? memory.warnings : warning === null ? 0 : memory.warnings + 1,
      gap: release ? memory.gap : gap && elideMiddle(gap, MAX_DUTY_ERROR_LENGTH),
      count: backups.length,
      backups: backups.slice(-MAX_LISTED_BACKUPS).toReversed().map(toListedBackup),
      ...(gone && {
        gone: [...(memory.gone ?? []), ...gone.map((id) => id.slice(0, SHORT_BACKUP_ID_LENGTH))].slice(
          -MAX_GONE_BACKUP_IDS,
        ),
      }),
    };
  },
};
