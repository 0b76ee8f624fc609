/** Describes the backups on a schedule for operators. */

import type { BackupInfo, ListedBackup } from '../../base/contract/backups.ts';
import type { State } from '../../base/state.ts';
import { isoText } from '../../base/time.ts';
import { contentsOf } from './contents.ts';
import type { BackupPlan } from './plans.ts';
import { type BackupMemory, type BackupStanding, backupStanding, ticksOf } from './standing.ts';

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
  const { name, kind, stack, settings } = plan;
  const { to, schedule, timezone = 'UTC', keep = null } = settings;
  const standing = backupStanding(state, plan);
  const { last = null, count = 0, backups = [] } = standing.memory ?? {};
  const { volumes, leftOut } = contentsOf(state, plan);
  const { next } = ticksOf(state, plan);
  return {
    name,
    kind,
    stack,
    to,
    schedule,
    timezone,
    keep,
    volumes: volumes.map((one) => one.name),
    leftOut,
    state: stateOf(standing),
    error: standing.error,
    next: Number.isFinite(next) ? isoText(next) : null,
    last: last && { ...last, at: isoText(last.at), deleted: (last.deleted ?? []).map(shown) },
    count,
    backups: backups.map(shown),
  };
}
