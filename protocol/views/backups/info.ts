/** Describes the backups on a schedule for operators. */

import type { BackupInfo, ListedBackup } from '../../base/contract/backups.ts';
import { MESH_BACKUP } from '../../base/formats/backups.ts';
import type { State } from '../../base/state.ts';
import { isoText } from '../../base/time.ts';
import { whyHeld } from '../../model/objects/mesh-backup.ts';
import { idOfPlan } from '../../model/services/backups.ts';
import { contentsOf } from './contents.ts';
import { type BackupPlan, backsUpFirst } from './plans.ts';
import {
  type BackupMemory,
  type BackupStanding,
  backupStanding,
  memoryOf,
  SHORT_ID,
  ticksOf,
} from './standing.ts';
import { supersededMarks } from './superseded.ts';
import { trialOf } from './trial.ts';

function stateOf({ memory, error, isRunning, isLate }: BackupStanding): BackupInfo['state'] {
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
  const gone = new Set(memoryOf(state, { name: MESH_BACKUP, id: idOfPlan('mesh', plan.settings.to) })?.gone);
  return (memoryOf(state, plan)?.backups ?? []).filter(({ id }) => !gone.has(id.slice(0, SHORT_ID)));
}

export function backupInfo(state: State, plan: BackupPlan): BackupInfo {
  const { name, kind, stack, settings, isOfMesh } = plan;
  const { to, schedule, timezone = 'UTC', keep = null } = settings;
  const standing = backupStanding(state, plan);
  const { last = null, count = 0, backups = [] } = standing.memory ?? {};
  const { volumes, leftOut } = contentsOf(state, plan);
  const { next } = ticksOf(state, plan);
  const { tried: _, ...trial } = trialOf(state, plan);
  const held = whyHeld(state, to);
  const error = trial.error ?? standing.error;
  const kept = keptBackups(state, plan);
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
    ...(kind === 'stack' && backsUpFirst(plan) && { beforeRelease: true }),
    volumes: volumes.map((one) => one.name),
    leftOut,
    state: stateOf({ ...standing, error }),
    error: held ?? error,
    next: Number.isFinite(next) && held === null ? isoText(next) : null,
    last: last && { ...last, at: isoText(last.at), deleted: (last.deleted ?? []).map(shown) },
    count: count - backups.length + kept.length,
    backups: kept.map((one) => ({ ...shown(one), ...supersededMarks(state, volumes, one) })),
  };
}
