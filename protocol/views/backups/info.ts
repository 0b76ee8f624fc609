/** Describes the backups on a schedule for operators. */

import type { BackupInfo, ListedBackup } from '../../base/contract/backups.ts';
import { MESH_BACKUP } from '../../base/formats/backups.ts';
import type { State } from '../../base/state.ts';
import { isoText } from '../../base/time.ts';
import { whyHeld } from '../../model/objects/mesh-backup.ts';
import { idOfPlan } from '../../model/services/backups.ts';
import { contentsOf } from './contents.ts';
import type { BackupPlan } from './plans.ts';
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

const shown = ({ id, at, dataAt }: BackupMemory['backups'][number]): ListedBackup => ({
  id,
  at: isoText(at),
  ...(dataAt !== undefined && { dataAt: isoText(dataAt) }),
});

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
  const gone = new Set(memoryOf(state, { name: MESH_BACKUP, id: idOfPlan('mesh', to) })?.gone);
  const kept = backups.filter(({ id }) => !gone.has(id.slice(0, SHORT_ID)));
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
