/**
 * The manifest of a mesh backup, which is its last snapshot. It holds all that a new mesh needs besides the
 * backups of the stacks (rule U12).
 */
import { z } from 'zod';
import type { StateBackup } from '../../../protocol/base/contract/backup.ts';
import type { MeshBackupSettings, ResticRepo } from '../../../protocol/base/contract/backups.ts';
import { STACK_LABEL } from '../../../protocol/base/formats/spec.ts';
import type { State } from '../../../protocol/base/state.ts';
import { fileUses } from '../../../protocol/model/files/uses.ts';
import { servicesUsingVolume } from '../../../protocol/model/volumes/of-slot.ts';
import {
  backupPlans,
  checkedRepositoryOf,
  stackPlansInMeshRepo,
  temporaryStacks,
} from '../../../protocol/views/backups/plans.ts';
import { desiredStateOf } from './desired-state.ts';
import { readBackupManifest } from './layout.ts';
import { backupSettingsShape, resticRepoShape } from './request.ts';
import type { ResticContext } from './restic.ts';

const content = z.object({
  /**
   * as in the file of `shoal backup --keys`, but without rows and the host's keys. A restore checks it like
   * such a file.
   */
  backup: z.custom<StateBackup>((value) => typeof value === 'object' && value !== null),
  settings: backupSettingsShape.extend({
    to: z.string(),
    schedule: z.string(),
    image: z.string().optional(),
  }),
  /** the stacks whose backups are in this repository */
  stacks: z.array(z.string()),
  /** all other backups; `repository` is null if their secrets were unusable */
  repositories: z.array(
    z.object({
      name: z.string(),
      kind: z.enum(['stack', 'volume']),
      stack: z.string().nullable(),
      repository: resticRepoShape.nullable().catch(null),
    }),
  ),
});

export type MeshManifest = z.infer<typeof content> & { at: number };

/** Leaves out previews and clones, which would come back without their data and never expire. */
function lastingPart(state: State): StateBackup {
  const all = desiredStateOf(state, true);
  const temporary = temporaryStacks(state);
  const lasts = (stack: string | null | undefined): boolean => !temporary.has(stack ?? '');
  const services = all.services.filter(({ spec }) => lasts(spec.Labels?.[STACK_LABEL]));
  const used = services.flatMap(({ spec }) => fileUses(spec)).map(({ name }) => name);
  const files = all.files.filter(({ name, stack }) => lasts(stack) || used.includes(name));
  const volumes = all.volumes.filter(({ name }) => {
    const users = servicesUsingVolume(state, name);
    return users.length === 0 || users.some(({ stack }) => lasts(stack));
  });
  return { ...all, services, files, volumes, rows: [], keys: null };
}

/**
 * Returns an error message if this host cannot read a secret, since the backup could not restore the mesh.
 */
export function meshManifestContent(
  state: State,
  settings: MeshBackupSettings,
): z.infer<typeof content> | string {
  const backup = lastingPart(state);
  const unread = [...(backup.files ?? []), ...(backup.objects ?? [])].find((one) => one.content === null);
  if (unread)
    return `${backup.host} cannot read the ${'kind' in unread ? unread.kind : unread.type} ${unread.name} yet`;
  const plans = backupPlans(state);
  const temporary = temporaryStacks(state);
  const repositories = plans.flatMap((plan) => {
    const { name, kind, stack, isOfMesh } = plan;
    if (isOfMesh || kind === 'mesh' || temporary.has(stack ?? '')) return [];
    const found = checkedRepositoryOf(state, plan);
    return { name, kind, stack, repository: typeof found === 'string' ? null : found };
  });
  const stacks = stackPlansInMeshRepo(state).map(({ name }) => name);
  return { backup, settings, stacks, repositories };
}

export async function readMeshManifest(
  host: ResticContext,
  repository: ResticRepo,
  id: string,
  signal?: AbortSignal,
): Promise<MeshManifest> {
  const { at, mesh } = await readBackupManifest(host, repository, id, signal);
  const read = content.safeParse(mesh);
  if (read.success) return { ...read.data, at };
  throw new Error(`this version of shoal cannot read the backup ${id.slice(0, 8)}: upgrade it`);
}
