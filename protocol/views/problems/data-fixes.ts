/**
 * Lists the fixes for data that is out of reach: waiting first, then the newest data, and an empty volume
 * last (rules D20, U16).
 */

import type { Fix } from '../../base/contract/problems.ts';
import type { VolumeRecoveryOption } from '../../base/contract/volume-info.ts';
import type { HostId } from '../../base/identity.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { fixText, fixWithoutCommand } from '../../base/words/fixes.ts';
import { formatUtc, isRecoveryOffered } from '../../base/words/volume-info.ts';
import { isLostHost } from '../../membership/verdict/lost.ts';
import { expectedShutdown } from '../../membership/verdict/shutdown.ts';
import { hostArgument, hostName, isDrained, liveHosts } from '../../membership/verdict/view.ts';
import type { Service } from '../../model/services/read.ts';
import { volumesAbandonedOn } from '../../model/volumes/abandoned.ts';
import {
  blockedRecoveryText,
  forgetVolumeEffect,
  hostArgForCopy,
  isHostGone,
  rejoinedAs,
  rejoinedHostFix,
} from '../../model/volumes/advice.ts';
import type { AnonymousVolumeRecord } from '../../model/volumes/anonymous.ts';
import { homesOnOtherHosts, volumeHome } from '../../model/volumes/home.ts';
import { isOnEachHost, knownVolumeNames } from '../../model/volumes/known.ts';
import { lostHostName } from '../../model/volumes/lost.ts';
import { anonymousUseOf } from '../../model/volumes/of-slot.ts';
import { hasLostHome, recoveriesOf } from '../../model/volumes/recoveries.ts';
import { bestStandby, lostWritesText, standbysOf, willAutoFailOver } from '../../model/volumes/standbys.ts';
import { type NonEmptyFixes, shoalCommand } from './finding.ts';

/** `notes`: what shoal does by itself, and why there is no better fix */
interface Advice {
  fixes: NonEmptyFixes;
  notes: string[];
}

/** Lists the hosts whose data a task needs. The empty host id matches no host, so none is left out. */
export const dataHostsOfTask = (state: State, service: Service, slot: Slot): HostId[] =>
  homesOnOtherHosts(state, service, slot, '');

export function bringHostBackFix(state: State, host: HostId, name = hostName(state, host)): Fix {
  const givenUp = volumesAbandonedOn(state, host);
  const effect =
    givenUp.length === 0
      ? 'and lose nothing'
      : `but its latest writes to ${shortList(givenUp, 3)} stay given up`;
  return fixWithoutCommand(`bring ${name} back or wait for it, ${effect}`);
}

/** One command may bring back several volumes, so the oldest of them says what it loses. */
function lossOf(state: State, volume: string, { kind, host, command }: VolumeRecoveryOption): string | null {
  const volumes = knownVolumeNames(state).filter((one) => one === volume || hasLostHome(state, one));
  const covered = volumes.flatMap((name) =>
    recoveriesOf(state, name).flatMap((one) => (one.command === command ? { ...one, name } : [])),
  );
  if (kind !== 'standby') {
    const until = Math.min(...covered.flatMap((one) => one.until ?? []));
    return `all writes since ${Number.isFinite(until) ? formatUtc(until) : 'that backup'}`;
  }
  const standbys = covered.flatMap(({ name }) => standbysOf(state, name).filter((one) => one.host === host));
  const lostMs = Math.max(...standbys.map((one) => one.lostMs));
  if (lostMs === 0) return null;
  const later = hasLostHome(state, volume) ? ', and any later ones if it is still running' : '';
  return lostWritesText(state, volume, lostMs) + later;
}

function recoveryFix(state: State, volume: string, recovery: VolumeRecoveryOption): Fix {
  const { kind, until, isRejected, command, request } = recovery;
  const host = hostName(state, recovery.host ?? '');
  const does = {
    standby: `fails over to the standby copy on ${host}`,
    copy: `goes back to the copy on ${host}`,
    aside: `goes back to the set-aside data on ${host}`,
    backup: until === null ? 'restores a backup if you have made one' : 'restores the latest backup',
  }[kind];
  const caveat = isRejected ? ', although a restore or an undo has replaced that data' : '';
  // The fix says what is lost, and a script could not answer the question of a failover.
  const yes = kind === 'standby' ? ' --yes' : '';
  return { command: command + yes, does: does + caveat, loses: lossOf(state, volume, recovery), request };
}

/** Offers the failover to the best standby, unless that could give two writers (rule D30). */
export function failoverFixes(state: State, volume: string): Fix[] {
  const best = bestStandby(state, volume);
  return recoveriesOf(state, volume)
    .filter((one) => one.kind === 'standby' && one.host === best?.host && isRecoveryOffered(one))
    .map((one) => recoveryFix(state, volume, one));
}

function standbyNotes(state: State, volume: string): string[] {
  const best = bestStandby(state, volume);
  if (!best) return [];
  const { host, waits, fault } = best;
  if (willAutoFailOver(best))
    return [`shoal will fail over to ${hostName(state, host)} by itself, but ${waits}`];
  const auto = waits === null ? [] : [`the automatic failover is waiting, since ${waits}`];
  return fault && fault !== waits
    ? [...auto, `${hostName(state, host)} has a standby copy, but ${fault}`]
    : auto;
}

function emptyFix(state: State, volume: string, lost?: HostId): Fix {
  const flags = lost === undefined ? [] : ['--host', hostArgForCopy(state, volume, lost)];
  const command = shoalCommand('volume', 'forget', volume, ...flags);
  if (lost !== undefined) return { command, ...forgetVolumeEffect(state, volume, lost) };
  return { command, does: 'lets its task start empty', loses: `all data of ${volume}` };
}

function ownBackupFix(state: State, volume: string): Fix {
  const each = isOnEachHost(state, volume) ? ' on each host that had data' : '';
  const help = shoalCommand('help', 'volume', 'restore');
  return fixWithoutCommand(
    `if you have your own backup of ${volume}, restore it${each}: \`${help}\` explains how`,
  );
}

/**
 * Returns the fix that brings the data in use back, which loses nothing. Null: its host is out of the mesh.
 */
function homeFix(state: State, volume: string, home: HostId): Fix | null {
  if (isHostGone(state, home)) return rejoinedHostFix(state, volume, home);
  if (!liveHosts(state).includes(home)) return bringHostBackFix(state, home);
  if (!isDrained(state, home))
    return fixWithoutCommand(`bring the files of ${volume} back on ${hostName(state, home)}`);
  return {
    command: `shoal host activate ${hostArgument(state, home)}`,
    does: `lets ${hostName(state, home)} run tasks again`,
    loses: null,
    request: {
      route: 'POST /hosts/:host/availability',
      params: { host: home },
      body: { availability: 'active' },
    },
  };
}

function uselessText(state: State, home: HostId): string {
  const why = rejoinedAs(state, home) ? 'has joined again without its data' : 'is no longer in the mesh';
  return `waiting is useless, since ${hostName(state, home)} ${why}`;
}

/** Only its operator knows whether an anonymous volume without another copy is a cache. */
function anonymousAdvice(state: State, { volume, path, host }: AnonymousVolumeRecord): Advice {
  const back = homeFix(state, volume, host);
  const empty = isLostHost(state, host) && !back?.command ? [emptyFix(state, volume, host)] : [];
  const cache = fixWithoutCommand(`if ${path} is only a cache, deploy the service with \`tmpfs: ${path}\``);
  if (back) return { fixes: [back, ...empty, cache], notes: [] };
  const again = fixWithoutCommand(`let ${hostName(state, host)} join again with its disk`);
  return { fixes: [again, ...empty, cache], notes: [uselessText(state, host)] };
}

export function recoveryAdvice(state: State, volume: string): Advice {
  const home = volumeHome(state, volume);
  if (home === null || lostHostName(state, volume) !== null)
    return { fixes: [ownBackupFix(state, volume), emptyFix(state, volume)], notes: [] };
  const back = homeFix(state, volume, home);
  const all = recoveriesOf(state, volume);
  const dated = all.filter(({ until }) => until !== null);
  const anonymous = anonymousUseOf(state, volume);
  if (anonymous && dated.length === 0) return anonymousAdvice(state, anonymous);
  const newest = dated.find(({ isRejected }) => !isRejected);
  const notes = [
    ...standbyNotes(state, volume),
    ...(newest?.obstacle ? [blockedRecoveryText(state, newest)] : []),
  ];
  // Only a standby can take over from a host that is not lost, and a reboot is no reason to go back to older
  // data.
  if (back && (!hasLostHome(state, volume) || (expectedShutdown(state, home) && !isHostGone(state, home))))
    return { fixes: [back, ...failoverFixes(state, volume)], notes };
  const offered = dated.filter(isRecoveryOffered).slice(0, 2);
  const lastResort = all.filter(({ obstacle }) => obstacle === null).slice(0, 1);
  const offers = (offered.length > 0 ? offered : lastResort).map((one) => recoveryFix(state, volume, one));
  if (offered.length === 0) notes.push(`shoal knows of no usable copy of ${volume}`);
  const [first = ownBackupFix(state, volume), ...others] = offers;
  const empty = emptyFix(state, volume, home);
  // While the host or another copy may return, give no ready-to-paste command that discards the data.
  const isFinal = !back && dated.length === 0;
  if (offered.length === 0 && !back?.command)
    others.push(isFinal ? empty : fixWithoutCommand(`if the data is gone for good, ${fixText(empty)}`));
  if (back) return { fixes: [back, first, ...others], notes };
  return { fixes: [first, ...others], notes: [uselessText(state, home), ...notes] };
}
