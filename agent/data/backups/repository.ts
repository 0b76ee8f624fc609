/**
 * The first and the last step of a backup: opens the repository, and writes the manifest and deletes old
 * backups.
 */

import { hash } from 'node:crypto';
import type { ResticRepo } from '../../../protocol/base/contract/backups.ts';
import { repositoryKind } from '../../../protocol/base/formats/backups.ts';
import { type BackupResult, toListedBackup } from '../../../protocol/control/duties/types/backup.ts';
import { oneLineOf } from '../../base/system/error-text.ts';
import { maxFutureDatedBackups } from './ahead.ts';
import {
  DAY_MS,
  exceptSupersededBackups,
  expiredPreReleaseBackups,
  repeatedPartialBackups,
  withPartialBackups,
} from './displaced.ts';
import { RESTIC_EXIT_LOCKED, RESTIC_EXIT_NO_REPO, RESTIC_EXIT_PARTIAL, ResticFailed } from './failure.ts';
import { saveImages } from './images.ts';
import {
  ANONYMOUS_VOLUMES_TAG,
  BACKUP_MANIFEST_PATH,
  BACKUP_MANIFEST_TAG,
  type BackupManifest,
  BEFORE_RELEASE_TAG,
  imageTag,
  listResticSnapshots,
  newestDataTime,
  PARTIAL_TAG,
  type ResticSnapshot,
  SUPERSEDES_TAG,
} from './layout.ts';
import type { BackupContext, BackupStepOf, BackupStepOptions } from './request.ts';
import { runRestic, stopRestic } from './restic.ts';
import { createResticSnapshot, RETRY_LOCK_FLAG } from './snapshot.ts';

export interface OpenedRepository {
  hasRepository: boolean;
  /** the start of this step by this host's clock, in Unix ms */
  at: number;
}

/** The snapshots that the step `open` has listed, by the name of the backup, with the start of its run. */
const listedAtOpen = new WeakMap<BackupContext, Map<string, { at: number; found: ResticSnapshot[] }>>();

/**
 * Opens the repository by listing it, which saves the last step a run of restic. Returns false if it is
 * locked. Other stale locks only hinder deleting, which a backup before a release never does.
 */
async function openByListing(
  member: BackupContext,
  { repository, run }: BackupStepOf<'open'>,
  options: BackupStepOptions,
): Promise<boolean> {
  try {
    const found = await listResticSnapshots(member, repository, run.name, { ...options, locks: true });
    listedAtOpen.getOrInsertComputed(member, () => new Map()).set(run.name, { at: run.at, found });
    return true;
  } catch (error) {
    if (error instanceof ResticFailed && error.code === RESTIC_EXIT_LOCKED) return false;
    throw error;
  }
}

/**
 * Removes stale locks, and shows a wrong address or password before any task is paused. No other step of this
 * backup may run here.
 */
export async function openRepository(
  member: BackupContext,
  request: BackupStepOf<'open'>,
  options: BackupStepOptions,
): Promise<OpenedRepository> {
  const { repository, mayInit, isTrial, isBeforeRelease } = request;
  const at = Date.now();
  // The lock of a restic that an earlier agent has left running would count as stale.
  await stopRestic(member, options.owner);
  try {
    const isOpen = isBeforeRelease && (await openByListing(member, request, options));
    if (!isOpen) await runRestic(member, repository, ['unlock'], options);
  } catch (error) {
    if (!(error instanceof ResticFailed) || error.code !== RESTIC_EXIT_NO_REPO) throw error;
    if (!mayInit) return { hasRepository: false, at };
    await runRestic(member, repository, ['init'], options);
  }
  if (isTrial) await writeLock(member, repository, options);
  return { hasRepository: true, at };
}

/**
 * Tests write access: `cat` locks the repository while it reads. A lock of another restic that deletes old
 * backups is no error, since the settings are right.
 */
async function writeLock(
  member: BackupContext,
  repository: ResticRepo,
  options: BackupStepOptions,
): Promise<void> {
  try {
    await runRestic(member, repository, ['cat', 'config'], options);
  } catch (error) {
    if (!(error instanceof ResticFailed) || error.code !== RESTIC_EXIT_LOCKED) throw error;
  }
}

/**
 * Lists the snapshots of this backup's name. The mesh's backup lists all, since it also deletes those of its
 * stacks.
 */
const listFor = (
  member: BackupContext,
  { repository, run }: BackupStepOf<'finish'>,
  options: BackupStepOptions,
) => listResticSnapshots(member, repository, run.kind === 'mesh' ? undefined : run.name, options);

/** Lists the earlier backups. Throws if another host has saved its volumes elsewhere (rule G3). */
async function listChecked(
  member: BackupContext,
  request: BackupStepOf<'finish'>,
  options: BackupStepOptions,
): Promise<ResticSnapshot[]> {
  const { repository, run, volumes, isOnlyHost } = request;
  const listed = listedAtOpen.get(member)?.get(run.name);
  listedAtOpen.get(member)?.delete(run.name);
  if (isOnlyHost && listed?.at === run.at) return listed.found;
  const found = await listFor(member, request, options);
  const absent = volumes.find(({ snapshot }) => !found.some(({ id }) => id === snapshot));
  if (absent) {
    const advice =
      repositoryKind(repository.to) === 'folder' ? ': mount the same shared folder on both hosts' : '';
    throw new Error(
      `${absent.host} has saved ${absent.name} to a different repository than the one this host uses${advice}`,
    );
  }
  return found;
}

export async function finishBackup(
  member: BackupContext,
  request: BackupStepOf<'finish'>,
  options: BackupStepOptions,
): Promise<Omit<BackupResult, 'pauseMs'>> {
  const { run, volumes, stack, mesh, supersedes, isBeforeRelease } = request;
  const found = await listChecked(member, request, options);
  const { images, bytes, addedBytes } = await saveImages(member, request, found, options);
  const archives = [...new Set(images.map(({ snapshot }) => snapshot))];
  const manifest: BackupManifest = {
    format: 1,
    name: run.name,
    kind: run.kind,
    at: run.at,
    volumes,
    absent: request.absent,
    stack,
    mesh,
    images,
  };
  const files = { [BACKUP_MANIFEST_PATH]: JSON.stringify(manifest) };
  const dataAt = newestDataTime(manifest);
  const isPartial = !isBeforeRelease && Boolean(request.absent?.length);
  const usualKind = isPartial ? PARTIAL_TAG : BACKUP_MANIFEST_TAG;
  const kind = isBeforeRelease ? BEFORE_RELEASE_TAG : usualKind;
  const tags = [kind, `data=${dataAt}`, ...archives.map(imageTag), ...(supersedes ? [SUPERSEDES_TAG] : [])];
  const coversAnonymous = (volumes.some((one) => one.anonymous) && !request.absent?.length) || undefined;
  if (coversAnonymous) tags.push(ANONYMOUS_VOLUMES_TAG);
  if (isPartial) tags.push(`lacks=${hash('sha256', request.absent!.toSorted().join()).slice(0, 16)}`);
  const args = [...tags.map((tag) => `--tag=${tag}`), BACKUP_MANIFEST_PATH];
  const last = await createResticSnapshot(member, request, args, { ...options, files });
  const made = {
    ...run,
    id: last.snapshot,
    dataAt,
    supersedes,
    isBeforeRelease,
    isPartial,
    images: archives,
  };
  const all = [...found, { ...made, coversAnonymous, paths: [BACKUP_MANIFEST_PATH], isManifest: true }];
  const { gone, warning } = await deleteOld(member, request, all, options);
  const ofStacks = all.filter(({ id, name, isManifest }) => isManifest && name !== run.name && gone.has(id));
  const manifests = all.filter(({ name, isManifest }) => name === run.name && isManifest).map(toListedBackup);
  return {
    id: last.snapshot,
    bytes,
    addedBytes: addedBytes + last.addedBytes,
    warning,
    backups: manifests.filter(({ id }) => !gone.has(id)),
    deleted: manifests.filter(({ id }) => gone.has(id)),
    ...(run.kind === 'mesh' && { gone: ofStacks.map(({ id }) => id) }),
  };
}

/**
 * Applies `keep` to the manifests of this mesh, and then deletes the snapshots that none needs (rule G3).
 * The new backup is complete by then, so a failure is only a warning.
 */
async function deleteOld(
  member: BackupContext,
  request: BackupStepOf<'finish'>,
  all: readonly ResticSnapshot[],
  options: BackupStepOptions,
): Promise<{ gone: Set<string>; warning: string | null }> {
  const { repository, run, keep, stacks = [] } = request;
  const gone = new Set<string>();
  const restic = (...args: string[]) => runRestic(member, repository, args, options);
  const own = [run, ...stacks.map((name) => ({ name, kind: 'stack' }))].flatMap(({ name, kind }) => {
    const named = all.filter((one) => one.mesh === run.mesh && one.kind === kind && one.name === name);
    // Snapshots after the newest manifest may belong to a backup that is still running.
    const newestAt = named.findLast(({ isManifest }) => isManifest)?.at ?? 0;
    return named.filter(({ at }) => at < Math.min(newestAt, run.at));
  });
  /** The list shows whether the store has refused to delete, since restic before 0.19 then ends with 0. */
  async function forget(ids: string[], ...flags: string[]): Promise<void> {
    if (ids.length === 0) return;
    const failure = await restic('forget', ...flags, RETRY_LOCK_FLAG, ...ids).then(
      () => null,
      (error: Error) => (error instanceof ResticFailed && error.code === RESTIC_EXIT_PARTIAL ? null : error),
    );
    const left = (await listFor(member, request, options)).map(({ id }) => id);
    for (const id of ids) if (!left.includes(id)) gone.add(id);
    if (failure) throw failure;
    if (ids.some((id) => !gone.has(id)))
      throw new Error(
        'the repository still has the data that restic should have deleted: allow your storage credentials to delete files, or remove `keep`',
      );
  }
  try {
    if (keep && own.length > 0) {
      const extra = maxFutureDatedBackups(all, run.at);
      const rules = Object.entries(keep).flatMap(([rule, count]) =>
        count ? `--keep-${rule}=${count + extra}` : [],
      );
      const kinds = new Set(own.map(({ kind }) => kind));
      // restic applies the rules to each host name by itself.
      const filter = [
        ...[run.name, ...stacks].map((name) => `--host=${name}`),
        ...[...kinds].map((kind) => `--tag=${BACKUP_MANIFEST_TAG},mesh=${run.mesh},kind=${kind}`),
      ];
      const groups: { remove: { id: string }[] | null }[] = JSON.parse(
        await restic('forget', '--json', '--dry-run', '--no-lock', ...filter, ...rules),
      );
      const chosen = groups.flatMap(({ remove }) => remove ?? []).map(({ id }) => id);
      const expired = exceptSupersededBackups(all, [...chosen, ...expiredPreReleaseBackups(own, run.at)]);
      const old = withPartialBackups(all, expired).union(new Set(repeatedPartialBackups(all, run.at)));
      // restic only chooses, and shoal deletes. After a clock was set back, restic would delete the new
      // backup.
      const isSpared = (at: number): boolean => !keep.last && !keep.hourly && run.at - at < DAY_MS;
      await forget(own.filter(({ id, at }) => old.has(id) && !isSpared(at)).map(({ id }) => id));
    }
    const runOf = ({ name, at }: ResticSnapshot): string => `${name} ${at}`;
    const kept = new Set(own.filter(({ id, isManifest }) => isManifest && !gone.has(id)).map(runOf));
    const needed = new Set(all.flatMap(({ id, images = [] }) => (gone.has(id) ? [] : images)));
    const loose = own
      .filter((one) => !one.isManifest && !kept.has(runOf(one)) && !needed.has(one.id))
      .map(({ id }) => id);
    if (keep && loose.length > 0) await forget(loose, '--prune');
    else if (gone.size > 0) await restic('prune', RETRY_LOCK_FLAG);
    return { gone, warning: null };
  } catch (error) {
    return { gone, warning: oneLineOf(error) };
  }
}
