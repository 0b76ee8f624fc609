/** Decides which backup supplies each part of a mesh, and checks all of it before the first change (rule D37). */

import type { StackItem } from '../../../protocol/base/contract/recover.ts';
import { STACK_LABEL } from '../../../protocol/base/formats/spec.ts';
import { usesOf } from '../../../protocol/model/files/uses.ts';
import { user } from '../../../protocol/model/objects/types/user.ts';
import { ApiError } from '../../base/api-error.ts';
import type { Change } from '../mesh-backup/change.ts';
import { differences, labelsToSet } from '../mesh-backup/difference.ts';
import { forMesh, withRenamedHosts } from '../mesh-backup/renamed.ts';
import { backupShape, type StoredBackup } from '../mesh-backup/request.ts';
import { checkMesh } from '../mesh-backup/restore.ts';
import { isBorrowed, volumeOf } from '../mesh-backup/volumes.ts';
import { changesOf, itemOf, presentIn, refusePlain, specsToCreate } from './definition.ts';
import type { FoundMesh } from './find-mesh.ts';
import { planSteps, type StackBackup, type Step, type Supply, suppliesOf, type Work } from './steps.ts';

export interface MeshPlan {
  stacks: StackBackup[];
  steps: Step[];
  /** `whole` is the mesh's own backup, and `rest` is the part of it that no stack's backup has */
  whole: StoredBackup;
  rest: StoredBackup;
  /** the changes for `rest` that come before the volumes, and after them */
  settings: Change[];
  services: Change[];
  skipped: StackItem[];
}

function wholeOf({ mesh, whole }: FoundMesh): StoredBackup {
  if (!whole) return { mesh, host: '', at: '', shoal: '', services: [], hosts: [] };
  const { data } = backupShape.safeParse(whole.backup);
  if (data) return data;
  throw new ApiError(
    'BAD_REQUEST',
    "this version of shoal cannot read the mesh's backup: restore it with the version that wrote it",
  );
}

/** A stack's services and secrets come only from the backup that has its data, even if that one cannot be read now. */
function restOf(
  whole: StoredBackup,
  { stacks, unread }: FoundMesh,
  supplied: readonly string[],
): StoredBackup {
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
    ...waiting.flatMap(({ spec }) => usesOf(spec)),
  ];
  const files = whole.files?.filter(
    ({ kind, name, stack }) =>
      !isOfStack(stack) && !taken.some((one) => one.kind === kind && one.name === name),
  );
  // The volumes of an unread stack are recorded as lost, so that a deploy does not start it empty.
  const isUsed = (name: string): boolean =>
    [...services, ...waiting].some(({ spec }) => volumeOf(spec, [name]));
  const volumes = whole.volumes?.filter(({ name }) => !supplied.includes(name) && isUsed(name));
  return { ...whole, services, files, volumes };
}

/** A volume comes from the stack that writes it, else from a backup of its own, and from a reader only if no stack writes it (rule D35). */
function chooseSupplies(
  whole: StoredBackup,
  stacks: readonly StackBackup[],
  { volumes, unread }: FoundMesh,
): Supply[] {
  const [named, written, read]: [Supply[], Supply[], Supply[]] = [[], [], []];
  for (const backup of stacks) {
    const { stack, stored } = backup.definition;
    for (const supply of suppliesOf(backup, stored.volumes)) {
      if (supply.name.startsWith(`${stack}_`)) named.push(supply);
      else if (!isBorrowed(stored, supply.name)) written.push(supply);
      else if (unread.length === 0 && isBorrowed(whole, supply.name)) read.push(supply);
    }
  }
  const known = [...stacks.map(({ definition }) => definition.stored), whole].flatMap(
    (one) => one.volumes ?? [],
  );
  const all = [...named, ...written, ...volumes.flatMap((one) => suppliesOf(one, known)), ...read];
  return all.filter((one) => one === all.find(({ name }) => name === one.name));
}

/** Users need `--users`, and an old host needs no successor unless a constraint asks for one. */
const isSkipped = ({ type, at, action }: Change, { objects }: StoredBackup): boolean =>
  action === 'impossible' && (type === 'host' || (type === 'object' && objects?.[at]?.type === user.type));

export async function planMesh(
  work: Work & { hosts: string[]; users: boolean; force: boolean },
  found: FoundMesh,
): Promise<MeshPlan> {
  const { member, routes, hosts, users } = work;
  const present = await presentIn(routes);
  const saved = wholeOf(found);
  const all = [...(found.whole ? [saved] : []), ...found.stacks.map(({ definition }) => definition.stored)];
  const adapt = (stored: StoredBackup) =>
    forMesh(withRenamedHosts(stored, hosts, present, all), member.identity.mesh);
  const whole = adapt(saved);
  const stacks = found.stacks.map((one) => ({
    ...one,
    definition: { ...one.definition, stored: adapt(one.definition.stored) },
  }));
  const supplies = chooseSupplies(whole, stacks, found);
  const supplied = supplies.map(({ name }) => name);
  const rest = restOf(whole, found, supplied);
  const { data: held } = await routes.call('GET /backup', { query: { keys: 'true' } });
  if (found.whole && !work.force)
    checkMesh({ ...whole, services: all.flatMap(({ services }) => services) }, held);
  const changes = differences(rest, held, present, {
    isSameMesh: found.mesh === held.mesh,
    overwrite: false,
    users,
  });
  const specs = specsToCreate(rest, changes);
  for (const { definition } of stacks) {
    if (!found.whole) refusePlain(member, definition);
    definition.saved = (definition.stored.volumes ?? [])
      .map(({ name }) => name)
      .filter((name) => supplied.includes(name));
    specs.push(...specsToCreate(definition.stored, await changesOf(routes, definition)));
  }
  const labels = changes.flatMap(({ type, action, host, at }) =>
    type === 'host' && action === 'update' && host ? { host, set: labelsToSet(rest.hosts[at]!).set } : [],
  );
  const steps = await planSteps(work, specs, supplies, labels);
  const made = changes.filter((change) => !isSkipped(change, rest));
  const { settings = [], services = [] } = Object.groupBy(made, ({ type }) =>
    type === 'service' || type === 'volume' ? 'services' : 'settings',
  );
  const skipped = changes
    .filter((change) => isSkipped(change, rest))
    .map((change): StackItem => ({ ...itemOf(change), result: 'skipped' }));
  return { stacks, steps, whole, rest, settings, services, skipped };
}
