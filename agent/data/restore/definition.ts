/** Compares the definition in a stack's backup with the mesh, and creates what the mesh lacks. */

import { z } from 'zod';
import type { StateBackup } from '../../../protocol/base/contract/api.ts';
import type { RepoRestoreItem, RestoredStack } from '../../../protocol/base/contract/recover.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { STACK_LABEL } from '../../../protocol/base/formats/spec.ts';
import type { State } from '../../../protocol/base/state.ts';
import { pairSpecsWithResults } from '../../../protocol/base/wait/standing.ts';
import { ENCRYPT_COMMAND } from '../../../protocol/base/words/encryption.ts';
import { fileUses } from '../../../protocol/model/files/uses.ts';
import { loadObject } from '../../../protocol/model/objects/store.ts';
import { ENCRYPTION_OBJECT_NAME, encryptionType } from '../../../protocol/model/objects/types/encryption.ts';
import { REMOVED_VERSION } from '../../../protocol/model/objects/types/stack-deploys.ts';
import { isAbsent } from '../../../protocol/model/services/deferred.ts';
import { stackServices } from '../../../protocol/model/services/find.ts';
import { temporaryStacks } from '../../../protocol/views/backups/plans.ts';
import { stackDeploys } from '../../../protocol/views/queries/deploys.ts';
import { ApiError } from '../../base/api-error.ts';
import type { LocalApi } from '../../between/operations/own-routes.ts';
import type { Core } from '../../loop/core.ts';
import type { BackupManifest } from '../backups/layout.ts';
import { applyRestore, deployFromBackup, type RestoreChangeResult } from '../mesh-backup/carry-out.ts';
import type { RestoreChange } from '../mesh-backup/change.ts';
import { planRestoreChanges } from '../mesh-backup/difference.ts';
import { backupFileShape, type ParsedStateBackup } from '../mesh-backup/request.ts';
import { narrowWildcardRule } from './domain-rules.ts';

const definitionShape = backupFileShape.extend({
  isEncrypted: z.boolean().default(false),
  expires: z.boolean().optional(),
  failing: z.array(z.string()).optional(),
  meshStacks: z.array(z.string()).optional(),
  privateAbove: z.array(z.string()).optional(),
});

export interface SavedStack {
  stack: string;
  stored: ParsedStateBackup;
  /** names of the volumes whose files the restore brings */
  saved: string[];
  isEncrypted: boolean;
  /** true if the stack was deployed with `--expires` */
  expires?: boolean | undefined;
  /** the services that did not work in their saved version */
  failing?: string[] | undefined;
  /** all stacks that its mesh had at the time */
  meshStacks?: string[] | undefined;
}

export const currentHosts = async (routes: LocalApi) =>
  (await routes.call('GET /hosts')).data.filter(({ state }) => state !== 'left');

/** `borrowedAt`: the time of data from an earlier backup, which lacks the work of later jobs. */
export function readSavedStack(manifest: BackupManifest, borrowedAt = Number.POSITIVE_INFINITY): SavedStack {
  const { data } = definitionShape.safeParse(manifest.stack);
  if (!data)
    throw new ApiError(
      'BAD_REQUEST',
      `this version of shoal cannot read the services in the backup of ${manifest.name}: restore it with the version that wrote it`,
    );
  const { isEncrypted, expires, failing, meshStacks, volumes: known = [], ...rest } = data;
  const saved = manifest.volumes.map(({ name }) => name);
  const volumes = [
    ...manifest.volumes.map(({ name, host: hostName }) => {
      const isShared = known.find((volume) => volume.name === name)?.isShared ?? false;
      return { name, host: '', hostName, isShared, stamp: 0 };
    }),
    ...known.filter(({ name }) => !saved.includes(name)),
  ];
  const services = rest.services.map((service) => {
    const own = manifest.volumes.filter(({ anonymous }) => anonymous?.task.startsWith(`${service.name}.`));
    const empty = service.unnamed?.filter((path) => own.every(({ anonymous }) => anonymous?.path !== path));
    const succeededAt = (service.succeededAt ?? 0) > borrowedAt ? undefined : service.succeededAt;
    return { ...service, succeededAt, unnamed: empty?.length ? empty : undefined };
  });
  return {
    stack: manifest.name,
    stored: { ...rest, services, volumes },
    saved,
    isEncrypted,
    expires,
    failing,
    meshStacks,
  };
}

export function mapSavedSpecs(
  definition: SavedStack,
  change: (spec: ServiceSpec) => ServiceSpec,
): SavedStack {
  const services = definition.stored.services.map((one) => ({ ...one, spec: change(one.spec) }));
  return { ...definition, stored: { ...definition.stored, services } };
}

/**
 * Leaves out the services that a deploy or its rollback has removed, since they are not lost. A renamed one
 * would run beside the service that has its place.
 */
export function withoutPrunedServices(state: State, definition: SavedStack): SavedStack {
  const { stack, stored } = definition;
  const members = stackServices(state, stack);
  if (members.length === 0) return definition;
  const deploys = stackDeploys(state, stack);
  const ofFiles = deploys.flatMap(({ id, info }) => info.services.map((one) => ({ ...one, id })));
  const ofRollbacks = members
    .flatMap(({ releases }) => releases.filter(({ deploy }) => deploy?.takesBack))
    .flatMap(({ id, deploy }) =>
      (deploy?.removed ?? []).map((service) => ({ service, result: 'removed', id })),
    );
  const touched = [...ofFiles, ...ofRollbacks].sort((a, b) => (a.id < b.id ? -1 : 1));
  const older = deploys.flatMap((one) => one.stored ?? []);
  const isRemoved = (name: string): boolean =>
    touched.findLast(({ service }) => service === name)?.result === 'removed' ||
    older.some(({ services, undone }) =>
      services.some(({ id, service }) => service === name && undone?.[id] === REMOVED_VERSION),
    );
  const services = stored.services.filter(({ name }) => {
    const held = members.find((one) => one.name === name);
    return held ? !isAbsent(held) : !isRemoved(name);
  });
  return { ...definition, stored: { ...stored, services } };
}

/**
 * Lists the changes for everything but the files of volumes. Throws if another stack has the name of a
 * service.
 */
export async function planStackRestore(
  routes: LocalApi,
  { stack, stored, saved }: SavedStack,
): Promise<RestoreChange[]> {
  const { data: held } = await routes.call('GET /backup', { query: { keys: 'true' } });
  const stranger = held.services.find(
    ({ name, spec }) =>
      spec.Labels?.[STACK_LABEL] !== stack && stored.services.some((one) => one.name === name),
  );
  if (stranger)
    throw new ApiError(
      'NAME_TAKEN',
      `a service ${stranger.name} exists outside the stack ${stack}: remove it, or restore in another mesh`,
    );
  const policy = { isSameMesh: stored.mesh === held.mesh, overwrite: false };
  return planRestoreChanges(stored, held, await currentHosts(routes), policy)
    .filter(({ type, name }) => type !== 'volume' || !saved.includes(name))
    .flatMap((change) => narrowWildcardRule(change, stack, stored, held))
    .map((change) => withoutOverwrite(change, stack, held));
}

/**
 * Whatever exists stays as it is (rule G7), except the configs and secrets that a removed stack has left
 * behind.
 */
function withoutOverwrite(
  change: RestoreChange,
  stack: string,
  { files = [], services }: StateBackup,
): RestoreChange {
  const { type, name, action } = change;
  if (type === 'volume' || action === 'create') return change;
  const isOwn = files.some((file) => file.kind === type && file.name === name && file.stack === stack);
  const isUsed = services.some(
    ({ spec }) =>
      spec.Labels?.[STACK_LABEL] === stack ||
      fileUses(spec).some((use) => use.kind === type && use.name === name),
  );
  // The mesh is about to delete such a file, so even equal content is written again.
  if (isOwn && !isUsed) return { ...change, action: 'create' };
  if (action === 'same' || (action === 'impossible' && type !== 'network')) return change;
  return { ...change, action: 'newer', detail: 'it differs from the backup' };
}

export const specsToCreate = (
  { services }: ParsedStateBackup,
  changes: readonly RestoreChange[],
): ServiceSpec[] =>
  changes.flatMap(({ type, action, at }) =>
    type === 'service' && action === 'create' ? services[at]!.spec : [],
  );

const RESULTS = {
  create: 'restored',
  update: 'restored',
  same: 'unchanged',
  newer: 'kept',
  impossible: 'missing',
} as const;

export function toRepoRestoreItem({
  type,
  name,
  action,
  detail,
}: RestoreChangeResult | RestoreChange): RepoRestoreItem {
  if (type === 'object') {
    const [kind = type, ...words] = name.split(' ');
    return { type: kind, name: words.join(' '), result: RESULTS[action], detail };
  }
  if (type !== 'volume') return { type, name, result: RESULTS[action], detail };
  return action === 'impossible'
    ? { type, name, result: 'missing', detail: `not in this backup; ${detail}` }
    : { type, name, result: 'kept', detail: 'not in this backup' };
}

/** Makes changes that services depend on, and throws if one fails. */
export async function applyRestoreOrThrow(
  routes: LocalApi,
  stored: ParsedStateBackup,
  changes: readonly RestoreChange[],
  dryRun: boolean,
): Promise<RestoreChangeResult[]> {
  const { results } = await applyRestore(routes, stored, changes, dryRun, () => undefined);
  const failed = results.find(({ error }) => error !== null);
  if (failed)
    throw new ApiError('BAD_REQUEST', `cannot restore the ${failed.type} ${failed.name}: ${failed.error}`);
  return results;
}

/**
 * Creates the files and networks, and then all services at once, so that `depends_on` holds from the start.
 * `otherUsers`: services that mount restored volumes, and that the command waits for too.
 */
export async function restoreSavedStack(
  routes: LocalApi,
  definition: SavedStack,
  dryRun: boolean,
  otherUsers: ServiceSpec[] = [],
): Promise<Pick<RestoredStack, 'items' | 'services'>> {
  const { stack, stored } = definition;
  const changes = await planStackRestore(routes, definition);
  const [ofServices = [], others = []] = [true, false].map((is) =>
    changes.filter(({ type }) => (type === 'service') === is),
  );
  const results = await applyRestoreOrThrow(routes, stored, others, dryRun);
  const items = [...results, ...ofServices].map(toRepoRestoreItem);
  if (dryRun) return { items, services: [] };
  const specs = specsToCreate(stored, changes);
  const created = specs.length > 0 ? (await deployFromBackup(routes, stored, specs)).data : [];
  const present = (await routes.call('GET /services', { query: { stack } })).data.map(
    ({ id, name }) =>
      created.find((one) => one.id === id) ?? {
        service: name,
        id,
        result: 'unchanged' as const,
        changed: [],
      },
  );
  return {
    items,
    services: pairSpecsWithResults([...stored.services.map(({ spec }) => spec), ...otherUsers], present),
  };
}

/**
 * Refuses a stack from an encrypted mesh until the operator has turned encryption on or off here. Encryption
 * is a setting of the whole mesh.
 */
export function refuseUnencryptedRestore(member: Core, definition: SavedStack): void {
  if (
    !definition.isEncrypted ||
    member.loop.read((state) => loadObject(state, encryptionType, ENCRYPTION_OBJECT_NAME))
  )
    return;
  throw new ApiError(
    'NOT_ALLOWED',
    `${definition.stack} ran in a mesh that encrypted its traffic: run \`${ENCRYPT_COMMAND}\` first, or \`shoal network encrypt off\` to restore without encryption`,
  );
}

/** `filled` has the volumes whose data is restored. */
export function stackExpiryNotes(state: State, { stack, expires }: SavedStack, filled: string[]): string[] {
  const stillExpires = filled.length === 0 && temporaryStacks(state).has(stack);
  if (!expires || stillExpires) return [];
  return [
    `${stack} no longer expires, since shoal never deletes restored data by itself: deploy it without --expires, and remove it when you are done`,
  ];
}
