/** Checks new settings for the mesh's repository, and tells what it will lack (rule U13). */
import type { MeshBackupSettings, ResticRepo } from '../../../base/contract/backups.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import { failure } from '../../../base/failures/errors.ts';
import {
  isSameResticPassword,
  MESH_BACKUP_NAME,
  normalizeRepository,
  repositoriesOverlap,
  repositoryKind,
} from '../../../base/formats/backups.ts';
import type { State } from '../../../base/state.ts';
import { meshBackupOf, whyBackupsPaused } from '../../../model/objects/mesh-backup.ts';
import { backupPlanId } from '../../../model/services/backups.ts';
import { allAnonymousVolumes, excludedNameOf } from '../../../model/volumes/anonymous.ts';
import { backupParts, dataMountsOf } from '../../../views/backups/contents.ts';
import { backupPlans, repositoryOfPlan } from '../../../views/backups/plans.ts';
import { backupMemory } from '../../../views/backups/status.ts';
import { backupSettingsFault } from '../../guards/backups.ts';

/** Lists the backups that compose files ask for. `secrets` is null if they are unusable. */
const otherBackups = (state: State) =>
  backupPlans(state)
    .filter(({ isOfMesh }) => !isOfMesh)
    .map((plan) => {
      const found = repositoryOfPlan(state, plan);
      return { name: plan.name, to: plan.settings.to, secrets: typeof found === 'string' ? null : found };
    });

function sharingFault(state: State, repository: ResticRepo): string | null {
  const why = "and the mesh's repository holds every secret";
  for (const { name, to, secrets } of otherBackups(state)) {
    if (repositoriesOverlap(to, repository.to))
      return `the backups of ${name} go to ${to}, ${why}: choose a separate address`;
    if (secrets && isSameResticPassword(secrets.password, repository.password))
      return `the backups of ${name} have the same password, ${why}: choose a new password`;
  }
  return null;
}

export function refuseMeshBackup(
  state: State,
  settings: MeshBackupSettings,
  repository: ResticRepo,
): Failure | null {
  const fault =
    backupSettingsFault(state, settings) ??
    whyBackupsPaused(state, settings.to) ??
    sharingFault(state, repository);
  return fault === null ? null : failure('BAD_REQUEST', fault);
}

/** True if this address is the mesh's repository, or has its last backup. */
export function isKnownMeshRepository(state: State, to: string): boolean {
  const isPresent = normalizeRepository(meshBackupOf(state)?.to ?? '') === normalizeRepository(to);
  return (
    isPresent || Boolean(backupMemory(state, { name: MESH_BACKUP_NAME, id: backupPlanId('mesh', to) })?.last)
  );
}

/** Call this after the settings are stored. */
export function meshBackupNotes(state: State, { to, credentials }: ResticRepo): string[] {
  const notes: string[] = [];
  for (const plan of backupPlans(state).filter(({ isOfMesh }) => isOfMesh)) {
    const parts = backupParts(state, plan);
    if (typeof parts === 'string') notes.push(`${plan.name} cannot be backed up: ${parts}`);
  }
  const mounted = [...state.services.values()].flatMap(({ spec }) => dataMountsOf(spec));
  const anonymous = allAnonymousVolumes(state).map(({ volume }) => excludedNameOf(state, volume));
  for (const name of meshBackupOf(state)?.exclude ?? [])
    if (!mounted.includes(name) && !anonymous.includes(name))
      notes.push(`${name} is excluded, but no service mounts it: see \`shoal volume ls\``);
  for (const { name, secrets } of otherBackups(state))
    if (credentials !== null && secrets?.credentials?.trim() === credentials.trim())
      notes.push(
        `the backups of ${name} use the same credentials, so the hosts of its data can delete this repository`,
      );
  if (repositoryKind(to) === 'folder')
    notes.push(`unless ${to} is a mounted share, the backups are lost together with their host`);
  return notes;
}
