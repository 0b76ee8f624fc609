/** Chooses the backup that a restore or a drill reads. */

import type { Repository } from '../../../protocol/base/contract/backups.ts';
import type { BackupChoice } from '../../../protocol/base/contract/recover.ts';
import type { State } from '../../../protocol/base/state.ts';
import { whyHeld } from '../../../protocol/model/objects/mesh-backup.ts';
import { isOfSource, usersOf } from '../../../protocol/model/volumes/of-slot.ts';
import { isDiscarded, returnsOf } from '../../../protocol/model/volumes/returns.ts';
import {
  type BackupPlan,
  backupPlans,
  repositoryOf,
  servicesOfPlan,
} from '../../../protocol/views/backups/plans.ts';
import { ApiError } from '../../base/api-error.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { peerOf } from '../../between/calls/reach.ts';
import { isAhead } from '../backups/ahead.ts';
import {
  dataAtOf,
  listSnapshots,
  type Manifest,
  pathOf,
  readManifest,
  type Snapshot,
} from '../backups/layout.ts';
import type { Source } from './data.ts';
import type { Restoring } from './write.ts';

export type SavedVolume = Manifest['volumes'][number];

export interface FoundBackup extends Source {
  manifest: Manifest;
}

/** Commands show whole seconds, and a time that somebody has copied from them must choose the same backup. */
export const secondOf = (ms: number): string => `${new Date(ms).toISOString().slice(0, 19)}Z`;

export const floored = (ms: number): number => Math.floor(ms / 1000) * 1000;

/** Throws a one-line error if the dates cannot tell which backup is the newest. `all` has the oldest first. */
export function refuseUnknownOrder(all: readonly Pick<Snapshot, 'at'>[], now: number): void {
  const ahead = all.findLast((one) => isAhead(one, now));
  const past = all.findLast((one) => !isAhead(one, now));
  if (!ahead || !past) return;
  throw new ApiError(
    'BAD_REQUEST',
    `a backup is dated in the future, so it may not be the newest: restore it with --at ${secondOf(ahead.at)}, or the last one before now with --at ${secondOf(past.at)}`,
  );
}

interface Chosen {
  manifest: Manifest;
  notes: string[];
  /** the volumes that come from an earlier backup than the rest, with the start of that backup */
  earlier?: { name: string; at: number }[];
}

/** Reads the newest backup whose data is from `atMs` or before, or that started in that very second (rule G9). Only the manifest has the time of each volume. `of`: the only volume that counts. Without `atMs`, superseded backups of a volume are chosen last (rule G12). */
export async function choose<One extends Snapshot & { repository: Repository }>(
  member: Restoring,
  all: readonly One[],
  { atMs = Number.POSITIVE_INFINITY, from, of }: BackupChoice & { of?: string },
  signal: AbortSignal,
): Promise<(One & Chosen) | null> {
  if (!Number.isFinite(atMs)) refuseUnknownOrder(all, Date.now());
  let skipped: (One & { manifest: Manifest }) | undefined;
  // A host with a slow clock may have dated the data of a later backup before the start of the named one.
  const named = all.findLast(({ at }) => floored(at) === atMs);
  const inTime = all.filter(({ at, dataAt = at }) => floored(named ? at : Math.min(at, dataAt)) <= atMs);
  for (const one of inTime.reverse()) {
    const manifest = await readManifest(member, one.repository, one.id, signal);
    const volumes = manifest.volumes.filter(({ name }) => name === (of ?? name));
    if (skipped && of !== undefined && volumes.length === 0) continue;
    if (floored(one.at) !== atMs && floored(dataAtOf({ at: one.at, volumes })) > atMs) continue;
    // An operator who names another mesh's repository, or is still restoring from it, wants the newest data of that mesh.
    const isHeld = member.loop.read((state) => whyHeld(state, one.repository.to)) !== null;
    const isForeign = (from !== undefined || isHeld) && one.mesh !== member.identity.mesh;
    const good = volumes.filter((volume) => isForeign || !isRejected(member, volume));
    const chosen = { ...one, manifest, notes: skipped ? [skippedNote(skipped)] : [] };
    if (good.length === volumes.length) return chosen;
    skipped ??= chosen;
    if (Number.isFinite(atMs)) break;
    if (stillMounted(member, volumes).some((volume) => good.includes(volume))) {
      const latestOf = (name: string) => choose(member, all, { from, of: name }, signal);
      return { ...one, ...(await withEarlier(member, chosen, latestOf)) };
    }
  }
  return skipped ? { ...skipped, notes: [SUPERSEDED] } : null;
}

export const isRejected = ({ loop }: Restoring, { name, takenAt }: SavedVolume): boolean =>
  loop.read((state) => isDiscarded(returnsOf(state, name), takenAt));

/** Leaves out the volumes that only a rejected release had. For a removed stack, all volumes count. */
function stillMounted({ loop }: Restoring, volumes: SavedVolume[]): SavedVolume[] {
  const mounted = loop.read((state) => volumes.filter(({ name }) => usersOf(state, name).length > 0));
  return mounted.length > 0 ? mounted : volumes;
}

/** Replaces each superseded volume of a stack's backup with its own latest backup. */
async function withEarlier(
  member: Restoring,
  { manifest, notes }: Chosen,
  latestOf: (volume: string) => Promise<Chosen | null>,
): Promise<Chosen> {
  const earlier: Chosen['earlier'] = [];
  for (const [index, volume] of manifest.volumes.entries()) {
    if (!isRejected(member, volume)) continue;
    const { name } = volume;
    const latest = (await latestOf(name))?.manifest;
    const saved = latest?.volumes.find((one) => one.name === name && !isRejected(member, one));
    notes.push(`${name}: ${saved ? earlierNote(saved) : SUPERSEDED}`);
    if (!latest || !saved) continue;
    manifest.volumes[index] = saved;
    earlier.push({ name, at: latest.at });
  }
  return { manifest, notes, earlier };
}

const earlierNote = ({ takenAt }: SavedVolume): string =>
  `its latest backup is from ${secondOf(takenAt)}, since a restore, undo or revert replaced its newer data`;

const SUPERSEDED = 'this backup is superseded: it has data that an earlier restore, undo or revert replaced';

const skippedNote = ({ at }: Snapshot): string =>
  `a newer backup is skipped, since a restore, undo or revert replaced its data: --at ${secondOf(at)} chooses it`;

/** Returns at least one repository, and each address once. */
function ownRepositories(
  member: Restoring,
  subject: string,
  isWanted: (plan: BackupPlan, state: State) => boolean,
): Repository[] {
  const found = member.loop.read((state) => {
    const plans = backupPlans(state);
    const own = plans.filter((plan) => isWanted(plan, state));
    // A removed stack has no plan, but the mesh's repository still has its backups.
    const chosen = own.length > 0 ? own : plans.filter(({ kind }) => kind === 'mesh');
    return chosen.map((plan) => repositoryOf(state, plan));
  });
  const repositories = found.filter((one) => typeof one === 'object');
  if (repositories.length === found.length && found.length > 0)
    return [...new Map(repositories.map((one) => [one.to, one])).values()];
  throw new ApiError(
    'NOT_FOUND',
    found.find((one) => typeof one === 'string') ??
      `this mesh has no backup settings for ${subject}: check the name, or specify the backup's address with --from`,
  );
}

/** The failure names this host, since a folder may exist only on the host of the data. */
export const snapshotsIn = (
  member: Restoring,
  repository: Repository,
  signal: AbortSignal,
): Promise<Snapshot[]> =>
  listSnapshots(member, repository, undefined, { signal }).catch((error) => {
    signal.throwIfAborted();
    const { name } = peerOf(member, member.identity.host);
    throw new ApiError('NOT_RUNNING', `cannot read the backups on ${name}: ${firstLineOf(error)}`);
  });

export const hasMesh = (all: readonly Snapshot[]): boolean => all.some(({ kind }) => kind === 'mesh');

function noBackup(subject: string, to: string, all: readonly Snapshot[], own: readonly Snapshot[]): ApiError {
  const [oldest] = own;
  if (oldest)
    return new ApiError(
      'NOT_FOUND',
      `the oldest backup of ${subject} is from ${secondOf(oldest.dataAt ?? oldest.at)}: choose a later time`,
    );
  const names = [
    ...new Set(
      all.flatMap(({ kind, name, isManifest }) =>
        isManifest && kind !== 'mesh' ? `the ${kind} ${name}` : [],
      ),
    ),
  ].sort();
  const others = names.length > 0 ? `, only of ${names.join(', ')}` : '';
  return new ApiError('NOT_FOUND', `${to} has no backup of ${subject}${others}`);
}

/** Returns the newest backup of a stack whose data is from `atMs` or before. `foreign`: the newest earlier backup that another mesh has made. Throws a one-line error. */
export async function findStackBackup(
  member: Restoring,
  stack: string,
  { from, atMs }: BackupChoice,
  signal: AbortSignal,
): Promise<FoundBackup & Chosen & { foreign: Snapshot | undefined }> {
  const subject = `the stack ${stack}`;
  const isOwn = ({ kind, name }: Snapshot | BackupPlan): boolean => kind === 'stack' && name === stack;
  const repository = from ?? ownRepositories(member, subject, isOwn)[0]!;
  const all = await snapshotsIn(member, repository, signal);
  const own = all.filter((one) => one.isManifest && isOwn(one));
  const chosen = await choose(
    member,
    own.map((one) => ({ ...one, repository })),
    { atMs, from },
    signal,
  );
  if (!chosen) throw noBackup(subject, repository.to, all, own);
  const foreign = own.findLast(({ mesh, at }) => mesh !== chosen.mesh && at <= chosen.at);
  const { manifest, notes, earlier } = chosen;
  return { repository, isOfMesh: hasMesh(all), foreign, manifest, notes, earlier };
}

/** Lists the backups that other meshes have made of a stack or volume in its repository, the oldest first. */
export async function foreignBackups(
  member: Restoring,
  name: string,
  signal: AbortSignal,
): Promise<Snapshot[]> {
  const all = await snapshotsIn(
    member,
    ownRepositories(member, name, (plan) => plan.name === name)[0]!,
    signal,
  );
  return all.filter((one) => one.isManifest && one.name === name && one.mesh !== member.identity.mesh);
}

/** Returns the manifests of the backups that hold a volume. */
function holding(all: readonly Snapshot[], volume: string): Snapshot[] {
  const runOf = ({ name, kind, at, mesh }: Snapshot): string => `${name} ${kind} ${at} ${mesh}`;
  const runs = new Set(all.filter(({ paths }) => paths.includes(pathOf(volume))).map(runOf));
  return all.filter((one) => one.isManifest && runs.has(runOf(one)));
}

/** Returns the newest backup with this volume, its own or its stack's, which may be in different repositories. `unread`: the failures of repositories that may have a newer one. Throws a one-line error. */
export async function findVolumeBackup(
  member: Restoring,
  volume: string,
  { from, atMs }: BackupChoice,
  signal: AbortSignal,
): Promise<FoundBackup & { saved: SavedVolume; unread: string[]; notes: string[] }> {
  const covers = (plan: BackupPlan, state: State): boolean =>
    plan.settings.volume === undefined
      ? servicesOfPlan(state, plan).some((service) => usersOf(state, volume).includes(service))
      : isOfSource(plan.settings.volume, volume);
  const repositories = from ? [from] : ownRepositories(member, volume, covers);
  const failures: ApiError[] = [];
  const read = await Promise.all(
    repositories.map(async (repository) => {
      const all = await snapshotsIn(member, repository, signal).catch((error) => void failures.push(error));
      return { repository, all: all ?? [] };
    }),
  );
  signal.throwIfAborted();
  const own = read
    .flatMap(({ repository, all }) =>
      holding(all, volume).map((one) => ({ ...one, repository, isOfMesh: hasMesh(all) })),
    )
    .sort((a, b) => a.at - b.at);
  const chosen = await choose(member, own, { atMs, from, of: volume }, signal);
  const addresses = repositories.map(({ to }) => to).join(' with ');
  if (!chosen)
    throw (
      failures[0] ??
      noBackup(
        volume,
        addresses,
        read.flatMap(({ all }) => all),
        own,
      )
    );
  const { repository, isOfMesh, id, manifest, notes } = chosen;
  const saved = manifest.volumes.find(({ name }) => name === volume);
  if (!saved)
    throw new ApiError(
      'NOT_FOUND',
      `the backup ${id.slice(0, 8)} does not contain ${volume}: choose an earlier time`,
    );
  return { repository, isOfMesh, manifest, saved, notes, unread: failures.map(firstLineOf) };
}
