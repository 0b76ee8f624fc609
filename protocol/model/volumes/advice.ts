/**
 * Describes the ways to recover when the copy in use is lost. Each says whether it leads to older data or to
 * none (rule D20).
 */

import type { Fix } from '../../base/contract/problems.ts';
import type { VolumeRecoveryOption } from '../../base/contract/volume-info.ts';
import { isBindPath } from '../../base/formats/folder.ts';
import { isSetAsideName } from '../../base/formats/standby.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import type { Millis } from '../../base/time.ts';
import { fixText, fixWithoutCommand } from '../../base/words/fixes.ts';
import { describeRecovery, formatUtc, isRecoveryOffered } from '../../base/words/volume-info.ts';
import {
  hostArgument,
  hostBody,
  hostName,
  hostState,
  liveHosts,
  presentHosts,
} from '../../membership/verdict/view.ts';
import { isRemovedHost } from '../../rows/records/merge.ts';
import { recoverCommand } from './failover-name.ts';
import { copiesOf, copyHostsOf, hasOwnCopy, mayCopyHaveDiverged, volumeExists, volumeHome } from './home.ts';
import { isOnEachHost, knownVolumeNames } from './known.ts';
import { isRemoteVolume, servicesUsingVolume } from './of-slot.ts';
import { copyCurrentUntil, recoveriesOf, recoverySourcesOf, whyVolumeUnusableOn } from './recoveries.ts';
import { bestStandby, failoverAdvice } from './standbys.ts';

/** True for a host that no task may wait for, since it does not come back by itself. */
export const isHostGone = (state: State, host: HostId): boolean =>
  isRemovedHost(state.table, host) || hostState(state, host) === 'left';

/**
 * Returns the time since which a copy lacks writes, as text. The copy may be older still if the home has
 * since changed by other means than a move.
 */
export const copyStaleSinceText = (state: State, volume: string, host: HostId): string =>
  formatUtc(copyCurrentUntil(state, volume, host));

const nameOf = (state: State, recovery: VolumeRecoveryOption): string =>
  describeRecovery(recovery, hostName(state, recovery.host ?? ''));

function offerText(state: State, volume: string, recovery: VolumeRecoveryOption): string {
  const { kind, host, until, command } = recovery;
  const isBestStandby = kind === 'standby' && host === bestStandby(state, volume)?.host;
  if (isBestStandby) return failoverAdvice(state, volume) ?? '';
  if (kind === 'copy' && host !== null)
    return `\`${command}\` goes back to the copy on ${hostName(state, host)}, which is missing all writes since ${formatUtc(until ?? 0)}`;
  const verb = kind === 'backup' ? 'restores' : 'goes back to';
  return `\`${command}\` ${verb} ${nameOf(state, recovery)}, and loses all writes since then`;
}

export function blockedRecoveryText(state: State, recovery: VolumeRecoveryOption): string {
  const { kind, host, obstacle, command } = recovery;
  if (host === null) return `\`${command}\` restores ${nameOf(state, recovery)}, but ${obstacle}`;
  return kind === 'standby'
    ? `${hostName(state, host)} has a standby copy, but ${obstacle}`
    : `there is ${nameOf(state, recovery)}, but ${obstacle}`;
}

/**
 * Offers the newest data that a command can bring back, and the second newest. Newer data that is out of
 * reach is named after these. Data that a person has deliberately replaced by older data is offered only if
 * there is nothing else. Null: shoal knows of no other data.
 */
function recoveryAdvice(state: State, volume: string): string | null {
  const all = recoveriesOf(state, volume).filter(({ until }) => until !== null);
  const offers = all.filter(isRecoveryOffered).slice(0, 2);
  const [newest] = all.filter(({ isRejected }) => !isRejected);
  const rejected = offers.length === 0 && all.find(({ obstacle }) => obstacle === null);
  const parts = [
    offers.map((one) => offerText(state, volume, one)).join(', or '),
    newest?.obstacle && blockedRecoveryText(state, newest),
    rejected && `${offerText(state, volume, rejected)}, although a restore or an undo has replaced that data`,
  ];
  return parts.filter(Boolean).join('; ') || null;
}

/** Names the data that a restore of the moment `since` would pass over. */
export const newerDataWarnings = (state: State, volume: string, since: Millis): string[] =>
  recoveriesOf(state, volume)
    .filter(({ kind, until, isRejected }) => kind !== 'backup' && !isRejected && (until ?? 0) > since)
    .map((one) => {
      const way = one.obstacle === null ? offerText(state, volume, one) : blockedRecoveryText(state, one);
      return `${volume} has newer data than this backup: ${way}`;
    });

/**
 * Names the other copies with their age and the command that chooses each. Null: `lost` has the only copy.
 */
export function olderCopiesAdvice(state: State, volume: string, lost: HostId): string | null {
  const copies = recoveriesOf(state, volume).filter(({ kind, host }) => kind === 'copy' && host !== lost);
  return copies.map((one) => offerText(state, volume, one)).join('; ') || null;
}

/**
 * Adds the advice to restore a backup that shoal does not know of, such as a tar, to the `other` advice. It
 * is left out if there is a known backup or a standby.
 */
function withUnknownBackup(state: State, volume: string, other: string | null, flags: string[]): string {
  const backup = recoveriesOf(state, volume).find(({ kind }) => kind === 'backup');
  if (other !== null && (backup?.until || bestStandby(state, volume))) return other;
  const command = backup?.command ?? `${shoalCommand('volume', 'restore', volume, ...flags)} < FILE`;
  const guess = `\`${command}\` restores a backup if you have made one`;
  if (other === null) return guess;
  return recoveryAdvice(state, volume) === null ? `${guess}, or ${other}` : `${other}, or ${guess}`;
}

/** Matches the error of an engine that lacks a volume. */
const MISSING = /(?<=start failed[^:]*: )(?:volume|bind mount) (\S.*?) is missing.*$/;

export const missingVolumeIn = (error: string): string | undefined => MISSING.exec(error)?.[1];

/**
 * Completes the error about a missing volume, since the engine does not know the copies of other hosts. Other
 * texts stay as they are.
 */
export function withMissingVolumeAdvice(state: State, text: string, host: HostId | undefined): string {
  return text.replace(MISSING, (_, volume: string) => {
    const what = `${isBindPath(volume) ? 'bind mount' : 'volume'} ${volume} is missing: is its disk mounted?`;
    const lost = host ?? volumeHome(state, volume);
    if (lost === null) return what;
    const anew = `\`${shoalCommand('volume', 'rm', volume, '--host', hostName(state, lost))}\` lets the task start empty`;
    const advice = withUnknownBackup(state, volume, recoveryAdvice(state, volume) ?? anew, []);
    return `${what} If its data is lost, ${advice}`;
  });
}

/** Tells what an operator can do about a volume whose home has left the mesh or was removed. */
export function lostHomeAdvice(state: State, volume: string, lost: HostId): string {
  const again = rejoinedHostFix(state, volume, lost);
  const other = recoveryAdvice(state, volume) ?? (again ? null : forgetVolumeAdvice(state, volume, lost));
  const rest = recoverySourcesOf(state, volume)[0]?.until
    ? `\`${recoverCommand(state, volume)}\` brings back its newest other data, and first says what that loses`
    : withUnknownBackup(state, volume, other, ['--host', 'HOST']);
  return again ? `${fixText(again)}; if that is a new machine, ${rest}` : rest;
}

/** A host that joins again has a new id. Returns that. */
export function rejoinedAs(state: State, lost: HostId): HostId | undefined {
  if (!isHostGone(state, lost)) return undefined;
  return presentHosts(state).find((one) => one !== lost && hostName(state, one) === hostName(state, lost));
}

/**
 * Lists the volumes whose data in use this host had before it joined again. It looks whether it still has
 * them.
 */
export const volumesFromBeforeRejoin = (state: State): string[] =>
  knownVolumeNames(state).filter((volume) => {
    const home = volumeHome(state, volume);
    return home !== null && rejoinedAs(state, home) === state.self && !isRemoteVolume(state, volume);
  });

/**
 * Returns null unless the lost host has joined again and may have the volume. A command that would be refused
 * is only described.
 */
export function rejoinedHostFix(state: State, volume: string, lost: HostId): Fix | null {
  const host = rejoinedAs(state, lost);
  if (host === undefined || hostBody(state, host)?.missingVolumes?.includes(volume)) return null;
  const name = hostName(state, lost);
  const fix: Fix = {
    command: shoalCommand('volume', 'use', volume, hostArgument(state, host)),
    does: `continues with the data of ${name}, which has joined again, if it has its old disk`,
    loses: null,
    request: { route: 'POST /volumes/:volume/use', params: { volume }, body: { host } },
  };
  const obstacle = liveHosts(state).includes(host)
    ? whyVolumeUnusableOn(state, volume, host, null)
    : `${name} is ${hostState(state, host)}`;
  return obstacle === null
    ? fix
    : fixWithoutCommand(`${obstacle}: once you have changed that, ${fixText(fix)}`);
}

/**
 * True if this host's files may have writes of their own. If it has joined again, they are listed under its
 * former id.
 */
export const mayOwnCopyHaveDiverged = (state: State, volume: string): boolean =>
  copiesOf(state, volume)
    .map(({ row }) => row.group)
    .filter((host) => (hasOwnCopy(state, volume) ? host === state.self : isHostGone(state, host)))
    .some((host) => mayCopyHaveDiverged(state, volume, host));

/**
 * Returns the argument by which commands name the copy on this host: the host's name, or its id if the host
 * of another copy has the same name.
 */
export function hostArgForCopy(state: State, volume: string, host: HostId): string {
  const name = hostName(state, host);
  return copiesOf(state, volume).some(({ row }) => row.group !== host && hostName(state, row.group) === name)
    ? host
    : name;
}

/** Returns the host whose copy takes the place of a forgotten one. Undefined: tasks start empty. */
export const fallbackCopyHost = (state: State, volume: string, lost: HostId): HostId | undefined =>
  copyHostsOf(state, volume).find((host) => host !== lost && !isHostGone(state, host));

export function forgetVolumeEffect(state: State, volume: string, lost: HostId): Pick<Fix, 'does' | 'loses'> {
  const next = fallbackCopyHost(state, volume, lost);
  if (next === undefined || isOnEachHost(state, volume))
    return { does: 'lets its task start empty', loses: `all data of ${volume}` };
  return {
    does: `makes its task use the older copy on ${hostName(state, next)}`,
    loses: `all writes since ${copyStaleSinceText(state, volume, next)}`,
  };
}

export const forgetVolumeAdvice = (state: State, volume: string, lost: HostId): string =>
  `\`${shoalCommand('volume', 'forget', volume, '--host', hostArgForCopy(state, volume, lost))}\` ${forgetVolumeEffect(state, volume, lost).does}`;

/** Lists the volumes whose data in use is on this host. */
export const volumesHomedAt = (state: State, host: HostId): string[] =>
  knownVolumeNames(state)
    .filter((name) => volumeHome(state, name) === host && volumeExists(state, name))
    .filter((name) => !isRemoteVolume(state, name) && !isOnEachHost(state, name));

/** Tells, one line for each volume, which data a removed host takes with it. */
export const removedHostDataNotes = (state: State, host: HostId): string[] =>
  volumesHomedAt(state, host).map((volume) => {
    const name = hostName(state, host);
    if (isSetAsideName(volume)) return `the set-aside data ${volume} stays on ${name}: no task needs it`;
    if (servicesUsingVolume(state, volume).length === 0)
      return `the data of ${volume} stays on ${name}: no service uses it`;
    return `the data of ${volume} is on ${name}: ${lostHomeAdvice(state, volume, host)}`;
  });
