/**
 * Names and records set-aside volumes, and pairs those of former primaries with their failovers (rules F5,
 * F10).
 */

import { isSetAsideName } from '../../base/formats/standby.ts';
import type { HostId } from '../../base/identity.ts';
import { hash32 } from '../../base/random.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { isoText, MAX_DATE_MS, type Millis } from '../../base/time.ts';
import { sameValue } from '../../base/wire/same.ts';
import { hostName } from '../../membership/verdict/view.ts';
import type { SetAsideInfo } from '../../rows/records/copy.ts';
import { entriesOf, rowIds } from '../../rows/records/table.ts';
import { volumeRowId } from '../../rows/records/volume.ts';
import { writeRow } from '../../rows/records/write.ts';
import { loadObjects, saveObject } from '../objects/store.ts';
import { failoverType, type VolumeFailover } from '../objects/types/failover.ts';
import { isCopySuperseded, ownCopy, volumeHome } from './home.ts';
import { copyVolumeHostnames } from './hostnames.ts';

/** Leaves room for the end of a set-aside name. */
const MAX_STEM = 98;

/**
 * Returns a name such as `NAME-aside-20260301-140500`. Its time is the first second from `at` on for which
 * `isFree` holds and which no other host has used.
 */
export function setAsideName(
  state: State,
  volume: string,
  at: Millis,
  isFree = (_: SetAsideInfo | undefined) => true,
): string {
  const digits = isoText(at).replace(/\D/g, '').slice(-17);
  const name = `${volume.slice(0, MAX_STEM)}-aside-${digits.slice(0, 8)}-${digits.slice(8, 14)}`;
  const own = ownCopy(state, name);
  const isTaken = own ? !isFree(own.aside) : entriesOf(state.table, 'copy', volumeRowId(name)).length > 0;
  return isTaken ? setAsideName(state, volume, at + 1_000, isFree) : name;
}

/**
 * Advises how to get set-aside data back into the volume of a global service, which has no home to fail over
 * from.
 */
export const copyBackAdvice = (aside: string, volume: string, host: string): string =>
  `\`${shoalCommand('volume', 'backup', aside)} | ${shoalCommand('volume', 'restore', volume, '--host', host)}\` goes back to the previous files`;

export function recordSetAside(state: State, name: string, { at, ...rest }: SetAsideInfo): null {
  const aside = { ...rest, at: Math.min(MAX_DATE_MS, Math.max(0, Math.ceil(at))) };
  const own = ownCopy(state, name);
  if (own?.gone === false && sameValue(own.aside, aside)) return null;
  const since = own?.gone === false ? own.since : Math.max(state.wall, (own?.since ?? 0) + 1);
  if (!own) copyVolumeHostnames(state, aside.of, name);
  writeRow(state, 'copy', volumeRowId(name), state.self, { since, gone: false, aside });
  return null;
}

export interface SetAsideVolume extends SetAsideInfo {
  name: string;
  host: HostId;
  isGone: boolean;
}

/**
 * Null for other volumes, and for those that an older version has set aside. A move takes the description
 * along.
 */
export function setAsideVolumeNamed(state: State, name: string): SetAsideVolume | null {
  const rows = isSetAsideName(name) ? entriesOf(state.table, 'copy', volumeRowId(name)) : [];
  const first = rows.find(({ body }) => body.aside);
  if (!first?.body.aside) return null;
  const isGone = rows.every(({ body }) => body.gone) || volumeHome(state, name) === null;
  return { ...first.body.aside, name, host: volumeHome(state, name) ?? first.row.origin, isGone };
}

export const setAsideVolumes = (state: State): SetAsideVolume[] =>
  rowIds(state.table, 'copy').flatMap((name) => setAsideVolumeNamed(state, name) ?? []);

const nameOfFailover = ({ volume, stamp }: Pick<VolumeFailover, 'volume' | 'stamp'>): string =>
  `${stamp}-${hash32(volume).toString(36)}`;

export const recordFailover = (state: State, one: VolumeFailover): unknown =>
  saveObject(state, failoverType, nameOfFailover(one), one);

export const recordedFailovers = (state: State): VolumeFailover[] =>
  loadObjects(state, failoverType).flatMap(({ value }) => value ?? []);

/** A failover, with the former primary's data once that is set aside. */
export type FailoverWithAside = VolumeFailover & { aside: SetAsideVolume | undefined };

/** Lists all failovers. An older version records none, so its failover counts once the data is set aside. */
export function allVolumeFailovers(state: State): FailoverWithAside[] {
  const all = new Map<string, FailoverWithAside>(
    recordedFailovers(state).map((one) => [nameOfFailover(one), { ...one, aside: undefined }]),
  );
  for (const aside of setAsideVolumes(state)) {
    const { of: volume, takeover: stamp, host } = aside;
    if (stamp === undefined) continue;
    const name = nameOfFailover({ volume, stamp });
    const bare = {
      volume,
      stamp,
      from: hostName(state, host),
      fromId: host,
      to: 'another host',
      since: null,
      until: null,
      stack: undefined,
      isUndo: undefined,
      finalMark: undefined,
    };
    all.set(name, { ...bare, isLossAccepted: false, isDataAccepted: false, ...all.get(name), aside });
  }
  return [...all.values()];
}

/**
 * True until a person has accepted the loss, and again if the former primary returns with later writes than
 * were reported (rule D28).
 */
export function isOpenFailover({ aside, until, isLossAccepted, isDataAccepted }: FailoverWithAside): boolean {
  if (!aside) return !isLossAccepted;
  if (aside.isGone || isDataAccepted) return false;
  const toldUntil = Math.ceil((until ?? 0) / 1_000) * 1_000;
  return !isLossAccepted || aside.at > toldUntil;
}

export const openVolumeFailovers = (state: State): FailoverWithAside[] =>
  allVolumeFailovers(state).filter(isOpenFailover);

export function closeFailovers(state: State, open: readonly FailoverWithAside[]): void {
  for (const { aside, ...one } of open)
    recordFailover(state, { ...one, isLossAccepted: true, isDataAccepted: aside !== undefined });
}

/**
 * Closes the earlier failovers of these volumes, since a person who chooses their data has dealt with them
 * (rule D28).
 */
export function closeFailoversOf(state: State, volumes: readonly string[]): void {
  const open = openVolumeFailovers(state).filter(({ volume }) => volumes.includes(volume));
  closeFailovers(state, open);
}

/** True for a former primary that has not set its data aside yet. */
export const awaitsSetAside = (state: State, volume: string, host: HostId): boolean =>
  isCopySuperseded(state, volume, host) &&
  recordedFailovers(state).some(
    (one) => one.volume === volume && one.fromId === host && one.finalMark === undefined,
  );
