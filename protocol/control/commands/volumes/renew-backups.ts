/**
 * Requests a backup of volumes that have returned to older data, so that the newest backup has their present
 * data (rule G12).
 */

import type { State } from '../../../base/state.ts';
import { whyBackupsPaused } from '../../../model/objects/mesh-backup.ts';
import { saveObject } from '../../../model/objects/store.ts';
import { backupRequestType } from '../../../model/objects/types/backup-request.ts';
import { backupContents } from '../../../views/backups/contents.ts';
import { type BackupPlan, backupPlans } from '../../../views/backups/plans.ts';
import { backupDemand, backupMemory, backupStatus } from '../../../views/backups/status.ts';
import { isLastBackupSuperseded } from '../../../views/backups/superseded.ts';

const activePlansWith = (state: State, volumes: readonly string[]): BackupPlan[] =>
  backupPlans(state)
    .filter((plan) => whyBackupsPaused(state, plan.settings.to) === null)
    .filter((plan) => backupContents(state, plan).volumes.some(({ name }) => volumes.includes(name)));

/** Lists the plans of these volumes whose next backup is requested or begun, but has not succeeded yet. */
export const plansAwaitingRenewal = (state: State, volumes: readonly string[]): BackupPlan[] =>
  activePlansWith(state, volumes).filter(
    (plan) =>
      backupDemand(state, plan).request !== null || Number.isInteger(backupMemory(state, plan)?.begun),
  );

export function requestFreshBackups(state: State, volumes: readonly string[]): null {
  for (const plan of activePlansWith(state, volumes)) {
    if (backupDemand(state, plan).request !== null) continue;
    // A running backup may have read the discarded data.
    if (!isLastBackupSuperseded(state, plan) && !backupStatus(state, plan).isRunning) continue;
    const id = String(state.meta.hlc);
    saveObject(state, backupRequestType, plan.name, { id, plan: plan.id, mayInit: false, isRenewal: true });
  }
  return null;
}
