/** Checks new settings for the mesh's repository, and tells what it will lack (rule U13). */
import type { MeshBackupSettings, Repository } from '../../../base/contract/backups.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import { failure } from '../../../base/failures/errors.ts';
import {
  addressesOverlap,
  isSamePassword,
  kindOfAddress,
  MESH_BACKUP,
  plainAddress,
} from '../../../base/formats/backups.ts';
import type { State } from '../../../base/state.ts';
import { meshBackupOf, whyHeld } from '../../../model/objects/mesh-backup.ts';
import { idOfPlan } from '../../../model/services/backups.ts';
import { mountedBy, partsOf } from '../../../views/backups/contents.ts';
import { backupPlans, secretsOfPlan } from '../../../views/backups/plans.ts';
import { memoryOf } from '../../../views/backups/standing.ts';
import { settingsFault } from '../../guards/backups.ts';

/** Lists the backups that compose files ask for. `secrets` is null if they are unusable. */
const otherBackups = (state: State) =>
  backupPlans(state)
    .filter(({ isOfMesh }) => !isOfMesh)
    .map((plan) => {
      const found = secretsOfPlan(state, plan);
      return { name: plan.name, to: plan.settings.to, secrets: typeof found === 'string' ? null : found };
    });

function sharingFault(state: State, repository: Repository): string | null {
  const why = "and the mesh's repository holds every secret";
  for (const { name, to, secrets } of otherBackups(state)) {
    if (addressesOverlap(to, repository.to))
      return `the backups of ${name} go to ${to}, ${why}: choose a separate address`;
    if (secrets && isSamePassword(secrets.password, repository.password))
      return `the backups of ${name} have the same password, ${why}: choose a new password`;
  }
  return null;
}

export function refuseMeshBackup(
  state: State,
  settings: MeshBackupSettings,
  repository: Repository,
): Failure | null {
  const fault =
    settingsFault(state, settings) ?? whyHeld(state, settings.to) ?? sharingFault(state, repository);
  return fault === null ? null : failure('BAD_REQUEST', fault);
}

/** True if this address is the mesh's repository, or has its last backup. */
export function hasWorked(state: State, to: string): boolean {
  const isPresent = plainAddress(meshBackupOf(state)?.to ?? '') === plainAddress(to);
  return isPresent || Boolean(memoryOf(state, { name: MESH_BACKUP, id: idOfPlan('mesh', to) })?.last);
}

/** Call this after the settings are stored. */
export function meshBackupNotes(state: State, { to, credentials }: Repository): string[] {
  const notes: string[] = [];
  for (const plan of backupPlans(state).filter(({ isOfMesh }) => isOfMesh)) {
    const parts = partsOf(state, plan);
    if (typeof parts === 'string') notes.push(`${plan.name} cannot be backed up: ${parts}`);
  }
  const mounted = [...state.services.values()].flatMap(({ spec }) => mountedBy(spec));
  for (const name of meshBackupOf(state)?.exclude ?? [])
    if (!mounted.includes(name))
      notes.push(`${name} is excluded, but no service mounts it: see \`shoal volume ls\``);
  for (const { name, secrets } of otherBackups(state))
    if (credentials !== null && secrets?.credentials?.trim() === credentials.trim())
      notes.push(
        `the backups of ${name} use the same credentials, so the hosts of its data can delete this repository`,
      );
  if (kindOfAddress(to) === 'folder')
    notes.push(`unless ${to} is a mounted share, the backups are lost together with their host`);
  return notes;
}
