/** Finds the stacks and volumes that have backups on a schedule. */

import type { BackupSettings, ResticRepo } from '../../base/contract/backups.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { MESH_BACKUP_NAME } from '../../base/formats/backups.ts';
import { decodeSecretText } from '../../base/formats/secret-text.ts';
import { STACK_LABEL } from '../../base/formats/spec.ts';
import { fillSlotTemplate } from '../../base/formats/templates.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { hlcWall, type Millis } from '../../base/time.ts';
import { isMeshBackupPassword } from '../../model/objects/mesh-backup.ts';
import { loadObject, loadObjects } from '../../model/objects/store.ts';
import {
  MESH_BACKUP_OBJECT_NAME,
  meshBackupKeyType,
  meshBackupType,
} from '../../model/objects/types/mesh-backup.ts';
import { secretType } from '../../model/objects/types/secret.ts';
import { stackVolumesAndExpiryType } from '../../model/objects/types/stack-volumes.ts';
import { backupPlanId, backupSettingsOf } from '../../model/services/backups.ts';
import { clonedFrom } from '../../model/services/options/clone.ts';
import { isOneOff, type Service } from '../../model/services/read.ts';
import { fallbackWithOtherMounts } from '../queries/fallback-data.ts';

export interface BackupPlan {
  /** name of the stack or volume */
  name: string;
  /**
   * Another address gives another id, since a success at the former address says nothing about the new one.
   */
  id: string;
  kind: 'stack' | 'volume' | 'mesh';
  stack: string | null;
  /** The backup goes to the mesh's repository, so it has no members and names no secrets. */
  isOfMesh: boolean;
  /** no backup was due before this time */
  since: Millis;
  settings: Omit<BackupSettings, 'password'> & { password?: string };
  /** the services whose labels ask for it, each with its own commands */
  members: { service: Service; settings: BackupSettings }[];
}

export const backupPlanName = (spec: ServiceSpec, { volume }: BackupSettings): string =>
  volume === undefined ? (spec.Labels?.[STACK_LABEL] ?? spec.Name) : fillSlotTemplate(volume, 'N');

/** The settings that all services of a backup have in common. */
export const commonSettingsKey = ({ before: _, after: __, ...shared }: BackupSettings): string =>
  JSON.stringify(shared);

/**
 * A service that a deploy has left over keeps its former label. So the settings of most services count, and
 * then the newest.
 */
function leaderOf(members: BackupPlan['members']): BackupPlan['members'][number] {
  const newestFirst = members.toSorted(
    ({ service: a }, { service: b }) => b.updatedAt - a.updatedAt || (a.id < b.id ? -1 : 1),
  );
  const alike = [...Map.groupBy(newestFirst, ({ settings }) => commonSettingsKey(settings)).values()];
  return alike.reduce((most, one) => (one.length > most.length ? one : most))[0]!;
}

/** Until a switch of volumes has succeeded, the old volume keeps its own backup (rule D20). */
function backupsOfService(state: State, service: Service): readonly BackupSettings[] {
  const wanted = backupSettingsOf(service.spec);
  const former = wanted.some(({ volume }) => volume) && fallbackWithOtherMounts(state, service);
  if (!former) return wanted;
  const isOnlyFormer = ({ volume }: BackupSettings): boolean => wanted.every((one) => one.volume !== volume);
  return [...wanted, ...backupSettingsOf(former.spec).filter(isOnlyFormer)];
}

function plansOfLabels(state: State): BackupPlan[] {
  const all: BackupPlan['members'] = [];
  for (const service of state.services.values())
    for (const settings of backupsOfService(state, service)) all.push({ service, settings });
  return [...Map.groupBy(all, ({ service, settings }) => backupPlanName(service.spec, settings))].map(
    ([name, members]): BackupPlan => {
      const { service, settings } = leaderOf(members);
      const kind = settings.volume === undefined ? 'stack' : 'volume';
      const since = Math.min(...members.map((one) => one.service.createdAt));
      return {
        name,
        id: backupPlanId(kind, settings.to),
        kind,
        stack: service.stack,
        isOfMesh: false,
        since,
        settings,
        members,
      };
    },
  );
}

/** Names the previews and clones. */
export function temporaryStacks(state: State): Set<string> {
  const previews = loadObjects(state, stackVolumesAndExpiryType).flatMap(({ name, value }) =>
    value?.expiry ? name : [],
  );
  const clones = [...state.services.values()].filter(({ spec }) => clonedFrom(spec) !== undefined);
  return new Set([...previews, ...clones.flatMap(({ stack }) => stack ?? [])]);
}

/**
 * The mesh's repository holds the mesh's settings, and each lasting stack without a backup of its own
 * (rule U12).
 */
function plansOfMesh(state: State, own: readonly BackupPlan[]): BackupPlan[] {
  const [held] = loadObjects(state, meshBackupType);
  if (!held?.value) return [];
  const settings = held.value;
  const setAt = hlcWall(held.stamp);
  const common = { isOfMesh: true, settings, members: [] };
  const plans: BackupPlan[] = [
    {
      ...common,
      name: MESH_BACKUP_NAME,
      id: backupPlanId('mesh', settings.to),
      kind: 'mesh',
      stack: null,
      since: setAt,
    },
  ];
  const skipped = new Set([...temporaryStacks(state), ...own.map(({ name }) => name)]);
  const lasting = [...state.services.values()].filter((one) => !isOneOff(one));
  for (const [stack, services] of Map.groupBy(lasting, (one) => one.stack)) {
    if (stack === null || skipped.has(stack)) continue;
    const since = Math.max(setAt, Math.min(...services.map(({ createdAt }) => createdAt)));
    plans.push({
      ...common,
      name: stack,
      id: backupPlanId('stack', settings.to),
      kind: 'stack',
      stack,
      since,
    });
  }
  return plans;
}

export function backupPlans(state: State): BackupPlan[] {
  const own = plansOfLabels(state);
  return [...own, ...plansOfMesh(state, own)].sort((a, b) => (a.name < b.name ? -1 : 1));
}

export const stackBackupPlan = (state: State, stack: string | null): BackupPlan | undefined =>
  backupPlans(state).find(({ kind, name }) => kind === 'stack' && name === stack);

/**
 * One service with the setting is enough, since a deploy of some services leaves the labels of the others.
 */
export const backsUpBeforeRelease = ({ settings, members }: BackupPlan): boolean =>
  [settings, ...members.map((one) => one.settings)].some(({ beforeRelease }) => beforeRelease);

/** Returns the stacks whose backups go to the mesh's repository. */
export const stackPlansInMeshRepo = (state: State): BackupPlan[] =>
  backupPlans(state).filter(({ isOfMesh, kind }) => isOfMesh && kind === 'stack');

/** Returns the services whose volumes a backup covers. */
export const servicesOfPlan = ({ services }: State, { kind, stack, members }: BackupPlan): Service[] =>
  kind === 'stack' && stack !== null
    ? [...services.values()].filter((one) => one.stack === stack && !isOneOff(one))
    : members.map(({ service }) => service);

/** Returns the newest content of a secret. Throws one line if it is missing or no text. */
function secretText(state: State, name: string): string {
  const held = loadObject(state, secretType, name);
  if (!held)
    throw new Error(
      `the secret ${name} is missing: create it with \`${shoalCommand('secret', 'set', name, 'FILE')}\``,
    );
  const text = decodeSecretText(held.bytes);
  if (text === null) throw new Error(`the secret ${name} is not text: save it as UTF-8, and set it again`);
  return text;
}

/**
 * Returns a plan's repository with its secrets, which only an operator host can read. Returns an error
 * message if that fails.
 */
export function repositoryOfPlan(state: State, { settings }: BackupPlan): ResticRepo | string {
  const { to, image, password, credentials } = settings;
  if (password === undefined) {
    const key = loadObject(state, meshBackupKeyType, MESH_BACKUP_OBJECT_NAME);
    return key?.to === to
      ? { ...key, image }
      : `this host lacks the password for ${to}: if that lasts, run \`shoal backups set\` again`;
  }
  try {
    const access = credentials === undefined ? null : secretText(state, credentials);
    return { to, image, password: secretText(state, password), credentials: access };
  } catch (error) {
    return (error as Error).message;
  }
}

/** Like `repositoryOfPlan`, but no other backup may use the mesh's password (rule U13). */
export function checkedRepositoryOf(state: State, plan: BackupPlan): ResticRepo | string {
  const found = repositoryOfPlan(state, plan);
  if (typeof found === 'string' || plan.isOfMesh || !isMeshBackupPassword(state, found.password))
    return found;
  return `the secret ${plan.settings.password} has the password of another repository: choose a new one`;
}
