/**
 * Lists the data that can take the place of a volume's lost copy, with the command that brings it back
 * (rule D20).
 */

import type { VolumeRecoveryOption } from '../../base/contract/volume-info.ts';
import type { HostId } from '../../base/identity.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { shellQuote, shoalCommand } from '../../base/text/shell-word.ts';
import type { Millis } from '../../base/time.ts';
import { isRecoveryOffered } from '../../base/words/volume-info.ts';
import { isLostHost } from '../../membership/verdict/lost.ts';
import {
  hostArgument,
  hostName,
  hostState,
  isDrained,
  liveHosts,
  presentHosts,
} from '../../membership/verdict/view.ts';
import { isWorker } from '../../rows/records/member.ts';
import { hostAttributes } from '../services/constraints/describe.ts';
import { unmetConstraint } from '../services/constraints/parse.ts';
import { colocatedSlots } from '../services/groups.ts';
import { allVolumeFailovers, setAsideVolumes } from './aside.ts';
import { failoverArgOfVolume, failoverCommand } from './failover-name.ts';
import { refuseHandover, whyTwoWriters } from './handover.ts';
import { copiesOf, copyHostsOf, copyLeftBehindAt, homeChosenAt, volumeExists, volumeHome } from './home.ts';
import { isOnEachHost } from './known.ts';
import { anonymousUseOf, isRemoteVolume, servicesUsingVolume, slotVolumeNames } from './of-slot.ts';
import { dataRewindsOf, isDiscardedByRewind } from './rewinds.ts';
import { type LatestVolumeBackup, latestBackupOf } from './saved.ts';
import { bestStandby, hasDiscardedWrites, standbysOf } from './standbys.ts';
import { setAsideOriginAndTime, volumesSetAsideWith } from './way-back.ts';

/**
 * Data on a host. `along`: the volumes that its command brings back together, or null if each has a command
 * of its own.
 */
type Kept = VolumeRecoveryOption & { host: HostId; until: Millis; along: string[] | null; aside?: string };

const isLive = (state: State, host: HostId): boolean => liveHosts(state).includes(host);

export function hasLostHome(state: State, volume: string): boolean {
  const home = volumeHome(state, volume);
  return home !== null && isLostHost(state, home) && !isOnEachHost(state, volume);
}

/** Returns the volume, and all that must be on one host with it, since tasks share them or run together. */
function tiedTo(state: State, volume: string): string[] {
  const names = new Set([volume]);
  // The loop also visits names that are added meanwhile.
  for (const name of names) {
    const slots = servicesUsingVolume(state, name).flatMap((service) => service.slots);
    const own = slots.filter((slot) => slotVolumeNames(state, slot).includes(name));
    const together = own.flatMap((slot) => colocatedSlots(state, slot));
    for (const other of together.flatMap((slot) => slotVolumeNames(state, slot))) names.add(other);
  }
  return [...names].filter((name) => name === volume || volumeExists(state, name));
}

export const lostCompanionVolumes = (state: State, volume: string): string[] =>
  tiedTo(state, volume).filter((one) => one !== volume && hasLostHome(state, one));

/** Returns the time up to which the copy on this host has the writes. */
export function copyCurrentUntil(state: State, volume: string, host: HostId): Millis {
  const made = copiesOf(state, volume).find(({ row }) => row.group === host)?.body.since ?? 0;
  return Math.max(made, copyLeftBehindAt(state, volume, host));
}

/**
 * True if a rewind has discarded the data of this time. That includes data that was in use up to the very
 * moment of the rewind.
 */
const wasLeft = (state: State, volume: string, until: Millis): boolean =>
  isDiscardedByRewind(dataRewindsOf(state, volume), until - 1);

function standbysIn(state: State, volume: string): Kept[] {
  const best = bestStandby(state, volume);
  const others = standbysOf(state, volume).filter(({ host }) => host !== volumeHome(state, volume));
  const beside = tiedTo(state, volume).filter((one) => volumeHome(state, one) === volumeHome(state, volume));
  return others.map((standby) => {
    const { host, takenAt, lostMs, fault = null } = standby;
    // The row of a current standby has only a limit for its age.
    const isCurrent = standby.isCurrent && isLive(state, host);
    const isBest = host === best?.host;
    return {
      kind: 'standby',
      host,
      until: isCurrent ? Math.max(takenAt, Math.floor(state.wall - lostMs)) : takenAt,
      isRejected:
        hasDiscardedWrites(state, volume, standby) || (!isCurrent && wasLeft(state, volume, takenAt)),
      obstacle: whyTwoWriters(state, [volume], host) ?? (isBest ? null : fault),
      command:
        failoverCommand(state, volume) + (isBest ? '' : ` --to ${shellQuote(hostArgument(state, host))}`),
      request: {
        route: 'POST /failovers/:stack',
        params: { stack: failoverArgOfVolume(state, volume) },
        body: { action: 'start', to: isBest ? undefined : host },
      },
      along: beside.filter((one) => standbysOf(state, one).some((held) => held.host === host)),
    };
  });
}

function copiesIn(state: State, volume: string): Kept[] {
  const others = copyHostsOf(state, volume).filter((host) => host !== volumeHome(state, volume));
  return others.map((host) => {
    const until = copyCurrentUntil(state, volume, host);
    return {
      kind: 'copy',
      host,
      until,
      isRejected: wasLeft(state, volume, until),
      obstacle: refuseHandover(state, volume, host)?.message ?? null,
      command: shoalCommand('volume', 'use', volume, hostArgument(state, host)),
      request: { route: 'POST /volumes/:volume/use', params: { volume }, body: { host } },
      along: null,
    };
  });
}

function asidesIn(state: State, volume: string): Kept[] {
  const undone = allVolumeFailovers(state).flatMap(({ isUndo, aside }) => (isUndo && aside?.name) || []);
  const asides = setAsideVolumes(state).filter(({ of, isGone }) => of === volume && !isGone);
  return asides.map((aside) => {
    const { name, kind, host } = aside;
    const until = setAsideOriginAndTime(aside).since;
    return {
      kind: 'aside',
      aside: name,
      host,
      until,
      isRejected: kind === 'restore' || undone.includes(name) || wasLeft(state, volume, until),
      obstacle: whyTwoWriters(state, [volume], host),
      command: shoalCommand('volume', 'revert', name),
      request: { route: 'POST /volumes/:volume/revert', params: { volume: name } },
      along: volumesSetAsideWith(state, aside).map(({ of }) => of),
    };
  });
}

/** Returns the data on members of the mesh, the newest first. */
const keptOf = (state: State, volume: string): Kept[] =>
  [...standbysIn(state, volume), ...copiesIn(state, volume), ...asidesIn(state, volume)]
    .filter(({ host }) => presentHosts(state).includes(host))
    .sort((a, b) => b.until - a.until);

/**
 * Returns why the volume's tasks could not run on this host, or null. A volume that is lost too may follow by
 * a command of its own.
 */
export function whyVolumeUnusableOn(
  state: State,
  volume: string,
  host: HostId,
  along: readonly string[] | null,
): string | null {
  const name = hostName(state, host);
  if (isDrained(state, host)) return `${name} is drained`;
  const tied = tiedTo(state, volume);
  const constraints = tied
    .flatMap((one) => servicesUsingVolume(state, one))
    .flatMap((service) => service.constraints);
  const unmet = unmetConstraint(hostAttributes(state, host), constraints);
  if (unmet !== null) return `the constraints of its tasks rule out ${name}, a host ${unmet}`;
  const apart = tied
    .filter((one) => one !== volume && volumeHome(state, one) !== host)
    .find((one) => (along ? !along.includes(one) : !hasLostHome(state, one)));
  return apart === undefined ? null : `its tasks also need ${apart} on ${name}`;
}

/** Returns the data on live hosts that is better than the volume's backup. */
function betterThanBackup(state: State, volume: string): Kept[] {
  const backup = latestBackupOf(state, volume);
  const savedUntil = backup?.isRejected ? 0 : (backup?.until ?? 0);
  return keptOf(state, volume).filter(
    ({ host, until, isRejected }) => isLive(state, host) && !isRejected && until >= savedUntil,
  );
}

const hasCopy = (state: State, volume: string, host: HostId): boolean =>
  host !== volumeHome(state, volume) && copiesOf(state, volume).some(({ row }) => row.group === host);

/**
 * Returns the hosts that could get a backup: first those with better data of the task's other volumes, then
 * those without a copy.
 */
function targetsFor(state: State, volume: string, { isOfMesh }: LatestVolumeBackup): HostId[] {
  const tied = tiedTo(state, volume);
  const lost = lostCompanionVolumes(state, volume);
  const wanted = [volumeHome(state, volume), ...lost.map((one) => betterThanBackup(state, one)[0]?.host)];
  const rankOf = (host: HostId): number =>
    wanted.includes(host) ? 0 : 1 + Number(tied.some((one) => hasCopy(state, one, host)));
  return liveHosts(state)
    .filter(
      (host) =>
        !(isOfMesh && isWorker(state.table, host)) && whyVolumeUnusableOn(state, volume, host, null) === null,
    )
    .sort((a, b) => rankOf(a) - rankOf(b) || (hostName(state, a) < hostName(state, b) ? -1 : 1));
}

function backupIn(state: State, volume: string): VolumeRecoveryOption[] {
  const backup = latestBackupOf(state, volume);
  if (backup === null) return [];
  const { until, isRejected } = backup;
  const [host = null] = targetsFor(state, volume, backup);
  const nowhere = 'no live host accepts its tasks, meets their constraints and has their other volumes';
  const obstacle = host === null ? nowhere : (refuseHandover(state, volume, host)?.message ?? null);
  const found = { kind: 'backup', host, until, isRejected, obstacle } as const;
  const overwrite = host !== null && hasCopy(state, volume, host);
  const flags = [
    '--host',
    host === null ? 'HOST' : hostArgument(state, host),
    ...(overwrite ? ['--overwrite'] : []),
  ];
  const request = {
    route: 'POST /volumes/:volume/restore',
    params: { volume },
    body: { host, overwrite },
  } as const;
  return [
    { ...found, command: shoalCommand('volume', 'restore', volume, '--at', 'latest', ...flags), request },
  ];
}

/**
 * Lists all data of the volume besides the copy in use, the newest first, and last a backup whose time is not
 * known.
 */
export function recoveriesOf(state: State, volume: string): VolumeRecoveryOption[] {
  if (isOnEachHost(state, volume)) return [];
  const kept = keptOf(state, volume).map(({ along, aside: _, ...one }): VolumeRecoveryOption => {
    const { host, obstacle } = one;
    if (!isLive(state, host))
      return { ...one, obstacle: `${hostName(state, host)} is ${hostState(state, host)}` };
    return { ...one, obstacle: obstacle ?? whyVolumeUnusableOn(state, volume, host, along) };
  });
  return [...kept, ...backupIn(state, volume)].sort((a, b) => (b.until ?? -1) - (a.until ?? -1));
}

/** Data that a lost volume can get on a host, if the other lost volumes of its tasks go there too. */
export interface RecoverySource extends Pick<VolumeRecoveryOption, 'kind' | 'until'> {
  host: HostId;
  /** the name of the set-aside volume */
  aside?: string | undefined;
  /** only for a backup: the host has other files in the volume */
  setsAside?: boolean;
}

/** A move or a restore that broke off has left a copy, whose date is only that of its arrival. */
const isUndated = (state: State, volume: string, { kind, host, until }: Kept): boolean =>
  kind === 'copy' &&
  until > homeChosenAt(state, volume) &&
  copiesOf(state, volume).some(({ row, body }) => row.group === host && body.lineage !== undefined);

/** Lists the data that nobody has given up, the newest first. A backup is listed for each host that suits. */
export function recoverySourcesOf(state: State, volume: string): RecoverySource[] {
  if (!hasLostHome(state, volume)) return [];
  const kept = keptOf(state, volume)
    .filter((one) => isRecoveryOffered(one) && isLive(state, one.host))
    .filter(({ host }) => whyVolumeUnusableOn(state, volume, host, null) === null)
    .map((one) => ({ ...one, until: isUndated(state, volume, one) ? null : one.until }));
  const backup = latestBackupOf(state, volume);
  const saved = (backup && !backup.isRejected ? targetsFor(state, volume, backup) : [])
    .filter((host) => refuseHandover(state, volume, host) === null)
    .map((host): RecoverySource => ({ kind: 'backup', host, until: backup?.until ?? null }));
  return [...kept, ...saved].sort((a, b) => (b.until ?? -1) - (a.until ?? -1));
}

/** Returns a lost volume that keeps this task waiting, a named one if there is any. */
export function lostVolumeOfTask(state: State, slot: Slot): string | undefined {
  const own = colocatedSlots(state, slot).flatMap((one) => slotVolumeNames(state, one));
  const lost = own
    .flatMap((volume) => tiedTo(state, volume))
    .filter((volume) => hasLostHome(state, volume) && !isRemoteVolume(state, volume));
  return lost.find((volume) => !anonymousUseOf(state, volume)) ?? lost[0];
}
