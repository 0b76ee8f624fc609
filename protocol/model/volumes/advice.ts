/** Words the ways out when the copy in use is lost. Each says whether it leads to older data or to none (rule D20). */

import type { BackupSettings } from '../../base/contract/backups.ts';
import { isFolder } from '../../base/formats/folder.ts';
import { isSetAside } from '../../base/formats/standby.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { isoText } from '../../base/time.ts';
import { secondText } from '../../base/words/volume-info.ts';
import { expectedShutdown } from '../../membership/verdict/shutdown.ts';
import { hostName, hostState, hostWord, liveHosts, presentHosts } from '../../membership/verdict/view.ts';
import { isWorker } from '../../rows/records/member.ts';
import { isRemovedHost } from '../../rows/records/merge.ts';
import { meshBackupOf } from '../objects/mesh-backup.ts';
import { backupSettingsOf } from '../services/backups.ts';
import { allAside } from './aside.ts';
import { refuseHandover } from './handover.ts';
import { copiesOf, holdersOf, homeOf, isCreated, isNoted, leftBehindAt, mayHaveOwnWrites } from './home.ts';
import { isOnEachHost, namesOfVolumes } from './known.ts';
import { isOfSource, isRemoteVolume, madeOf, usersOf } from './of-slot.ts';
import { hasKnownBackup } from './saved.ts';
import { bestStandby, failoverAdvice, isLostHost } from './standbys.ts';

/** True for a host that no task may wait for, since it does not come back by itself. */
export const isOut = (state: State, host: HostId): boolean =>
  isRemovedHost(state.table, host) || hostState(state, host) === 'left';

/**
 * Returns the time since which tasks have not used the copy on `host`, as in `2026-03-01 14:05 UTC`. A copy may be older still
 * if the home has since changed by other means than a move.
 */
export function unusedSince(state: State, volume: string, host: HostId): string {
  const made = copiesOf(state, volume).find(({ row }) => row.group === host)?.body.since ?? 0;
  const time = isoText(Math.max(made, leftBehindAt(state, volume, host)));
  return `${time.slice(0, 10)} ${time.slice(11, 16)} UTC`;
}

/** Names the other copies with their age and the command that chooses each. Null: `lost` has the only copy. */
export function olderCopies(state: State, volume: string, lost: HostId): string | null {
  const others = holdersOf(state, volume).filter((host) => host !== lost && !isOut(state, host));
  const ways = others.map((host) => {
    const name = hostName(state, host);
    const since = unusedSince(state, volume, host);
    return `\`shoal volume use ${volume} ${name}\` goes back to the copy on ${name}, which is missing all writes since ${since}`;
  });
  return ways.length > 0 ? ways.join('; ') : null;
}

/** A standby comes first, since it is younger than any copy that a move has left behind. */
const otherData = (state: State, volume: string, lost: HostId): string | null =>
  failoverAdvice(state, volume) ?? olderCopies(state, volume, lost);

/** Matches the error of an engine that lacks a volume. */
const MISSING = /(?<=start failed[^:]*: )(?:volume|bind mount) (\S.*?) is missing.*$/;

/** Completes the error about a missing volume, since the engine does not know the copies of other hosts. Other texts stay as they are. */
export function withMissingAdvice(state: State, text: string, host: HostId | undefined): string {
  return text.replace(MISSING, (_, volume: string) => {
    const what = `${isFolder(volume) ? 'bind mount' : 'volume'} ${volume} is missing: is its disk mounted?`;
    const lost = host ?? homeOf(state, volume);
    if (lost === null) return what;
    const anew = `\`shoal volume rm ${volume} --host ${hostName(state, lost)}\` lets the task start empty`;
    // The other copies of a global service belong to its other tasks.
    const older = isOnEachHost(state, volume) ? null : otherData(state, volume, lost);
    return `${what} If its data is lost, ${withRestore(state, volume, lost, older ?? anew)}`;
  });
}

/** Words the command that restores a scheduled backup, or returns null. Scheduled backups leave out a volume with a driver or options. */
function restoreCommand(state: State, volume: string, lost: HostId, hostFlag: string): string | null {
  const hasIt = ({ volume: only, exclude = [] }: Pick<BackupSettings, 'volume' | 'exclude'>): boolean =>
    only === undefined ? !exclude.some((source) => isOfSource(source, volume)) : isOfSource(only, volume);
  const users = usersOf(state, volume).filter(
    ({ spec }) =>
      !isOnEachHost(state, volume) &&
      !madeOf(spec).some(([source, made]) => made && isOfSource(source, volume)),
  );
  const ofMesh = isWorker(state.table, lost) ? null : meshBackupOf(state);
  const owner = users.find(({ stack, spec }) => {
    const settings = backupSettingsOf(spec).find((one) => one.volume === undefined) ?? ofMesh;
    return (
      stack !== null &&
      settings !== null &&
      hasIt(settings) &&
      (isFolder(volume) || volume.startsWith(`${stack}_`))
    );
  });
  // A stack's restore gives way to a standby, and replaces no older copy.
  const isTaken =
    isLostHost(state, lost) && liveHosts(state).every((host) => holdersOf(state, volume).includes(host));
  if (owner && !isTaken && failoverAdvice(state, volume) === null) return `shoal restore ${owner.stack}`;
  const isSaved = users.some(({ spec }) =>
    [...backupSettingsOf(spec), ...(ofMesh ? [ofMesh] : [])].some(hasIt),
  );
  return isSaved
    ? `shoal volume restore ${volume} --at latest${hostFlag}${isTaken ? ' --overwrite' : ''}`
    : null;
}

/** Puts a restore before the `other` way out. A backup that shoal does not know of, such as a tar, is suggested only if there is no standby. */
function withRestore(
  state: State,
  volume: string,
  lost: HostId,
  other: string | null,
  hostFlag = '',
): string {
  const command = restoreCommand(state, volume, lost, hostFlag);
  const isKnown = command !== null && hasKnownBackup(state, volume);
  if (!isKnown && other !== null && bestStandby(state, volume)) return other;
  const line = command ?? `shoal volume restore ${volume}${hostFlag} < FILE`;
  const restore = `\`${line}\` restores a backup${isKnown ? '' : ' if you have made one'}`;
  if (other === null) return restore;
  const isCopy = other === olderCopies(state, volume, lost);
  return `${restore}, or ${other}${isCopy ? ' but may be newer than the backup' : ''}`;
}

/** Names the restore for a volume whose host has failed, but may still return. Null: there is no backup, or a better way. */
export function failedHomeAdvice(state: State, volume: string): string | null {
  const home = homeOf(state, volume);
  if (home === null || !isLostHost(state, home) || isOut(state, home) || expectedShutdown(state, home))
    return null;
  if (!hasKnownBackup(state, volume) || bestStandby(state, volume)) return null;
  const command = restoreCommand(state, volume, home, ' --host HOST');
  if (command === null || refuseHandover(state, volume, state.self) !== null) return null;
  return `If ${hostName(state, home)} will come back, wait for it and lose nothing. If it is gone for good, \`${command}\` restores the last backup, and loses all writes since then`;
}

/** A failover or an undo sets all other copies aside, and these may be newer than any backup. What a restore has replaced was not wanted. */
function asideAdvice(state: State, volume: string): string | null {
  const [newest] = allAside(state)
    .filter(({ of, kind, isGone }) => of === volume && kind !== 'restore' && !isGone)
    .filter(({ host }) => hostState(state, host) === 'alive')
    .sort((a, b) => b.at - a.at);
  if (!newest) return null;
  return `\`shoal volume revert ${newest.name}\` goes back to the set-aside data of ${secondText(newest.at)}`;
}

/** Tells what an operator can do about a volume whose home has left the mesh or was removed. */
export function lostHomeAdvice(state: State, volume: string, lost: HostId): string {
  const again = rejoinAdvice(state, volume, lost);
  const other =
    otherData(state, volume, lost) ??
    asideAdvice(state, volume) ??
    (again ? null : forgetAdvice(state, volume, lost));
  const rest = withRestore(state, volume, lost, other, ' --host HOST');
  return again ? `${again}; if that is a new machine, ${rest}` : rest;
}

/** A host that joins again has a new id, and its Docker still has the volume. */
export function rejoinAdvice(state: State, volume: string, lost: HostId): string | null {
  const name = hostName(state, lost);
  const again = presentHosts(state).find((host) => host !== lost && hostName(state, host) === name);
  if (again === undefined || !isOut(state, lost)) return null;
  return `${name} has joined again, and \`shoal volume use ${volume} ${hostWord(state, again)}\` continues with its data`;
}

/** True if this host's files may have writes of their own. If it has joined again, they are listed under its former id. */
export const mustKeepFiles = (state: State, volume: string): boolean =>
  copiesOf(state, volume)
    .map(({ row }) => row.group)
    .filter((host) => (isNoted(state, volume) ? host === state.self : isOut(state, host)))
    .some((host) => mayHaveOwnWrites(state, volume, host));

/** Returns the word by which commands find the copy of this host: its name, unless another copy has that too. */
export function hostOfCopy(state: State, volume: string, host: HostId): string {
  const name = hostName(state, host);
  return copiesOf(state, volume).some(({ row }) => row.group !== host && hostName(state, row.group) === name)
    ? host
    : name;
}

export const forgetAdvice = (state: State, volume: string, lost: HostId): string =>
  `\`shoal volume forget ${volume} --host ${hostOfCopy(state, volume, lost)}\` lets its task start empty`;

/** Lists the volumes whose data in use is on this host. */
export const volumesAt = (state: State, host: HostId): string[] =>
  namesOfVolumes(state)
    .filter((name) => homeOf(state, name) === host && isCreated(state, name))
    .filter((name) => !isRemoteVolume(state, name) && !isOnEachHost(state, name));

/** Tells, one line for each volume, which data a removed host takes with it. */
export const lostHomeNotes = (state: State, host: HostId): string[] =>
  volumesAt(state, host).map((volume) => {
    const name = hostName(state, host);
    if (isSetAside(volume)) return `the set-aside data ${volume} stays on ${name}: no task needs it`;
    if (usersOf(state, volume).length === 0)
      return `the data of ${volume} stays on ${name}: no service uses it`;
    return `the data of ${volume} is on ${name}: ${lostHomeAdvice(state, volume, host)}`;
  });
