/** Chooses the backup that a restore or a drill reads. */
import { contentsOf } from '../../protocol/backups/contents.ts';
import { type BackupPlan, backupPlans, repositoryOf } from '../../protocol/backups/plans.ts';
import type { Repository } from '../../protocol/contract/backups.ts';
import type { BackupChoice } from '../../protocol/contract/recover.ts';
import type { State } from '../../protocol/state.ts';
import { listBackups, type Manifest, readManifest, type Snapshot } from '../backups/layout.ts';
import type { Member } from '../member.ts';
import { ApiError } from '../requests/handler.ts';

export type SavedVolume = Manifest['volumes'][number];

export interface FoundBackup {
  repository: Repository;
  manifest: Manifest;
}

/** Commands show whole seconds, and a time that somebody has copied from them must choose the same backup. */
export const secondOf = (ms: number): string => `${new Date(ms).toISOString().slice(0, 19)}Z`;

const until = (all: readonly Snapshot[], atMs = Number.POSITIVE_INFINITY): Snapshot[] =>
  all.filter(({ at }) => Math.floor(at / 1000) * 1000 <= atMs);

function ownRepository(
  member: Member,
  subject: string,
  isWanted: (plan: BackupPlan, state: State) => boolean,
): Repository {
  const found = member.loop.read((state) => {
    const plan = backupPlans(state).find((one) => isWanted(one, state));
    return plan && repositoryOf(state, plan);
  });
  if (typeof found === 'object') return found;
  throw new ApiError(
    'NOT_FOUND',
    found ?? `this mesh has no backup settings for ${subject}: give the backup's address with --from`,
  );
}

function noBackup(
  subject: string,
  { to }: Repository,
  all: readonly Snapshot[],
  own: readonly Snapshot[],
): ApiError {
  const [oldest] = own;
  if (oldest)
    return new ApiError(
      'NOT_FOUND',
      `the oldest backup of ${subject} is of ${secondOf(oldest.at)}: give a later time`,
    );
  const names = [...new Set(all.map(({ kind, name }) => `the ${kind} ${name}`))].sort();
  const others = names.length > 0 ? `, only of ${names.join(', ')}` : '';
  return new ApiError('NOT_FOUND', `${to} has no backup of ${subject}${others}`);
}

/** Returns the newest backup of a stack that began at `atMs` or before. `foreign`: the newest one before it that another mesh has made. Throws one line. */
export async function findStackBackup(
  member: Member,
  stack: string,
  { from, atMs }: BackupChoice,
  signal: AbortSignal,
): Promise<FoundBackup & { foreign: Snapshot | undefined }> {
  const subject = `the stack ${stack}`;
  const isOwn = ({ kind, name }: Snapshot | BackupPlan): boolean => kind === 'stack' && name === stack;
  const repository = from ?? ownRepository(member, subject, isOwn);
  const all = await listBackups(member, repository, undefined, signal);
  const earlier = until(all.filter(isOwn), atMs);
  const chosen = earlier.at(-1);
  if (!chosen) throw noBackup(subject, repository, all, all.filter(isOwn));
  const foreign = earlier.findLast(({ mesh }) => mesh !== chosen.mesh);
  return { repository, foreign, manifest: await readManifest(member, repository, chosen.id, signal) };
}

/** Returns the newest backup with this volume, its own or its stack's. Throws one line. */
export async function findVolumeBackup(
  member: Member,
  volume: string,
  { from, atMs }: BackupChoice,
  signal: AbortSignal,
): Promise<FoundBackup & { saved: SavedVolume }> {
  const covers = (plan: BackupPlan, state: State): boolean =>
    plan.name === volume || contentsOf(state, plan).volumes.some(({ name }) => name === volume);
  const repository = from ?? ownRepository(member, volume, covers);
  const all = await listBackups(member, repository, undefined, signal);
  const newest = new Map(until(all, atMs).map((one) => [`${one.kind} ${one.name}`, one]));
  for (const { id } of [...newest.values()].sort((a, b) => b.at - a.at)) {
    const manifest = await readManifest(member, repository, id, signal);
    const saved = manifest.volumes.find(({ name }) => name === volume);
    if (saved) return { repository, manifest, saved };
  }
  const later = all.filter(({ name }) => volume === name || volume.startsWith(`${name}_`));
  throw noBackup(volume, repository, all, until(later, atMs).length === 0 ? later : []);
}
