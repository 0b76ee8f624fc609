/**
 * Finds the backups whose data an operator has discarded by returning to older data, and tells when a new
 * backup can follow them (rule G12).
 */

import type { ListedBackup } from '../../base/contract/backups.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { hlcWall } from '../../base/time.ts';
import { objectsNamed } from '../../model/objects/store.ts';
import { begunRestoreType } from '../../model/objects/types/begun-restore.ts';
import { isStopped } from '../../model/services/read.ts';
import { isCopySuperseded } from '../../model/volumes/home.ts';
import { dataRewindsOf, isDiscardedByRewind } from '../../model/volumes/rewinds.ts';
import { mustInstallStandby } from '../../model/volumes/volume-failover.ts';
import { absentVolumes, backupContents, backupParts } from './contents.ts';
import { type BackupPlan, servicesOfPlan } from './plans.ts';
import { type BackupMemory, backupMemory } from './status.ts';

/**
 * Marks a backup whose data was discarded. The list does not say when each volume was read, so both the start
 * of the backup and the time of its newest data are checked.
 */
export function supersededFields(
  state: State,
  volumes: readonly { name: string }[],
  { at, dataAt = at }: BackupMemory['backups'][number],
): Pick<ListedBackup, 'isSuperseded' | 'supersededFor'> | null {
  const names = volumes
    .map(({ name }) => name)
    .filter((name) =>
      [at, dataAt].every((moment) => isDiscardedByRewind(dataRewindsOf(state, name), moment)),
    );
  if (names.length === 0) return null;
  return { isSuperseded: true, ...(names.length < volumes.length && { supersededFor: names }) };
}

export function isLastBackupSuperseded(state: State, plan: BackupPlan): boolean {
  const newest = backupMemory(state, plan)?.backups[0];
  return (
    newest !== undefined && supersededFields(state, backupContents(state, plan).volumes, newest) !== null
  );
}

/**
 * Returns why the schedule must not save a stack, or null (rule D36). A person who has started one of its
 * services since the restore broke off has accepted its data.
 */
export function whyHalfRestored(state: State, plan: BackupPlan): string | null {
  const [begun] = plan.kind === 'stack' ? objectsNamed(state, begunRestoreType, plan.name) : [];
  if (!begun) return null;
  const isStillStopped = servicesOfPlan(state, plan).every(
    ({ stoppedAt }) => stoppedAt !== undefined && stoppedAt <= hlcWall(begun.stamp),
  );
  if (!isStillStopped) return null;
  const start = shoalCommand('start', `stack:${plan.name}`);
  return `the restore of ${plan.name} has not finished: wait for it or repeat it, or accept the present data with \`${start}\``;
}

/**
 * True once the older data is in place and in use. A stopped stack may still lack the release that fits that
 * data.
 */
export function isRevertedDataInUse(state: State, plan: BackupPlan): boolean {
  const parts = backupParts(state, plan);
  if (typeof parts === 'string' || servicesOfPlan(state, plan).every(isStopped)) return false;
  if (absentVolumes(state, plan).length > 0) return false;
  return !parts.some(({ host, volumes }) =>
    volumes.some(
      (volume) => isCopySuperseded(state, volume, host) || mustInstallStandby(state, volume, host),
    ),
  );
}
