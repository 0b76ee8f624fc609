/** Begins the backup of a stack or volume at each tick and at an operator's request, until one has succeeded (rule G1). */

import { fewOf } from '../../../base/text/few-of.ts';
import { shorten } from '../../../base/text/shorten.ts';
import { secondText } from '../../../base/words/volume-info.ts';
import { happened } from '../../../membership/verdict/happened.ts';
import { read } from '../../../model/objects/store.ts';
import { backupRequest } from '../../../model/objects/types/backup-request.ts';
import { jobTime } from '../../../model/schedules/ticks.ts';
import { ERROR_LENGTH, readDuty } from '../../../rows/records/duty.ts';
import { type BackupPlan, backupPlans } from '../../../views/backups/plans.ts';
import {
  BACKUPS,
  type BackupMemory,
  coveredUntil,
  firstSeen,
  MAX_DELETED,
  MAX_LISTED,
  ticksOf,
} from '../../../views/backups/standing.ts';
import type { Duty } from '../duty.ts';

export interface BackupAction {
  name: string;
  /** the start, which also names the run in the repository */
  at: number;
  mayInit: boolean;
  /** only a backup of the schedule deletes old ones (rule G9) */
  isScheduled: boolean;
}

/** `dataAt`: the moment of its newest data; older versions have recorded none */
type Listed = { id: string; at: number; dataAt?: number | undefined };

export interface BackupResult {
  id: string;
  pauseMs: number;
  bytes: number;
  addedBytes: number;
  warning: string | null;
  /** all backups of this name that the repository has now, the oldest first */
  backups: Listed[];
  /** absent if the host of the data runs a release before 0.4 */
  deleted?: Listed[];
}

const NOTHING_YET = { begun: null, asked: null, mayInit: false, last: null, warnings: 0, count: 0 };

export const backup: Duty<BackupPlan, BackupMemory, BackupAction, BackupResult> = {
  ...BACKUPS,
  timeoutMs: 86_400_000,
  longestPauseMs: 1_800_000,
  subjects: backupPlans,
  newNotes: () => null,

  look(state, { subject: plan, memory: held }) {
    const memory = held ?? { ...NOTHING_YET, since: Math.floor(firstSeen(plan)), backups: [] };
    const request = read(state, backupRequest, plan.name);
    const isUrgent = request?.plan === plan.id && request.id !== memory.asked;
    const isDue = ticksOf(state, plan).latest > coveredUntil(plan, memory);
    if (!isUrgent && !isDue && memory.begun === null) return { memory };
    const at = jobTime(state);
    const begun = readDuty(state.table, BACKUPS, plan)?.tries ?? 0;
    const next = { ...memory, begun, ...(isUrgent && { asked: request.id, mayInit: request.mayInit }) };
    const how = { mayInit: next.mayInit || !memory.last, isScheduled: isDue && !isUrgent };
    return { memory: next, isUrgent, action: { name: plan.name, at, ...how } };
  },

  finish(state, { memory }, { name, at, isScheduled }, { backups, warning, deleted = [], ...figures }) {
    if (!memory) return null;
    const cause = deleted.map((one) => `${one.id.slice(0, 8)} of ${secondText(one.dataAt ?? one.at)}`);
    if (deleted.length > 0)
      happened(state, { kind: 'backup.deleted', detail: name, cause: fewOf(cause, MAX_DELETED) });
    const withMoment = ({ id, at, dataAt }: Listed) => ({ id, at, dataAt });
    const tookMs = Math.max(0, jobTime(state) - at);
    return {
      ...memory,
      begun: null,
      mayInit: false,
      last: {
        ...figures,
        at,
        tookMs,
        warning: warning && shorten(warning, ERROR_LENGTH),
        deleted: deleted.slice(-MAX_DELETED).map(withMoment),
      },
      warnings: !isScheduled ? memory.warnings : warning === null ? 0 : memory.warnings + 1,
      count: backups.length,
      backups: backups.slice(-MAX_LISTED).toReversed().map(withMoment),
    };
  },
};
