/**
 * Decides which backup supplies each part of a mesh, and checks all of it before the first change (rule D37).
 */

import type { RepoRestoreItem } from '../../../protocol/base/contract/recover.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { STACK_LABEL } from '../../../protocol/base/formats/spec.ts';
import { fileUses } from '../../../protocol/model/files/uses.ts';
import { meshUserType } from '../../../protocol/model/objects/types/user.ts';
import { ApiError } from '../../base/api-error.ts';
import { followsServices, type RestoreChange } from '../mesh-backup/change.ts';
import { hostLabelChanges, planRestoreChanges } from '../mesh-backup/difference.ts';
import { privateRoutesIn } from '../mesh-backup/private-routes.ts';
import { dropForeignHostSettings, withRenamedHosts } from '../mesh-backup/renamed.ts';
import { backupFileShape, type ParsedStateBackup } from '../mesh-backup/request.ts';
import { refuseForeignBackup } from '../mesh-backup/restore.ts';
import { firstMountedVolume, isBorrowedVolume } from '../mesh-backup/volumes.ts';
import {
  currentHosts,
  planStackRestore,
  refuseUnencryptedRestore,
  specsToCreate,
  toRepoRestoreItem,
} from './definition.ts';
import type { FoundMeshBackup } from './find-mesh.ts';
import {
  planRestoreSteps,
  type RestoreRun,
  type StackBackup,
  type VolumeBackup,
  type VolumeRestoreStep,
  volumeBackupsOf,
} from './steps.ts';

export interface MeshRestorePlan {
  stacks: StackBackup[];
  steps: VolumeRestoreStep[];
  /** `whole` is the mesh's own backup, and `rest` is the part of it that no stack's backup has */
  whole: ParsedStateBackup;
  rest: ParsedStateBackup;
  /** the changes for `rest` that come before the volumes, and after them */
  settings: RestoreChange[];
  services: RestoreChange[];
  skipped: RepoRestoreItem[];
  /** all services to create */
  specs: ServiceSpec[];
}

function wholeOf({ mesh, whole }: FoundMeshBackup): ParsedStateBackup {
  if (!whole) return { mesh, host: '', at: '', shoal: '', services: [], hosts: [] };
  const { data } = backupFileShape.safeParse(whole.backup);
  if (data) return data;
  throw new ApiError(
    'BAD_REQUEST',
    "this version of shoal cannot read the mesh's backup: restore it with the version that wrote it",
  );
}

/**
 * A stack's services and secrets come only from the backup that has its data, even if that one cannot be read
 * now.
 */
function restOf(
  whole: ParsedStateBackup,
  { stacks, unread }: FoundMeshBackup,
  supplied: readonly string[],
): ParsedStateBackup {
  const names = [...stacks.map(({ manifest }) => manifest), ...unread].flatMap(({ kind, name }) =>
    kind === 'stack' ? name : [],
  );
  const isOfStack = (stack: string | null | undefined): boolean => names.includes(stack ?? '');
  const { covered = [], services = [] } = Object.groupBy(whole.services, ({ spec }) =>
    isOfStack(spec.Labels?.[STACK_LABEL]) ? 'covered' : 'services',
  );
  const waiting = covered.filter(({ spec }) =>
    unread.some(({ name }) => name === spec.Labels?.[STACK_LABEL]),
  );
  const taken = [
    ...stacks.flatMap(({ definition }) => definition.stored.files ?? []),
    ...waiting.flatMap(({ spec }) => fileUses(spec)),
  ];
  const files = whole.files?.filter(
    ({ kind, name, stack }) =>
      !isOfStack(stack) && !taken.some((one) => one.kind === kind && one.name === name),
  );
  // The volumes of an unread stack are recorded as lost, so that a deploy does not start it empty.
  const isUsed = (name: string): boolean =>
    [...services, ...waiting].some(({ spec }) => firstMountedVolume(spec, [name]));
  const volumes = whole.volumes?.filter(({ name }) => !supplied.includes(name) && isUsed(name));
  return { ...whole, services, files, volumes };
}

/**
 * A volume comes from the stack that writes it, else from a backup of its own, and from a reader only if no
 * stack writes it (rule D35).
 */
function chooseSupplies(
  whole: ParsedStateBackup,
  stacks: readonly StackBackup[],
  { volumes, unread }: FoundMeshBackup,
): VolumeBackup[] {
  const [named, written, read]: [VolumeBackup[], VolumeBackup[], VolumeBackup[]] = [[], [], []];
  for (const backup of stacks) {
    const { stack, stored } = backup.definition;
    for (const supply of volumeBackupsOf(backup, stored.volumes)) {
      if (supply.name.startsWith(`${stack}_`)) named.push(supply);
      else if (!isBorrowedVolume(stored, supply.name)) written.push(supply);
      else if (unread.length === 0 && isBorrowedVolume(whole, supply.name)) read.push(supply);
    }
  }
  const known = [...stacks.map(({ definition }) => definition.stored), whole].flatMap(
    (one) => one.volumes ?? [],
  );
  const all = [...named, ...written, ...volumes.flatMap((one) => volumeBackupsOf(one, known)), ...read];
  return all.filter((one) => one === all.find(({ name }) => name === one.name));
}

/** Users need `--users`, and an old host needs no successor unless a constraint asks for one. */
const isSkipped = ({ type, at, action }: RestoreChange, { objects }: ParsedStateBackup): boolean =>
  action === 'impossible' &&
  (type === 'host' || (type === 'object' && objects?.[at]?.type === meshUserType.type));

export async function planMeshRestore(
  work: RestoreRun & { hosts: string[]; users: boolean; force: boolean },
  found: FoundMeshBackup,
): Promise<MeshRestorePlan> {
  const { member, routes, hosts, users } = work;
  const present = await currentHosts(routes);
  const saved = wholeOf(found);
  const all = [...(found.whole ? [saved] : []), ...found.stacks.map(({ definition }) => definition.stored)];
  const privateRoutes = all.flatMap(privateRoutesIn);
  const adapt = (stored: ParsedStateBackup) => ({
    ...dropForeignHostSettings(withRenamedHosts(stored, hosts, present, all), member.identity.mesh),
    privateRoutes,
  });
  const whole = adapt(saved);
  const stacks: StackBackup[] = found.stacks.map((one) => ({
    ...one,
    definition: { ...one.definition, stored: adapt(one.definition.stored) },
  }));
  const supplies = chooseSupplies(whole, stacks, found);
  const supplied = supplies.map(({ name }) => name);
  const rest = restOf(whole, found, supplied);
  const { data: held } = await routes.call('GET /backup', { query: { keys: 'true' } });
  if (found.whole && !work.force)
    refuseForeignBackup({ ...whole, services: all.flatMap(({ services }) => services) }, held);
  const changes = planRestoreChanges(rest, held, present, {
    isSameMesh: found.mesh === held.mesh,
    overwrite: false,
    users,
  });
  const specs = specsToCreate(rest, changes);
  for (const { definition } of stacks) {
    if (!found.whole) refuseUnencryptedRestore(member, definition);
    definition.saved = (definition.stored.volumes ?? [])
      .map(({ name }) => name)
      .filter((name) => supplied.includes(name));
    specs.push(...specsToCreate(definition.stored, await planStackRestore(routes, definition)));
  }
  const labels = changes.flatMap(({ type, action, host, at }) =>
    type === 'host' && action === 'update' && host
      ? { host, set: hostLabelChanges(rest.hosts[at]!).set }
      : [],
  );
  const steps = await planRestoreSteps(work, specs, supplies, { privateRoutes }, labels);
  const made = changes.filter((change) => !isSkipped(change, rest));
  const { settings = [], services = [] } = Object.groupBy(made, (one) =>
    one.type === 'service' || one.type === 'volume' || followsServices(one) ? 'services' : 'settings',
  );
  const skipped = changes
    .filter((change) => isSkipped(change, rest))
    .map((change): RepoRestoreItem => ({ ...toRepoRestoreItem(change), result: 'skipped' }));
  return { stacks, steps, whole, rest, settings, services, skipped, specs };
}
