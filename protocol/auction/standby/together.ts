/**
 * Decides which volume sets of a stack are copied in one pause, so that a database and its uploads fail over
 * to the same point in time (rule F9).
 */

import { withoutDigest } from '../../base/formats/image-name.ts';
import { BUILT_IMAGE_ID_LABEL } from '../../base/formats/labels.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { sameValue } from '../../base/wire/same.ts';
import { hostArgument, hostName, liveHosts, presentHosts } from '../../membership/verdict/view.ts';
import { latestSpec } from '../../model/services/parts.ts';
import { volumeHome } from '../../model/volumes/home.ts';
import { writtenVolumesOf } from '../../model/volumes/of-slot.ts';
import { standbyPlan } from '../../model/volumes/standbys.ts';
import { isAnyJob } from '../jobs/former-runs.ts';
import type { VolumeTask } from '../placement/volume-users.ts';
import { whyUnfitAsStandby } from './choose.ts';
import { type VolumeSet, volumeSetOf, volumeSetsOf, volumesWantingStandby } from './sets.ts';

/** The first volume of a set stands for all of them, since they share a host. */
const firstVolume = (set: VolumeSet): string => set.volumes[0] ?? '';

const primaryOf = (state: State, set: VolumeSet): HostId | null => volumeHome(state, firstVolume(set));

const writtenBy = (state: State, { service, slot }: VolumeTask): string[] =>
  writtenVolumesOf(state, service, slot);

/** Before its build, as in a dry run, an image has a placeholder instead of an id. */
const REAL_IMAGE_ID = /^sha256:0*[1-9a-f]/;

/**
 * Identifies the image of the program that keeps the data, rather than that of a reader or a job. A built
 * image goes by its id, since each service has its own name for the same build.
 */
export function writerImageOf(state: State, set: VolumeSet): string {
  const stack = stackWritingSet(state, set);
  const writers = set.users.filter(
    (user) => user.service.stack === stack && writtenBy(state, user).length > 0,
  );
  const servers = writers.filter(({ service }) => !isAnyJob(state, service));
  const user = servers[0] ?? writers[0] ?? set.users[0];
  const container = user?.service.spec.TaskTemplate.ContainerSpec;
  const id = container?.Labels?.[BUILT_IMAGE_ID_LABEL] ?? '';
  return REAL_IMAGE_ID.test(id) ? id : withoutDigest(container?.Image ?? '');
}

/**
 * Returns the one stack that writes the set, or null. A stack that only reads another one's volume does not
 * count (rule D34).
 */
export function stackWritingSet(state: State, { users }: VolumeSet): string | null {
  const stacks = [...Map.groupBy(users, ({ service }) => service.stack)].map(([stack, own]) => ({
    stack,
    mounted: own.flatMap(({ names }) => names),
    written: own.flatMap((user) => writtenBy(state, user)),
  }));
  const allWritten = stacks.flatMap(({ written }) => written);
  const primaries = stacks.filter(({ mounted, written }) =>
    mounted.every((name) => written.includes(name) || !allWritten.includes(name)),
  );
  return primaries.length === 1 ? primaries[0]!.stack : null;
}

/** Lists the sets for which a stack asks for copies, without those that other services write too. */
function copiedInStack(state: State, stack: string): VolumeSet[] {
  const services = [...state.services.values()].filter((service) => service.stack === stack);
  const volumes = services.flatMap((service) => volumesWantingStandby(state, service)).sort();
  return volumeSetsOf(state, volumes).filter((set) => stackWritingSet(state, set) === stack);
}

/** Makes one set out of several that have equal settings. */
export const mergeVolumeSets = (sets: readonly VolumeSet[]): VolumeSet => ({
  users: sets.flatMap(({ users }) => users),
  volumes: sets.flatMap(({ volumes }) => volumes).sort(),
  fixed: sets.flatMap(({ fixed }) => fixed).sort(),
  settings: sets[0]?.settings ?? null,
});

/** Counts how many of the copies that a set asks for these hosts could keep. */
function possibleCopies(state: State, set: VolumeSet, hosts: readonly HostId[]): number {
  const wanted = set.settings?.copies ?? 0;
  const suitable = hosts.filter((host) => whyUnfitAsStandby(state, set, host) === null);
  return Math.min(wanted, suitable.length);
}

/** Returns why sets with the same primary and equal settings cannot share a pause, or null if they can. */
function whyApart(state: State, sets: readonly VolumeSet[]): string | null {
  const volumes = sets.flatMap((set) => set.volumes);
  const wasPauseTooLong = volumes.some((volume) => standbyPlan(state, volume)?.isApart);
  if (wasPauseTooLong)
    return 'pausing them together would take too long: shorten the pause with `shoal host volumes`, or raise `max_pause`';
  const primary = primaryOf(state, sets[0]!);
  const otherHosts = presentHosts(state).filter((host) => host !== primary);
  const copiesTogether = possibleCopies(state, mergeVolumeSets(sets), otherHosts);
  const wouldLoseCopies = sets.some((set) => possibleCopies(state, set, otherHosts) !== copiesTogether);
  return wouldLoseCopies
    ? 'no other host meets the constraints of every service that uses these volumes'
    : null;
}

const hasPrimaryAndSettings = (
  state: State,
  set: VolumeSet,
  primary: HostId | null,
  settings: VolumeSet['settings'],
): boolean => primaryOf(state, set) === primary && sameValue(set.settings, settings);

/** Returns the volume's own set, followed by the other sets that are copied in the same pause. */
export function setsSyncedTogether(state: State, volume: string): [VolumeSet, ...VolumeSet[]] {
  const own = volumeSetOf(state, volume);
  const isCopied = own.settings !== null && own.volumes.includes(volume);
  const stack = isCopied ? stackWritingSet(state, own) : null;
  if (stack === null) return [own];
  const primary = primaryOf(state, own);
  const others = copiedInStack(state, stack).filter((set) => !set.volumes.includes(volume));
  const partners = others.filter((set) => hasPrimaryAndSettings(state, set, primary, own.settings));
  if (partners.length === 0) return [own];
  const canSharePause = whyApart(state, [own, ...partners]) === null;
  return canSharePause ? [own, ...partners] : [own];
}

/** Returns everything that is copied in the same pause as this volume, as one set. */
export const jointlySyncedSet = (state: State, volume: string): VolumeSet =>
  mergeVolumeSets(setsSyncedTogether(state, volume));

export interface AdvisedMove {
  volume: string;
  to: HostId;
}

/**
 * Writes the command that brings sets to one host: where `advised` sends one of them, or else where the first
 * one is.
 */
function moveCommand(state: State, sets: readonly VolumeSet[], advised: readonly AdvisedMove[]): string {
  const move = advised.find(({ volume }) => sets.some((set) => set.volumes.includes(volume)));
  const to = move?.to ?? primaryOf(state, sets[0]!)!;
  return sets
    .filter((set) => primaryOf(state, set) !== to)
    .map((set) => shoalCommand('volume', 'move', firstVolume(set), '--to', hostArgument(state, to)))
    .join(' && ');
}

/**
 * Says why `other` is not copied in the same pause as `first`, and how to change that. Both must have a
 * primary.
 */
function explainSeparation(
  state: State,
  first: VolumeSet,
  other: VolumeSet,
  setsOfStack: readonly VolumeSet[],
  advised: readonly AdvisedMove[],
): string | null {
  const primary = primaryOf(state, first)!;
  const otherPrimary = primaryOf(state, other)!;
  const isSamePrimary = otherPrimary === primary;
  const move = `\`${moveCommand(state, [first, other], advised)}\``;
  if (!sameValue(other.settings, first.settings)) {
    const advice = isSamePrimary
      ? 'use the same settings for both'
      : `use the same settings for both, and run ${move}`;
    return `their settings differ: ${advice}`;
  }
  if (!isSamePrimary)
    return `they are on ${hostName(state, primary)} and ${hostName(state, otherPrimary)}: ${move} puts them on one host`;
  const alike = setsOfStack.filter((set) => hasPrimaryAndSettings(state, set, primary, other.settings));
  return whyApart(state, alike);
}

/** A release that waits for its migration brings its settings later than the database does. */
const withNextSettings = (state: State, set: VolumeSet): VolumeSet =>
  volumeSetOf(state, firstVolume(set), latestSpec);

/**
 * Warns of the volumes of a stack that would fail over to different points in time. `advised`: the moves that
 * `shoal status` recommends.
 */
export function splitSyncWarnings(
  state: State,
  stack: string | null,
  advised: readonly AdvisedMove[] = [],
): { volumes: string[]; text: string }[] {
  if (stack === null) return [];
  const sets = copiedInStack(state, stack)
    .map((set) => withNextSettings(state, set))
    .filter(({ settings }) => settings !== null);
  // No move reaches a lost host, and a failover or restore will give its volumes another one.
  const live = liveHosts(state);
  const [first, ...others] = sets.filter((set) => live.includes(primaryOf(state, set) ?? ''));
  if (!first) return [];
  const volume = firstVolume(first);
  return others.flatMap((set) => {
    const other = firstVolume(set);
    // Tasks with the same image are replicas or members of a quorum, which are meant to be apart.
    if (writerImageOf(state, set) === writerImageOf(state, first)) return [];
    const why = explainSeparation(state, first, set, sets, advised);
    if (why === null) return [];
    return {
      volumes: [volume, other],
      text: `${volume} and ${other} would fail over to different points in time, since ${why}`,
    };
  });
}
