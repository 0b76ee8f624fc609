/** Describes the backups on a schedule for operators. */

import type { BackupInfo, ListedBackup } from '../../base/contract/backups.ts';
import { MESH_BACKUP_NAME } from '../../base/formats/backups.ts';
import type { State } from '../../base/state.ts';
import { isoText } from '../../base/time.ts';
import { whyBackupsPaused } from '../../model/objects/mesh-backup.ts';
import { backupPlanId } from '../../model/services/backups.ts';
import { dataCreatedAt } from '../../model/volumes/home.ts';
import { backupContents } from './contents.ts';
import { type BackupPlan, backsUpBeforeRelease } from './plans.ts';
import { repositoryTestStatus } from './repository-test.ts';
import {
  type BackupMemory,
  type BackupStatus,
  backupGapError,
  backupMemory,
  backupStatus,
  backupTicks,
  SHORT_BACKUP_ID_LENGTH,
} from './status.ts';
import { supersededFields } from './superseded.ts';

function stateOf({ memory, error, isRunning, isLate }: BackupStatus): BackupInfo['state'] {
  if (isLate) return 'late';
  if (isRunning) return 'running';
  return error !== null ? 'failed' : memory?.last ? 'ok' : 'new';
}

const shown = ({ id, at, dataAt, isBeforeRelease }: BackupMemory['backups'][number]): ListedBackup => ({
  id,
  at: isoText(at),
  ...(dataAt !== undefined && { dataAt: isoText(dataAt) }),
  ...(isBeforeRelease && { isBeforeRelease }),
});

/** Leaves out the backups that the mesh's backup has deleted since the list was made. */
export function keptBackups(state: State, plan: BackupPlan): BackupMemory['backups'] {
  const gone = new Set(
    backupMemory(state, { name: MESH_BACKUP_NAME, id: backupPlanId('mesh', plan.settings.to) })?.gone,
  );
  return (backupMemory(state, plan)?.backups ?? []).filter(
    ({ id }) => !gone.has(id.slice(0, SHORT_BACKUP_ID_LENGTH)),
  );
}

export function backupInfo(state: State, plan: BackupPlan): BackupInfo {
  const { name, kind, stack, settings, isOfMesh } = plan;
  const { to, schedule, timezone = 'UTC', keep = null } = settings;
  const standing = backupStatus(state, plan);
  const { last = null, count = 0, backups = [] } = standing.memory ?? {};
  const { volumes, leftOut } = backupContents(state, plan);
  const { next } = backupTicks(state, plan);
  const { tried: _, ...trial } = repositoryTestStatus(state, plan);
  const held = whyBackupsPaused(state, to);
  const error = trial.error ?? standing.error ?? backupGapError(standing);
  const kept = keptBackups(state, plan);
  const savedAt = last ? Math.max(last.at, backups[0]?.dataAt ?? 0) : Number.POSITIVE_INFINITY;
  const unsaved = volumes.flatMap((one) => ((dataCreatedAt(state, one.name) ?? 0) > savedAt ? one.name : []));
  return {
    name,
    kind,
    stack,
    ...(isOfMesh ? { isOfMesh } : { trial }),
    ...(held !== null && { isHeld: true }),
    to,
    schedule,
    timezone,
    keep,
    ...(kind === 'stack' && backsUpBeforeRelease(plan) && { beforeRelease: true }),
    volumes: volumes.map((one) => one.name),
    leftOut,
    ...(unsaved.length > 0 && { unsaved }),
    state: stateOf({ ...standing, error }),
    error: held ?? error,
    next: Number.isFinite(next) && held === null ? isoText(next) : null,
    last: last && { ...last, at: isoText(last.at), deleted: (last.deleted ?? []).map(shown) },
    count: count - backups.length + kept.length,
    backups: kept.map((one) => ({ ...shown(one), ...supersededFields(state, volumes, one) })),
  };
}
