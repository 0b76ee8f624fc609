/** Requests a backup of volumes that have returned to older data, so that the newest backup has their present data (rule G12). */

import type { State } from '../../../base/state.ts';
import { whyHeld } from '../../../model/objects/mesh-backup.ts';
import { put } from '../../../model/objects/store.ts';
import { backupRequest } from '../../../model/objects/types/backup-request.ts';
import { contentsOf } from '../../../views/backups/contents.ts';
import { backupPlans } from '../../../views/backups/plans.ts';
import { backupStanding, demandOf } from '../../../views/backups/standing.ts';
import { isNewestSuperseded } from '../../../views/backups/superseded.ts';

export function renewBackups(state: State, volumes: readonly string[]): null {
  for (const plan of backupPlans(state)) {
    if (whyHeld(state, plan.settings.to) !== null || demandOf(state, plan).request !== null) continue;
    if (!contentsOf(state, plan).volumes.some(({ name }) => volumes.includes(name))) continue;
    // A running backup may have read the discarded data.
    if (!isNewestSuperseded(state, plan) && !backupStanding(state, plan).isRunning) continue;
    const id = String(state.meta.hlc);
    put(state, backupRequest, plan.name, { id, plan: plan.id, mayInit: false, isRenewal: true });
  }
  return null;
}
