/**
 * Lists the fixes for data that is out of reach: waiting first, then the recovery of the stack, and an empty
 * volume last (rules D20, U16).
 */

import { tasksMovingWith, whyCannotRunVolumeTasks } from '../../auction/placement/volume-users.ts';
import { jointlySyncedSet } from '../../auction/standby/together.ts';
import type { Fix } from '../../base/contract/problems.ts';
import type { VolumeRecoveryOption } from '../../base/contract/volume-info.ts';
import type { HostId } from '../../base/identity.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import type { Millis } from '../../base/time.ts';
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
import { volumesApart } from '../../model/volumes/apart.ts';
import { failoverArgOfVolume } from '../../model/volumes/failover-name.ts';
import { copyHostsOf, homesOnOtherHosts, mayCopyHaveDiverged, volumeHome } from '../../model/volumes/home.ts';
import { isOnEachHost } from '../../model/volumes/known.ts';
import { lostHostName } from '../../model/volumes/lost.ts';
import { anonymousUseOf, volumeLabel } from '../../model/volumes/of-slot.ts';
import { hasLostHome, recoveriesOf } from '../../model/volumes/recoveries.ts';
import { bestStandby, lostWritesText, standbysOf, willAutoFailOver } from '../../model/volumes/standbys.ts';
import { planRecovery, refuseRecovery, type StackRecovery } from '../backups/recovery.ts';
import type { NonEmptyFixes } from './finding.ts';

/** `notes`: what shoal does by itself, and why there is no better fix */
interface Advice {
  fixes: NonEmptyFixes;
  notes: string[];
}

/** Lists the hosts whose data a task needs. The empty host id matches no host, so none is left out. */
export const dataHostsOfTask = (state: State, service: Service, slot: Slot): HostId[] =>
  homesOnOtherHosts(state, service, slot, '');

export function bringHostBackFix(state: State, host: HostId, name = hostName(state, host)): Fix {
  const givenUp = volumesAbandonedOn(state, host).map((volume) => volumeLabel(state, volume));
  const effect =
    givenUp.length === 0
      ? 'and lose nothing'
      : `but its latest writes to ${shortList(givenUp, 3)} stay given up`;
  return fixWithoutCommand(`bring ${name} back or wait for it, ${effect}`);
}

type Step = Pick<VolumeRecoveryOption, 'kind' | 'host' | 'until'> & { volume: string };

/** One command may bring back several volumes, so the oldest data says what it loses. */
function lossOf(state: State, steps: readonly Step[]): string | null {
  const { taken = [], older = [] } = Object.groupBy(steps, ({ kind }) =>
    kind === 'standby' ? 'taken' : 'older',
  );
  const standbys = taken.flatMap(({ volume, host }) =>
    standbysOf(state, volume).filter((one) => one.host === host),
  );
  const lostMs = Math.max(0, ...standbys.map((one) => one.lostMs));
  const { volume = '' } = taken[0] ?? {};
  const later = hasLostHome(state, volume) ? ', and any later ones if it is still running' : '';
  const ofStandbys = lostMs === 0 ? null : lostWritesText(state, volume, lostMs) + later;
  if (older.length === 0) return ofStandbys;
  const until = Math.min(...older.map((one) => one.until ?? 0));
  const ofOlder = `all writes since ${until > 0 ? formatUtc(until) : 'an unknown time'}`;
  if (ofStandbys === null) return ofOlder;
  return `${ofOlder} in ${namesOf(state, older)}; ${namesOf(state, taken)} will lose ${ofStandbys}`;
}

const namesOf = (state: State, steps: readonly Step[]): string =>
  shortList(steps.map(({ volume }) => volumeLabel(state, volume)).sort(), 5);

function recoverFix(state: State, stack: string, { groups, empty }: StackRecovery): Fix {
  const steps = groups.flat();
  const emptied = shortList(
    empty.map(({ path, task }) => `${path} of ${task}`),
    3,
  );
  const isGuess = steps.every(({ kind, until }) => kind === 'backup' && until === null);
  const does = isGuess
    ? 'restores a backup if you have made one'
    : `brings back the newest data of ${namesOf(state, steps)}`;
  const losses = [empty.length > 0 && `all data in ${emptied}`, lossOf(state, steps)];
  return {
    command: shoalCommand('recover', stack),
    does: steps.length > 0 ? does : 'lets the tasks start empty',
    loses: losses.filter(Boolean).join(', and ') || null,
    request: { route: 'POST /stacks/:stack/recover', params: { stack } },
  };
}

/** Null if the recovery of its stack would leave this volume waiting, or be refused. */
function recoverFixFor(state: State, volume: string): Fix | null {
  const stack = failoverArgOfVolume(state, volume);
  const plan = planRecovery(state, stack);
  const isPlanned = [...plan.groups.flat(), ...plan.empty].some((one) => one.volume === volume);
  return isPlanned && refuseRecovery(state, stack) === null ? recoverFix(state, stack, plan) : null;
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
  const along = kind === 'standby' ? jointlySyncedSet(state, volume).volumes : [volume];
  const loses = lossOf(
    state,
    along.map((one) => ({ ...recovery, volume: one })),
  );
  return { command: command + yes, does: does + caveat, loses, request };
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
  return (
    hostReturnFix(state, home) ??
    fixWithoutCommand(`bring the files of ${volume} back on ${hostName(state, home)}`)
  );
}

/** Null if the host is neither away nor drained. */
export function hostReturnFix(state: State, home: HostId): Fix | null {
  if (!liveHosts(state).includes(home)) return bringHostBackFix(state, home);
  if (!isDrained(state, home)) return null;
  return {
    command: shoalCommand('host', 'activate', hostArgument(state, home)),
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
  const isLost = isLostHost(state, host) && !back?.command;
  const empty = isLost ? [recoverFixFor(state, volume) ?? emptyFix(state, volume, host)] : [];
  const cache = fixWithoutCommand(`if ${path} is only a cache, deploy the service with \`tmpfs: ${path}\``);
  if (back) return { fixes: [back, ...empty, cache], notes: [] };
  const again = fixWithoutCommand(`let ${hostName(state, host)} join again with its disk`);
  return { fixes: [again, ...empty, cache], notes: [uselessText(state, host)] };
}

/** Names the newest data of a volume if that is newer than `until`, and cannot be used now. */
export function newerDataOutOfReach(state: State, volume: string, until: Millis | null): string[] {
  const newest = recoveriesOf(state, volume).find(({ isRejected }) => !isRejected);
  const isNewer = newest?.obstacle && (newest.until ?? 0) > (until ?? 0);
  return isNewer ? [blockedRecoveryText(state, newest)] : [];
}

/** For a lost volume that a recovery leaves waiting. The fixes lack the return of its host. */
export function withoutRecoveryAdvice(state: State, volume: string): { why: string; fixes: NonEmptyFixes } {
  const why = `shoal knows of no usable copy of ${volumeLabel(state, volume)}`;
  const home = volumeHome(state, volume);
  if (home === null || lostHostName(state, volume) !== null)
    return { why, fixes: [ownBackupFix(state, volume), emptyFix(state, volume)] };
  const dated = recoveriesOf(state, volume).filter(({ until }) => until !== null);
  const lastResort =
    dated.find(({ obstacle, kind }) => obstacle === null && kind !== 'backup') ??
    dated.find(({ obstacle }) => obstacle === null);
  const first = lastResort ? recoveryFix(state, volume, lastResort) : ownBackupFix(state, volume);
  const back = homeFix(state, volume, home);
  if (back?.command) return { why, fixes: [first] };
  const empty = emptyFix(state, volume, home);
  // While the host or another copy may return, give no ready-to-paste command that discards the data.
  const isFinal = !back && dated.length === 0;
  return {
    why,
    fixes: [first, isFinal ? empty : fixWithoutCommand(`if the data is gone for good, ${fixText(empty)}`)],
  };
}

function lostVolumeAdvice(state: State, volume: string): Advice {
  const stack = failoverArgOfVolume(state, volume);
  const plan = planRecovery(state, stack);
  const group = plan.groups.find((steps) => steps.some((one) => one.volume === volume));
  if (group && refuseRecovery(state, stack) === null) {
    const notes = group.flatMap(({ volume: name, until }) => newerDataOutOfReach(state, name, until));
    const doubtful = group.find(({ until }) => until === null);
    const others = doubtful ? withoutRecoveryAdvice(state, doubtful.volume).fixes : [];
    return { fixes: [recoverFix(state, stack, plan), ...others], notes };
  }
  const lacking = plan.waiting.find((one) => one.volume === volume)?.lacking ?? volume;
  const { why, fixes } = withoutRecoveryAdvice(state, lacking);
  return { fixes, notes: [...newerDataOutOfReach(state, lacking, null), why] };
}

export function recoveryAdvice(state: State, volume: string): Advice {
  const home = volumeHome(state, volume);
  if (home === null || lostHostName(state, volume) !== null)
    return { fixes: withoutRecoveryAdvice(state, volume).fixes, notes: [] };
  const anonymous = anonymousUseOf(state, volume);
  if (anonymous && recoveriesOf(state, volume).every(({ until }) => until === null))
    return anonymousAdvice(state, anonymous);
  const back = homeFix(state, volume, home);
  const ofStandby = standbyNotes(state, volume);
  // Only a standby can take over from a host that is not lost, and a reboot is no reason to go back to older
  // data.
  if (back && (!hasLostHome(state, volume) || (expectedShutdown(state, home) && !isHostGone(state, home))))
    return {
      fixes: [back, ...failoverFixes(state, volume)],
      notes: [...ofStandby, ...newerDataOutOfReach(state, volume, null)],
    };
  const { fixes, notes } = lostVolumeAdvice(state, volume);
  if (back) return { fixes: [back, ...fixes], notes: [...ofStandby, ...notes] };
  return { fixes, notes: [uselessText(state, home), ...ofStandby, ...notes] };
}

/**
 * Offers each host that could get all volumes of a task whose volumes are apart. A move loses nothing, but
 * does not replace a copy that may have writes of its own (rule D20).
 */
export function joinVolumesFixes(state: State, slot: Slot): Fix[] {
  const all = volumesApart(state, slot);
  const fixes = [...new Set(all.map(({ home }) => home))].flatMap((host): Fix[] => {
    const others = all.flatMap(({ volume, home }) => (home === host ? [] : volume));
    const [volume = ''] = others;
    if (whyCannotRunVolumeTasks(state, host, tasksMovingWith(state, volume), others) !== null) return [];
    const [name, to, params] = [hostName(state, host), hostArgument(state, host), { volume }];
    if (!others.some((one) => mayCopyHaveDiverged(state, one, host)))
      return [
        {
          command: shoalCommand('volume', 'move', volume, '--to', to),
          does: `moves ${volumeLabel(state, volume)} to ${name}`,
          loses: null,
        },
      ];
    if (!others.every((one) => copyHostsOf(state, one).includes(host))) return [];
    const labels = shortList(
      others.map((one) => volumeLabel(state, one)),
      3,
    );
    return [
      {
        command: shoalCommand('volume', 'use', volume, to),
        does: `lets the task run on ${name}, with the copies there`,
        loses: `the writes that other hosts have made to ${labels}`,
        request: { route: 'POST /volumes/:volume/use', params, body: { host } },
      },
    ];
  });
  return fixes.sort((a, b) => Number(a.loses !== null) - Number(b.loses !== null));
}
