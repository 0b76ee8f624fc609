/** Finds the backups whose data an operator has discarded by returning to older data, and tells when a new backup can follow them (rule G12). */

import type { ListedBackup } from '../../base/contract/backups.ts';
import type { State } from '../../base/state.ts';
import { isAtStop } from '../../model/services/read.ts';
import { isSuperseded } from '../../model/volumes/home.ts';
import { isDiscarded, returnsOf } from '../../model/volumes/returns.ts';
import { mustInstall } from '../../model/volumes/volume-failover.ts';
import { contentsOf, partsOf } from './contents.ts';
import { type BackupPlan, servicesOfPlan } from './plans.ts';
import { type BackupMemory, memoryOf } from './standing.ts';

/** Marks a backup whose data was discarded. The list does not say when each volume was read, so both the start of the backup and the time of its newest data are checked. */
export function supersededMarks(
  state: State,
  volumes: readonly { name: string }[],
  { at, dataAt = at }: BackupMemory['backups'][number],
): Pick<ListedBackup, 'isSuperseded' | 'supersededFor'> | null {
  const names = volumes
    .map(({ name }) => name)
    .filter((name) => [at, dataAt].every((moment) => isDiscarded(returnsOf(state, name), moment)));
  if (names.length === 0) return null;
  return { isSuperseded: true, ...(names.length < volumes.length && { supersededFor: names }) };
}

export function isNewestSuperseded(state: State, plan: BackupPlan): boolean {
  const newest = memoryOf(state, plan)?.backups[0];
  return newest !== undefined && supersededMarks(state, contentsOf(state, plan).volumes, newest) !== null;
}

/** True once the older data is in place and in use. A stopped stack may still lack the release that fits that data. */
export function isBackInUse(state: State, plan: BackupPlan): boolean {
  const parts = partsOf(state, plan);
  if (typeof parts === 'string' || servicesOfPlan(state, plan).every(isAtStop)) return false;
  return !parts.some(({ host, volumes }) =>
    volumes.some((volume) => isSuperseded(state, volume, host) || mustInstall(state, volume, host)),
  );
}
