/**
 * Collects what a stack's backup holds besides volumes: services, networks, configs, secrets, logins, the
 * rules of its domains, and the names of images.
 */

import { specForNextRun } from '../../../protocol/auction/jobs/job-files.ts';
import type { StateBackup } from '../../../protocol/base/contract/backup.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { storedFileTitle } from '../../../protocol/base/formats/files.ts';
import { digestOf } from '../../../protocol/base/formats/image-name.ts';
import type { State } from '../../../protocol/base/state.ts';
import { privateRouteText } from '../../../protocol/control/guards/restored-path.ts';
import { hostName } from '../../../protocol/membership/verdict/view.ts';
import { fileUses } from '../../../protocol/model/files/uses.ts';
import { allFileVersions, type FileVersion } from '../../../protocol/model/objects/files/versions.ts';
import { loadObject } from '../../../protocol/model/objects/store.ts';
import { domainRuleType } from '../../../protocol/model/objects/types/access.ts';
import { ENCRYPTION_OBJECT_NAME, encryptionType } from '../../../protocol/model/objects/types/encryption.ts';
import { stackVolumesAndExpiryType } from '../../../protocol/model/objects/types/stack-volumes.ts';
import { backupSecretsOf } from '../../../protocol/model/services/backups.ts';
import { hasBuiltImage } from '../../../protocol/model/services/options/built.ts';
import { isOneOff } from '../../../protocol/model/services/parts.ts';
import type { Service } from '../../../protocol/model/services/read.ts';
import {
  isVolumeOfSource,
  servicesUsingVolume,
  volumeSources,
} from '../../../protocol/model/volumes/of-slot.ts';
import { domainAccessRulesOf, routesUnder } from '../../../protocol/network/domains/access/names.ts';
import { routesAndRules } from '../../../protocol/network/domains/access/ruled-routes.ts';
import { savesFormerVersion, specToBackUp } from '../../../protocol/views/backups/version.ts';
import { isServiceDown } from '../../../protocol/views/problems/service-down.ts';
import {
  networksForBackup,
  servicesForBackup,
  volumesForBackup,
} from '../../../protocol/views/queries/backup.ts';
import { fallbackWithOtherMounts } from '../../../protocol/views/queries/fallback-data.ts';
import { isJobOrHasEnded } from '../../../protocol/views/queries/runs-once.ts';
import { meshNetworksOf } from '../../../protocol/views/swarm/networks.ts';
import { VERSION } from '../../base/system/version.ts';
import { hostsNotLeft } from '../../between/calls/ask-hosts.ts';
import { registryLoginKey } from '../../drivers/engine/docker/registry-login.ts';
import { platformsCall } from '../../features/images/call-platforms.ts';
import { isFromRegistry } from '../../features/images/platforms.ts';
import { toFileInBackup } from '../../features/inputs/file-input.ts';
import { objectsToBackUp } from './desired-state.ts';
import type { BackupContext } from './request.ts';

/**
 * A stack's part of the file that `shoal backup` writes. `isEncrypted`: the mesh encrypted the traffic
 * between containers. `failing`: the services that did not work in their saved version.
 */
type Definition = Omit<StateBackup, 'rows' | 'keys'> & {
  isEncrypted: boolean;
  expires?: true;
  failing?: string[];
  /** the private routes of other stacks at this stack's names (rule E17) */
  privateAbove?: string[];
  /** the names of all stacks, so that a restore leaves out removed ones */
  meshStacks: string[];
};

const ASK_MS = 15_000;

/**
 * Throws a one-line error if this host cannot read a file of the stack, since the backup could not restore
 * the stack.
 */
export async function stackBackupContents(
  member: BackupContext,
  stack: string,
): Promise<{ stack: Definition; images: string[]; built: string[] }> {
  const definition = member.loop.read((state) => stackDefinition(state, stack));
  if (definition.services.length === 0) throw new Error(`the stack ${stack} has no services`);
  const unread = definition.files?.find(({ content }) => content === null);
  if (unread)
    throw new Error(`${definition.host} cannot read the ${unread.kind} ${storedFileTitle(unread)} yet`);
  return { stack: definition, ...(await imagesToSave(member, definition)) };
}

export function stackDefinition(state: State, stack: string): Definition {
  const services = [...state.services.values()].filter((one) => one.stack === stack && !isOneOff(one));
  const covered = services
    .flatMap(({ spec }) => domainAccessRulesOf(state, spec))
    .map(({ domain }) => domain);
  const objects = objectsToBackUp(state, false).filter(
    ({ type, name }) => type === domainRuleType.type && covered.includes(name),
  );
  const former = new Map(services.map((one) => [one.name, specToBackUp(state, one)]));
  const saved = servicesForBackup(state)
    .filter(({ name }) => former.has(name))
    .map((one) => ({ ...one, spec: former.get(one.name) ?? one.spec }));
  const specs = services.map((one) => former.get(one.name) ?? specForNextRun(state, one));
  const formerSpecs = [...former.values()].filter((spec) => spec !== null);
  const networks = services.flatMap(meshNetworksOf);
  const fallbacks = services.flatMap((one) => fallbackWithOtherMounts(state, one) ?? []);
  const fallbackSources = fallbacks.flatMap(({ spec }) => volumeSources(spec));
  const failing = failingServices(state, services);
  const privateAbove = privateRoutesAbove(state, stack, specs);
  return {
    mesh: state.identity.mesh,
    host: hostName(state, state.self),
    at: new Date().toISOString(),
    shoal: VERSION,
    services: saved,
    hosts: [],
    volumes: volumesForBackup(state).filter(
      ({ name }) =>
        servicesUsingVolume(state, name).some((user) => services.includes(user)) ||
        fallbackSources.some((source) => isVolumeOfSource(source, name)),
    ),
    files: filesOf(state, specs, formerSpecs).map((version) => toFileInBackup(state, version, true)),
    networks: networksForBackup(state).filter(({ name }) => networks.includes(name)),
    ...(objects.length > 0 && { objects }),
    isEncrypted: loadObject(state, encryptionType, ENCRYPTION_OBJECT_NAME)?.isOn ?? false,
    ...(loadObject(state, stackVolumesAndExpiryType, stack)?.expiry && { expires: true }),
    meshStacks: [...new Set([...state.services.values()].flatMap((one) => one.stack ?? []))].sort(),
    ...(failing.length > 0 && { failing }),
    ...(privateAbove.length > 0 && { privateAbove }),
  };
}

const privateRoutesAbove = (state: State, stack: string, own: ServiceSpec[]): string[] =>
  routesAndRules([...state.services.values()].flatMap((one) => (one.stack === stack ? [] : one.spec)))
    .filter(({ name, lock }) => lock && own.some((spec) => routesUnder(name, spec).length > 0))
    .map(privateRouteText);

/** Names the services that are down in the version that is saved. A restore does not run jobs again. */
const failingServices = (state: State, services: Service[]): string[] =>
  services
    .filter((one) => isServiceDown(state, one) && !savesFormerVersion(state, one))
    .filter((one) => !isJobOrHasEnded(state, one, services))
    .map(({ name }) => name);

/**
 * Returns one version of each file: the newest that a service uses, since a rollback may have returned to an
 * older one. After a stopped update, the configs from before it are preferred. The secrets from before it are
 * not, since the data may need a newer one (rule G13).
 */
function filesOf(state: State, specs: ServiceSpec[], formerSpecs: ServiceSpec[]): FileVersion[] {
  const uses = specs.flatMap(fileUses);
  const formerConfigs = formerSpecs.flatMap(fileUses).filter(({ kind }) => kind === 'config');
  const wanted = [
    ...uses,
    ...specs.flatMap((spec) => backupSecretsOf(spec).map((name) => ({ kind: 'secret', name }))),
    ...specs.map((spec) => ({
      kind: 'login',
      name: registryLoginKey(spec.TaskTemplate.ContainerSpec.Image),
    })),
  ];
  const found = wanted.flatMap(({ kind, name }) => {
    const all = allFileVersions(state.table).filter(
      (version) => version.kind === kind && version.name === name,
    );
    const newestOf = (some: typeof uses) => all.find(({ id }) => some.some((use) => use.id === id));
    return newestOf(formerConfigs) ?? newestOf(uses) ?? all[0] ?? [];
  });
  return [...new Set(found)];
}

/**
 * Lists the built images, and those that no host is known to have from a registry, as after `docker load`. An
 * image that no host has cannot be saved, and its tasks must pull it anyway.
 */
async function imagesToSave(member: BackupContext, { services }: Definition) {
  const specs = services.map(({ spec }) => spec);
  const imagesOf = (some: typeof specs): string[] => [
    ...new Set(some.map((spec) => spec.TaskTemplate.ContainerSpec.Image)),
  ];
  const built = imagesOf(specs.filter(hasBuiltImage));
  const unpinned = imagesOf(specs).filter((image) => digestOf(image) === null && !built.includes(image));
  if (unpinned.length === 0) return { images: built, built };
  const asked = await platformsCall.ask(member, hostsNotLeft(member), ASK_MS, { images: unpinned });
  const copies = asked.flatMap((one) => ('answer' in one ? one.answer.copies : []));
  const isLocal = (image: string): boolean => {
    const own = copies.filter((copy) => copy.image === image);
    return own.length > 0 && !own.some(isFromRegistry);
  };
  return { images: [...built, ...unpinned.filter(isLocal)], built };
}
