/** Reads all that one mesh has saved in a repository, and in the repositories that it names (rule D37). */
import type { ResticRepo } from '../../../protocol/base/contract/backups.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { ApiError } from '../../base/api-error.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import type { ResticSnapshot } from '../backups/layout.ts';
import { type MeshManifest, readMeshManifest } from '../backups/mesh-manifest.ts';
import { readSavedStack } from './definition.ts';
import {
  chooseBackup,
  type FoundBackup,
  hasMeshBackup,
  refuseFutureBackups,
  snapshotsInRepo,
} from './find.ts';
import { withoutRivals } from './rivals.ts';
import { floorToSecond, toIsoSecond } from './seconds.ts';
import type { RestoreRun, StackBackup } from './steps.ts';

interface Subject {
  name: string;
  kind: string;
  repository: ResticRepo | null;
}

export interface FoundMeshBackup {
  mesh: string;
  /** the other meshes that have written to the repository. Any of them may be the one in use. */
  writers: string[];
  /** null: the repository has only stacks and volumes */
  whole: MeshManifest | null;
  stacks: StackBackup[];
  volumes: FoundBackup[];
  unread: (Subject & { why: string })[];
  notes: string[];
}

/** A stack that was removed before the mesh's last backup still has backups, and must not return. */
function subjectsOf(from: ResticRepo, own: readonly ResticSnapshot[], whole: MeshManifest | null): Subject[] {
  const later = own.filter(({ kind, at }) => kind !== 'mesh' && at > (whole?.at ?? 0));
  const all = [
    ...(whole?.repositories ?? []),
    ...(whole?.stacks ?? []).map((name) => ({ name, kind: 'stack', repository: from })),
    ...later.map(({ name, kind }) => ({ name, kind, repository: from })),
  ];
  return [...new Map(all.map((one) => [`${one.kind} ${one.name}`, one])).values()];
}

/** Without the mesh's own backup, the newest backup of a stack tells which others still existed. */
function leaveOutRemoved(found: FoundMeshBackup, all: readonly ResticSnapshot[], from: ResticRepo): void {
  const witness = found.stacks.toSorted((a, b) => a.manifest.at - b.manifest.at).at(-1);
  const existing = witness?.definition.meshStacks;
  if (!witness || !existing) return;
  const isRemoved = ({ name, kind }: { name: string; kind: string }): boolean =>
    kind === 'stack' &&
    !existing.includes(name) &&
    !all.some((one) => one.mesh === found.mesh && one.name === name && one.at > witness.manifest.at);
  for (const { name } of [...found.stacks.map(({ manifest }) => manifest), ...found.unread].filter(isRemoved))
    found.notes.push(
      `${name} had been removed, and is left out: \`${shoalCommand('restore', name, '--from', from.to)}\` brings it back`,
    );
  found.stacks = found.stacks.filter(({ manifest }) => !isRemoved(manifest));
  found.unread = found.unread.filter((one) => !isRemoved(one));
}

/** An empty or partly saved mesh must not hide the complete one before it. */
function refuseHiding(all: readonly ResticSnapshot[], hasStacks: boolean, hasSettings: boolean): void {
  const newest = all.at(-1)!;
  const earlier = all.filter(({ mesh }) => mesh !== newest.mesh);
  const before = earlier.at(-1);
  if (!before || (hasStacks && (hasSettings || !hasMeshBackup(earlier)))) return;
  const flag = ({ at, dataAt = at }: ResticSnapshot): string => `--at ${toIsoSecond(Math.max(at, dataAt))}`;
  throw new ApiError(
    'BAD_REQUEST',
    `the newest backups are of a mesh that has saved ${hasStacks ? 'only single stacks' : 'no stacks'}: add ${flag(before)} to restore the mesh before it, or ${flag(newest)} to restore them anyway`,
  );
}

/** Chooses the mesh that has made the newest backup up to `atMs`. */
export async function findMeshBackup(
  { member, report, cancelled }: RestoreRun,
  from: ResticRepo,
  atMs = Number.POSITIVE_INFINITY,
): Promise<FoundMeshBackup> {
  report({ step: `reading the backups in ${from.to}` });
  const all = (await snapshotsInRepo(member, from, cancelled)).filter(({ isManifest }) => isManifest);
  if (!Number.isFinite(atMs)) refuseFutureBackups(all, Date.now());
  const early = all.filter(({ at }) => floorToSecond(at) <= atMs);
  const mesh = withoutRivals(early, member.identity.mesh, { atMs, asks: true }).at(-1)?.mesh;
  if (mesh === undefined) {
    const why = all[0]
      ? `no backup before ${toIsoSecond(all[0].at)}: choose a later time`
      : 'no backups of shoal: check the address';
    throw new ApiError('NOT_FOUND', `${from.to} has ${why}`);
  }
  const isWhole = (one: ResticSnapshot): boolean => one.kind === 'mesh' && one.mesh === mesh;
  // The settings are saved after the stacks, so those of the first night may be later than `atMs`.
  const snapshot = early.findLast(isWhole) ?? all.find(isWhole);
  const whole = snapshot ? await readMeshManifest(member, from, snapshot.id, cancelled) : null;
  const subjects = subjectsOf(
    from,
    early.filter((one) => one.mesh === mesh),
    whole,
  );
  if (!Number.isFinite(atMs)) refuseHiding(all, subjects.length > 0, whole !== null);
  const writers = [...new Set(all.map((one) => one.mesh))].filter((one) => one !== member.identity.mesh);
  const found: FoundMeshBackup = { mesh, writers, whole, stacks: [], volumes: [], unread: [], notes: [] };
  const lists = new Map([[from.to, all]]);
  async function read({ name, kind, repository }: Subject): Promise<void> {
    if (!repository) throw new Error('the password of its repository was not saved');
    const list = lists.get(repository.to) ?? (await snapshotsInRepo(member, repository, cancelled));
    lists.set(repository.to, list);
    const own = list.filter(
      (one) => one.isManifest && one.mesh === mesh && one.kind === kind && one.name === name,
    );
    const chosen = await chooseBackup(
      member,
      own.map((one) => ({ ...one, repository })),
      { atMs, from },
      cancelled,
    );
    if (!chosen)
      return void found.notes.push(
        `${repository.to} has no backup of the ${kind} ${name} from that mesh and time`,
      );
    found.notes.push(...chosen.notes.map((note) => `${name}: ${note}`));
    const backup = { repository, isOfMesh: hasMeshBackup(list), manifest: chosen.manifest };
    if (kind === 'stack')
      found.stacks.push({ ...backup, definition: readSavedStack(chosen.manifest, chosen.borrowedAt) });
    else found.volumes.push(backup);
  }
  for (const subject of subjects) {
    await read(subject).catch((error) => found.unread.push({ ...subject, why: firstLineOf(error) }));
    cancelled.throwIfAborted();
  }
  if (!whole) leaveOutRemoved(found, early, from);
  const other = early.findLast((one) => one.mesh !== mesh);
  if (other)
    found.notes.push(
      `another mesh has made earlier backups here: --at ${toIsoSecond(other.dataAt ?? other.at)} chooses the latest of those`,
    );
  if (!whole)
    found.notes.push('this repository has no users, access rules, DNS zones or host labels: add them again');
  return found;
}
