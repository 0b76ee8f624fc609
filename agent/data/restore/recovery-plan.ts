/** Plans a recovery by what hosts and repositories have now, since rows only bound the age of the data. */

import type { RecoveredVolume, RecoveryPlan } from '../../../protocol/base/contract/recovery.ts';
import type { State } from '../../../protocol/base/state.ts';
import { formatUtc } from '../../../protocol/base/words/volume-info.ts';
import { stackHasNoneRefusal } from '../../../protocol/control/commands/volumes/failover.ts';
import { hostName } from '../../../protocol/membership/verdict/view.ts';
import { failoverArgOfService } from '../../../protocol/model/volumes/failover-name.ts';
import { handoverWarnings } from '../../../protocol/model/volumes/handover.ts';
import { volumeLabel } from '../../../protocol/model/volumes/of-slot.ts';
import { type RecoverySource, recoverySourcesOf } from '../../../protocol/model/volumes/recoveries.ts';
import { latestBackupOf } from '../../../protocol/model/volumes/saved.ts';
import { standbysOf } from '../../../protocol/model/volumes/standbys.ts';
import {
  lostVolumesOfStack,
  planRecovery,
  type RecoveryStep,
  refuseRecovery,
  type StackRecovery,
} from '../../../protocol/views/backups/recovery.ts';
import { newerDataOutOfReach, withoutRecoveryAdvice } from '../../../protocol/views/problems/data-fixes.ts';
import { olderDataWarnings } from '../../../protocol/views/queries/lost-jobs.ts';
import { newerValueWarnings } from '../../../protocol/views/queries/newer-values.ts';
import { ApiError } from '../../base/api-error.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { answeredOnly, hostsNotLeft } from '../../between/calls/ask-hosts.ts';
import { orFail } from '../../features/inputs/or-fail.ts';
import { refuseOnWorker } from '../../features/inputs/worker.ts';
import { askStandbyTimes } from '../standby/ask.ts';
import type { StandbyContext } from '../standby/open.ts';
import { askVolumes } from '../volumes/call-volumes.ts';
import { findHostsWithData } from './data.ts';
import { findVolumeBackup, isSupersededBackup } from './find.ts';
import { findLostImages, type LostImagesContext } from './lost-images.ts';

export type RecoveryContext = LostImagesContext & StandbyContext;
export type VolumeInBackup = Awaited<ReturnType<typeof findVolumeBackup>>;

const LOOK_MS = 10_000;
/** A repository that takes longer counts as unreadable, so that the other volumes are still recovered. */
const READ_MS = 60_000;

/** Dates the standbys, and drops the data that its host has not got any more. */
async function checkedOnHosts(member: RecoveryContext, volumes: string[]) {
  const listed = member.loop.read((state) => volumes.map((volume) => recoverySourcesOf(state, volume)));
  const names = [...volumes, ...listed.flat().flatMap(({ aside }) => aside ?? [])];
  const [times, asked] = await Promise.all([
    askStandbyTimes(member),
    askVolumes(member, hostsNotLeft(member), LOOK_MS, names),
  ]);
  const held = new Map(answeredOnly(asked).map(({ host, answer }) => [host, answer]));
  function checked(volume: string, source: RecoverySource): RecoverySource | [] {
    const { kind, host, aside = volume } = source;
    const found = held.get(host)?.find(({ name }) => name === aside);
    if (kind === 'backup') return { ...source, setsAside: found !== undefined && !found.isEmpty };
    if (kind !== 'standby') return found || !held.has(host) ? source : [];
    const until = times.get(host)?.get(volume);
    if (until !== undefined) return { ...source, until };
    return times.has(host) ? [] : source;
  }
  return new Map(volumes.map((volume, at) => [volume, listed[at]!.flatMap((one) => checked(volume, one))]));
}

/**
 * Dates the backup among these sources, unless a host surely has newer data. Throws if a backup that may be
 * the newest data cannot be read.
 */
async function withBackup(
  member: RecoveryContext,
  volume: string,
  sources: RecoverySource[],
): Promise<{ sources: RecoverySource[]; backup?: VolumeInBackup }> {
  const { kept = [], targets = [] } = Object.groupBy(sources, ({ kind }) =>
    kind === 'backup' ? 'targets' : 'kept',
  );
  const listed = member.loop.read((state) => latestBackupOf(state, volume));
  const endsAt = listed?.endsAt ?? 0;
  if (targets.length === 0 || kept.some(({ until }) => (until ?? -1) >= endsAt)) return { sources: kept };
  const late = AbortSignal.timeout(READ_MS);
  const backup = await findVolumeBackup(member, volume, {}, late).catch((error) => {
    if (late.aborted) throw new Error('the repository of its backups does not answer: try again');
    if (!(error instanceof ApiError) || error.failure.kind !== 'no-backup') throw error;
  });
  if (!backup) return { sources: kept };
  const isSuperseded = isSupersededBackup(member, backup.saved);
  const isNewest = !isSuperseded && backup.manifest.at >= (listed?.until ?? Number.POSITIVE_INFINITY);
  if (!isNewest && backup.unread.length > 0) throw new Error(backup.unread[0]);
  if (isSuperseded) return { sources: kept };
  const readers = (await findHostsWithData(member, [backup])).readers(backup);
  const until = Math.floor(backup.saved.takenAt);
  const able = targets.filter(({ host }) => readers.includes(host)).map((one) => ({ ...one, until }));
  if (able.length === 0) throw new Error('no host that may run its tasks can read its backup');
  return { sources: [...kept, ...able], backup };
}

export function plannedNamesOf(state: State, name: string): Pick<RecoveredVolume, 'name' | 'mountedAt'> {
  const mountedAt = volumeLabel(state, name);
  return mountedAt === name ? { name } : { name, mountedAt };
}

function describeStep(state: State, { volume, kind, host, until }: RecoveryStep): RecoveredVolume {
  const isFinal =
    kind === 'standby' && standbysOf(state, volume).some((one) => one.host === host && one.isFinal);
  const loses = isFinal ? null : `all writes since ${until === null ? 'an unknown time' : formatUtc(until)}`;
  return {
    ...plannedNamesOf(state, volume),
    source: kind,
    host: hostName(state, host),
    until,
    loses,
  };
}

function describe(state: State, recovery: StackRecovery, faults: ReadonlyMap<string, string>): RecoveryPlan {
  const steps = recovery.groups.flat();
  const empty = recovery.empty.map(({ volume: name, path, task }): RecoveredVolume => {
    const mountedAt = `${path} of ${task}`;
    return { name, mountedAt, source: 'empty', host: null, until: null, loses: 'all its data' };
  });
  const waiting = recovery.waiting.map(({ volume, lacking }) => {
    const { why, fixes } = withoutRecoveryAdvice(state, lacking);
    const cause = faults.get(lacking) ?? why;
    const tied = `its tasks also need ${volumeLabel(state, lacking)}`;
    return { ...plannedNamesOf(state, volume), why: volume === lacking ? cause : tied, fixes };
  });
  const notes = steps.flatMap(({ volume, host, until, setsAside }) => [
    ...handoverWarnings(state, [volume], host),
    ...newerDataOutOfReach(state, volume, until),
    ...(setsAside
      ? [`the files that ${hostName(state, host)} has in ${volumeLabel(state, volume)} are set aside`]
      : []),
  ]);
  const taken = steps.flatMap(({ kind, volume, until }) =>
    kind === 'standby' ? { volume, since: until ?? 0 } : [],
  );
  // A failover repeats the migrations that its data lacks.
  const older = steps.flatMap(({ kind, volume, until }) =>
    kind === 'standby' ? [] : { volume, since: until ?? 0 },
  );
  return {
    volumes: [...steps.map((step) => describeStep(state, step)), ...empty],
    waiting,
    images: [],
    notes: [...new Set([...notes, ...olderDataWarnings(state, older), ...newerValueWarnings(state, taken)])],
  };
}

/** Throws ApiError if there is no such stack, or its lost host may still be writing. */
export async function lookForRecovery(member: RecoveryContext, stack: string) {
  refuseOnWorker(member);
  const refusal = (state: State) =>
    [...state.services.values()].some((one) => failoverArgOfService(one) === stack)
      ? refuseRecovery(state, stack)
      : stackHasNoneRefusal(state, stack, '');
  orFail(member.loop.read(refusal));
  const onHosts = await checkedOnHosts(
    member,
    member.loop.read((state) => lostVolumesOfStack(state, stack)),
  );
  const known = new Map<string, RecoverySource[]>();
  const backups = new Map<string, VolumeInBackup>();
  const faults = new Map<string, string>();
  async function look([volume, listed]: [string, RecoverySource[]]): Promise<void> {
    try {
      const { sources, backup } = await withBackup(member, volume, listed);
      known.set(
        volume,
        sources.toSorted((a, b) => (b.until ?? -1) - (a.until ?? -1)),
      );
      if (backup) backups.set(volume, backup);
    } catch (error) {
      faults.set(volume, firstLineOf(error));
    }
  }
  await Promise.all([...onHosts].map(look));
  const recovery = member.loop.read((state) => planRecovery(state, stack, known));
  const plan = member.loop.read((state) => describe(state, recovery, faults));
  const targets = recovery.groups.flat().map(({ host }) => host);
  const { backup: ofImages, note } = await findLostImages(member, stack, targets);
  plan.images = ofImages?.manifest.images.map(({ image }) => image) ?? [];
  if (note) plan.notes.push(note);
  return { recovery, backups, ofImages, plan };
}
