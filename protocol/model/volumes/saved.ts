/** Finds the scheduled backups that should have a volume. */

import type { BackupSettings } from '../../base/contract/backups.ts';
import { fillSlotTemplate } from '../../base/formats/templates.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { flag, integer, list, object, optional } from '../../base/wire/shape.ts';
import { readDuty } from '../../rows/records/duty.ts';
import { isWorker } from '../../rows/records/member.ts';
import { meshBackupOf } from '../objects/mesh-backup.ts';
import { backupPlanId, backupSettingsOf } from '../services/backups.ts';
import { bindDeviceOf } from '../services/options/mounts.ts';
import { excludedNameOf } from './anonymous.ts';
import { dataCreatedAt, volumeHome } from './home.ts';
import { isOnEachHost } from './known.ts';
import { anonymousUseOf, isVolumeOfSource, servicesUsingVolume, volumeDrivers } from './of-slot.ts';
import { dataRewindsOf, isDiscardedByRewind } from './rewinds.ts';

/** The part of the duty's memory that lists the backups, the newest first. */
const LISTED = {
  type: 'backup',
  shape: object({
    backups: list(
      object({ at: integer(), dataAt: optional(integer()), coversAnonymous: optional(flag) }),
      1_000,
    ),
  }),
};

export interface LatestVolumeBackup {
  isOfMesh: boolean;
  /**
   * it has the writes up to its start, since it reads one volume after the other; null: no backup is known to
   * have the volume, but the repository may have one, such as that of an earlier mesh
   */
  until: Millis | null;
  /** no backup of the volume has newer data than this */
  endsAt?: Millis;
  isRejected: boolean;
}

/**
 * Scheduled backups leave out a volume with a driver or options, unless it binds a folder. The mesh's
 * repository leaves out those of workers.
 */
function plansWith(state: State, volume: string) {
  const listed = anonymousUseOf(state, volume) ? excludedNameOf(state, volume) : volume;
  const hasIt = ({ volume: only, exclude = [] }: Pick<BackupSettings, 'volume' | 'exclude'>): boolean =>
    only === undefined
      ? !exclude.some((source) => isVolumeOfSource(source, listed))
      : isVolumeOfSource(only, volume);
  const ofMesh = isWorker(state.table, volumeHome(state, volume) ?? '') ? null : meshBackupOf(state);
  return servicesUsingVolume(state, volume).flatMap(({ name, stack, spec }) => {
    const made = volumeDrivers(spec).find(([source]) => isVolumeOfSource(source, volume))?.[1];
    if (made && !bindDeviceOf(made)) return [];
    const own = backupSettingsOf(spec);
    const plans = own.filter(hasIt).map(({ volume: only, to }) => ({
      name: only === undefined ? (stack ?? name) : fillSlotTemplate(only, 'N'),
      id: backupPlanId(only === undefined ? 'stack' : 'volume', to),
      isOfMesh: false,
    }));
    if (!ofMesh || !hasIt(ofMesh) || own.some((one) => one.volume === undefined)) return plans;
    return [...plans, { name: stack ?? name, id: backupPlanId('stack', ofMesh.to), isOfMesh: true }];
  });
}

/**
 * Returns the newest backup whose data no rewind has discarded, as `--at latest` chooses it (rule G12). Null:
 * no backup can exist.
 */
export function latestBackupOf(state: State, volume: string): LatestVolumeBackup | null {
  if (isOnEachHost(state, volume)) return null;
  const returns = dataRewindsOf(state, volume);
  const begunAt = dataCreatedAt(state, volume) ?? 0;
  const plans = plansWith(state, volume);
  const isAnonymous = anonymousUseOf(state, volume) !== undefined;
  const made = plans.flatMap((plan) => {
    const listed = readDuty(state.table, LISTED, plan)?.memory?.backups ?? [];
    return listed.map(({ at, dataAt = at, coversAnonymous }) => ({
      ...plan,
      until: isAnonymous && !coversAnonymous ? null : Math.min(at, dataAt),
      endsAt: dataAt,
      isRejected: isDiscardedByRewind(returns, at) && isDiscardedByRewind(returns, dataAt),
    }));
  });
  const [latest, ...others] = made
    .filter(({ endsAt }) => endsAt >= begunAt)
    .sort((a, b) => Number(a.isRejected) - Number(b.isRejected) || (b.until ?? -1) - (a.until ?? -1));
  const ends = others.flatMap(({ isRejected, endsAt }) => (isRejected ? [] : endsAt));
  if (latest) return { ...latest, endsAt: Math.max(latest.endsAt, ...ends) };
  // A stack's own repository may be older than the mesh. The mesh's repository has only what this mesh has
  // saved or restored.
  const possible = plans.find(({ isOfMesh }) => !isOfMesh || made.length > 0 || returns.length > 0);
  return possible ? { ...possible, until: null, isRejected: false } : null;
}

/** Returns the start of the stack's last backup that has the volume as it was at this moment, or before. */
export function stackBackupBefore(
  state: State,
  stack: string,
  volume: string,
  moment: Millis,
): Millis | undefined {
  const plan = plansWith(state, volume).find(({ name }) => name === stack);
  return plan && readDuty(state.table, LISTED, plan)?.memory?.backups.find(({ at }) => at <= moment)?.at;
}
