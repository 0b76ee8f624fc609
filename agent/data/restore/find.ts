/** Chooses the backup that a restore or a drill reads. */

import type { ResticRepo } from '../../../protocol/base/contract/backups.ts';
import type { BackupSelector } from '../../../protocol/base/contract/recover.ts';
import type { State } from '../../../protocol/base/state.ts';
import { whyBackupsPaused } from '../../../protocol/model/objects/mesh-backup.ts';
import { presentVolumeFor } from '../../../protocol/model/volumes/anonymous-restore.ts';
import { isVolumeOfSource, servicesUsingVolume } from '../../../protocol/model/volumes/of-slot.ts';
import { dataRewindsOf, isDiscardedByRewind } from '../../../protocol/model/volumes/rewinds.ts';
import {
  type BackupPlan,
  backupPlans,
  checkedRepositoryOf,
  servicesOfPlan,
} from '../../../protocol/views/backups/plans.ts';
import { ApiError } from '../../base/api-error.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { calledHostOf } from '../../between/calls/reach.ts';
import { isFutureDated } from '../backups/ahead.ts';
import {
  type BackupManifest,
  listResticSnapshots,
  newestDataTime,
  pathInRepository,
  type ResticSnapshot,
  readBackupManifest,
  savedRewindsOf,
} from '../backups/layout.ts';
import type { RestoreSource } from './data.ts';
import { withoutRivals } from './rivals.ts';
import { floorToSecond, toIsoSecond } from './seconds.ts';
import type { RestoreContext } from './write.ts';

export type ManifestVolume = BackupManifest['volumes'][number];

export interface FoundBackup extends RestoreSource {
  manifest: BackupManifest;
}

/**
 * Throws a one-line error if the dates cannot tell which backup is the newest. `all` has the oldest first.
 */
export function refuseFutureBackups(all: readonly Pick<ResticSnapshot, 'at'>[], now: number): void {
  const ahead = all.findLast((one) => isFutureDated(one, now));
  const past = all.findLast((one) => !isFutureDated(one, now));
  if (!ahead || !past) return;
  throw new ApiError(
    'BAD_REQUEST',
    `a backup is dated in the future, so it may not be the newest: restore it with --at ${toIsoSecond(ahead.at)}, or the last one before now with --at ${toIsoSecond(past.at)}`,
  );
}

/** `asks`: a person can repeat the command with a time. */
type Asking = { asks?: boolean };

interface Chosen {
  manifest: BackupManifest;
  notes: string[];
  /** the volumes of the manifest whose data was given up */
  superseded?: ManifestVolume[];
  /** the volumes that come from an earlier backup than the rest, with the start of that backup */
  earlier?: { name: string; at: number; wasAbsent?: boolean }[];
  /** the time of the oldest data that comes from an earlier backup */
  borrowedAt?: number;
  /** set if this backup is superseded: the start of the one before it, which lacks a volume that is in use */
  lackingAt?: number;
}

/**
 * Reads the newest backup whose data is from `atMs` or before, or that started in that very second (rule G9).
 * Only the manifest has the time of each volume. `of`: the only volume that counts. Without `atMs`,
 * superseded backups of a volume are chosen last, but before backups that lack it (rule G12).
 */
async function readChosenBackup<One extends ResticSnapshot & { repository: ResticRepo }>(
  member: RestoreContext,
  all: readonly One[],
  { atMs = Number.POSITIVE_INFINITY, from, of }: BackupSelector & { of?: string },
  signal: AbortSignal,
): Promise<(One & Chosen) | null> {
  if (!Number.isFinite(atMs)) refuseFutureBackups(all, Date.now());
  let skipped: (One & Chosen) | undefined;
  const latestOf = (name: string) => chooseBackup(member, all, { from, of: name }, signal);
  // A host with a slow clock may have dated the data of a later backup before the start of the named one.
  const named = all.findLast(({ at }) => floorToSecond(at) === atMs);
  const inTime = all.filter(
    ({ at, dataAt = at }) => floorToSecond(named ? at : Math.min(at, dataAt)) <= atMs,
  );
  for (const one of inTime.reverse()) {
    const manifest = await readBackupManifest(member, one.repository, one.id, signal);
    const volumes = manifest.volumes.filter(({ name }) => name === (of ?? name));
    if (of !== undefined && volumes.length === 0 && (skipped || manifest.absent?.includes(of))) continue;
    if (skipped && of === undefined && lacksMountedVolume(member, manifest, skipped.manifest))
      return { ...skipped, ...(await withEarlier(skipped, latestOf)), lackingAt: one.at };
    if (floorToSecond(one.at) !== atMs && floorToSecond(newestDataTime({ at: one.at, volumes })) > atMs)
      continue;
    // An operator who names another mesh's repository, or is still restoring from it, wants the data that
    // this other mesh last used.
    const isHeld = member.loop.read((state) => whyBackupsPaused(state, one.repository.to)) !== null;
    const isForeign = (from !== undefined || isHeld) && one.mesh !== member.identity.mesh;
    const superseded = volumes.filter((volume) => wasGivenUp(member, one, volume, isForeign));
    const chosen = { ...one, manifest, superseded, notes: skipped ? [skippedNote(skipped)] : [] };
    if (superseded.length === 0) return chosen;
    skipped ??= chosen;
    if (Number.isFinite(atMs)) break;
    if (stillMounted(member, one, volumes).some((volume) => !superseded.includes(volume)))
      return { ...one, ...(await withEarlier(chosen, latestOf)) };
  }
  return skipped ? { ...skipped, notes: [SUPERSEDED] } : null;
}

/**
 * Like `readChosenBackup`. A stack's backup also gets its absent volumes from earlier ones, and the names
 * that its tasks' anonymous volumes have now.
 */
export async function chooseBackup<One extends ResticSnapshot & { repository: ResticRepo }>(
  member: RestoreContext,
  all: readonly One[],
  selector: BackupSelector & { of?: string },
  signal: AbortSignal,
): Promise<(One & Chosen) | null> {
  const chosen = await readChosenBackup(member, all, selector, signal);
  if (!chosen || selector.of !== undefined) return chosen;
  const { manifest, notes } = chosen;
  const before = all.filter(({ at }) => at < chosen.at);
  const earlier = [...(chosen.earlier ?? [])];
  const borrowed = manifest.volumes.filter(({ name }) => earlier.some((one) => one.name === name));
  for (const name of manifest.absent ?? []) {
    const lender = await readChosenBackup(member, before, { from: selector.from, of: name }, signal);
    const saved = lender?.manifest.volumes.find((one) => one.name === name);
    if (lender && saved) {
      manifest.volumes.push(saved);
      borrowed.push(saved);
      if (!saved.anonymous) earlier.push({ name, at: lender.at, wasAbsent: true });
    }
    const fate = saved ? `its latest backup is from ${toIsoSecond(saved.takenAt)}` : 'no backup has it';
    notes.push(`${name}: ${fate}, since its host could not save it for this backup`);
  }
  for (const volume of manifest.volumes) {
    const { anonymous } = volume;
    if (anonymous)
      volume.name = member.loop.read((state) => presentVolumeFor(state, anonymous)) ?? volume.name;
  }
  return { ...chosen, earlier, borrowedAt: Math.min(...borrowed.map(({ takenAt }) => takenAt)) };
}

export const isSupersededBackup = ({ loop }: RestoreContext, { name, takenAt }: ManifestVolume): boolean =>
  loop.read((state) => isDiscardedByRewind(dataRewindsOf(state, name), takenAt));

/** Judges by the rewinds that the backup's mesh has saved, and by those of this mesh unless `isForeign`. */
function wasGivenUp(
  { loop }: RestoreContext,
  backup: ResticSnapshot,
  { name, takenAt }: ManifestVolume,
  isForeign: boolean,
): boolean {
  const own = isForeign ? [] : loop.read((state) => dataRewindsOf(state, name));
  const saved = savedRewindsOf(backup, name) ?? [];
  const unknown = saved.filter(({ at }) => own.every((one) => one.at !== at));
  // This mesh knows all its own rewinds, unless it was restored from an older file.
  const all = unknown.length === 0 ? own : [...unknown, ...own].sort((a, b) => a.at - b.at);
  return isDiscardedByRewind(all, takenAt);
}

/**
 * Leaves out the volumes that only a rejected release had. If the mesh lacks the stack, those of its last
 * restore count, or else all.
 */
function stillMounted(
  { loop }: RestoreContext,
  backup: ResticSnapshot,
  volumes: ManifestVolume[],
): ManifestVolume[] {
  const mounted = loop.read((state) =>
    volumes.filter(({ name }) => servicesUsingVolume(state, name).length > 0),
  );
  const restored = volumes.filter(({ name }) => savedRewindsOf(backup, name));
  return [mounted, restored].find(({ length }) => length > 0) ?? volumes;
}

/** True if the older backup lacks a volume of the newer one that a service mounts now. */
const lacksMountedVolume = (
  { loop }: RestoreContext,
  older: BackupManifest,
  newer: BackupManifest,
): boolean =>
  newer.volumes
    .filter(({ name }) => older.volumes.every((one) => one.name !== name))
    .some(({ name }) => loop.read((state) => servicesUsingVolume(state, name).length > 0));

/** Replaces each superseded volume of a stack's backup with its own latest backup. */
async function withEarlier(
  { manifest, notes, superseded = [] }: Chosen,
  latestOf: (volume: string) => Promise<Chosen | null>,
): Promise<Chosen> {
  const earlier: Chosen['earlier'] = [];
  for (const [index, volume] of manifest.volumes.entries()) {
    if (!superseded.includes(volume)) continue;
    const { name } = volume;
    const latest = await latestOf(name);
    const saved = latest?.manifest.volumes.find((one) => one.name === name && !latest.superseded?.length);
    notes.push(`${name}: ${saved ? earlierNote(saved) : SUPERSEDED}`);
    if (!latest || !saved) continue;
    manifest.volumes[index] = saved;
    earlier.push({ name, at: latest.manifest.at });
  }
  return { manifest, notes, earlier };
}

const earlierNote = ({ takenAt }: ManifestVolume): string =>
  `its latest backup is from ${toIsoSecond(takenAt)}, since a restore, undo or revert replaced its newer data`;

const SUPERSEDED = 'this backup is superseded: it has data that an earlier restore, undo or revert replaced';

const skippedNote = ({ at }: ResticSnapshot): string =>
  `a newer backup is skipped, since a restore, undo or revert replaced its data: --at ${toIsoSecond(at)} chooses it`;

/** Returns at least one repository, and each address once. */
function ownRepositories(
  member: RestoreContext,
  subject: string,
  isWanted: (plan: BackupPlan, state: State) => boolean,
): ResticRepo[] {
  const found = member.loop.read((state) => {
    const plans = backupPlans(state);
    const own = plans.filter((plan) => isWanted(plan, state));
    // A removed stack has no plan, but the mesh's repository still has its backups.
    const chosen = own.length > 0 ? own : plans.filter(({ kind }) => kind === 'mesh');
    return chosen.map((plan) => checkedRepositoryOf(state, plan));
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
export const snapshotsInRepo = (
  member: RestoreContext,
  repository: ResticRepo,
  signal: AbortSignal,
): Promise<ResticSnapshot[]> =>
  listResticSnapshots(member, repository, undefined, { signal }).catch((error) => {
    signal.throwIfAborted();
    const { name } = calledHostOf(member, member.identity.host);
    throw new ApiError('NOT_RUNNING', `cannot read the backups on ${name}: ${firstLineOf(error)}`);
  });

export const hasMeshBackup = (all: readonly ResticSnapshot[]): boolean =>
  all.some(({ kind }) => kind === 'mesh');

function noBackup(
  subject: string,
  to: string,
  all: readonly ResticSnapshot[],
  own: readonly ResticSnapshot[],
): ApiError {
  const [oldest] = own;
  if (oldest)
    return new ApiError(
      'NOT_FOUND',
      `the oldest backup of ${subject} is from ${toIsoSecond(oldest.dataAt ?? oldest.at)}: choose a later time`,
    );
  const names = [
    ...new Set(
      all.flatMap(({ kind, name, isManifest }) =>
        isManifest && kind !== 'mesh' ? `the ${kind} ${name}` : [],
      ),
    ),
  ].sort();
  const others = names.length > 0 ? `, only of ${names.join(', ')}` : '';
  return new ApiError('NOT_FOUND', `${to} has no backup of ${subject}${others}`, 'no-backup');
}

/**
 * Returns the newest backup of a stack whose data is from `atMs` or before. `foreign`: the newest earlier
 * backup that another mesh has made. Throws a one-line error.
 */
export async function findStackBackup(
  member: RestoreContext,
  stack: string,
  { from, atMs, asks }: BackupSelector & Asking,
  signal: AbortSignal,
): Promise<FoundBackup & Chosen & { foreign: ResticSnapshot | undefined }> {
  const subject = `the stack ${stack}`;
  const isOwn = ({ kind, name }: ResticSnapshot | BackupPlan): boolean => kind === 'stack' && name === stack;
  const repository = from ?? ownRepositories(member, subject, isOwn)[0]!;
  const all = await snapshotsInRepo(member, repository, signal);
  const own = all.filter((one) => one.isManifest && isOwn(one));
  const chosen = await chooseBackup(
    member,
    withoutRivals(own, member.identity.mesh, { atMs, asks }).map((one) => ({ ...one, repository })),
    { atMs, from },
    signal,
  );
  if (!chosen) throw noBackup(subject, repository.to, all, own);
  const foreign = own.findLast(({ mesh, at }) => mesh !== chosen.mesh && at <= chosen.at);
  const { manifest, notes, earlier, borrowedAt, lackingAt } = chosen;
  const isOfMesh = hasMeshBackup(all);
  return { repository, isOfMesh, foreign, manifest, notes, earlier, borrowedAt, lackingAt };
}

/** Lists the backups that other meshes have made of a stack or volume in its repository, the oldest first. */
export async function listForeignBackups(
  member: RestoreContext,
  name: string,
  signal: AbortSignal,
): Promise<ResticSnapshot[]> {
  const all = await snapshotsInRepo(
    member,
    ownRepositories(member, name, (plan) => plan.name === name)[0]!,
    signal,
  );
  return all.filter((one) => one.isManifest && one.name === name && one.mesh !== member.identity.mesh);
}

/** Returns the manifests of the backups that hold a volume. */
function holding(all: readonly ResticSnapshot[], volume: string): ResticSnapshot[] {
  const runOf = ({ name, kind, at, mesh }: ResticSnapshot): string => `${name} ${kind} ${at} ${mesh}`;
  const runs = new Set(all.filter(({ paths }) => paths.includes(pathInRepository(volume))).map(runOf));
  return all.filter((one) => one.isManifest && runs.has(runOf(one)));
}

/**
 * Returns the newest backup with this volume, its own or its stack's, which may be in different repositories.
 * `unread`: the failures of repositories that may have a newer one. Throws a one-line error.
 */
export async function findVolumeBackup(
  member: RestoreContext,
  volume: string,
  { from, atMs, asks }: BackupSelector & Asking,
  signal: AbortSignal,
): Promise<FoundBackup & { saved: ManifestVolume; unread: string[]; notes: string[] }> {
  const covers = (plan: BackupPlan, state: State): boolean =>
    plan.settings.volume === undefined
      ? servicesOfPlan(state, plan).some((service) => servicesUsingVolume(state, volume).includes(service))
      : isVolumeOfSource(plan.settings.volume, volume);
  const repositories = from ? [from] : ownRepositories(member, volume, covers);
  const failures: ApiError[] = [];
  const read = await Promise.all(
    repositories.map(async (repository) => {
      const all = await snapshotsInRepo(member, repository, signal).catch(
        (error) => void failures.push(error),
      );
      return { repository, all: all ?? [] };
    }),
  );
  signal.throwIfAborted();
  const own = read
    .flatMap(({ repository, all }) =>
      holding(all, volume).map((one) => ({ ...one, repository, isOfMesh: hasMeshBackup(all) })),
    )
    .sort((a, b) => a.at - b.at);
  const ofOneMesh = withoutRivals(own, member.identity.mesh, { atMs, asks });
  const chosen = await chooseBackup(member, ofOneMesh, { atMs, from, of: volume }, signal);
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
