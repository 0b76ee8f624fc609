/** Collects what a stack's backup holds besides volumes: services, networks, configs, secrets, logins, the rules of its domains, and the names of images. */

import { forNextRun } from '../../../protocol/auction/jobs/job-files.ts';
import type { Backup } from '../../../protocol/base/contract/backup.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { titleOf } from '../../../protocol/base/formats/files.ts';
import { digestOf } from '../../../protocol/base/formats/image-name.ts';
import type { State } from '../../../protocol/base/state.ts';
import { hostName } from '../../../protocol/membership/verdict/view.ts';
import { usesOf } from '../../../protocol/model/files/uses.ts';
import { type Version, versions } from '../../../protocol/model/objects/files/versions.ts';
import { read } from '../../../protocol/model/objects/store.ts';
import { domainRule } from '../../../protocol/model/objects/types/access.ts';
import { encryption, OVERLAY } from '../../../protocol/model/objects/types/encryption.ts';
import { stackVolumes } from '../../../protocol/model/objects/types/stack-volumes.ts';
import { backupSecretsOf } from '../../../protocol/model/services/backups.ts';
import { isBuilt } from '../../../protocol/model/services/options/built.ts';
import { isOneOff } from '../../../protocol/model/services/parts.ts';
import { usersOf } from '../../../protocol/model/volumes/of-slot.ts';
import { domainAccessRulesOf } from '../../../protocol/network/domains/access/names.ts';
import { specBeforeStop } from '../../../protocol/views/backups/version.ts';
import { backupNetworks, backupServices, backupVolumes } from '../../../protocol/views/queries/backup.ts';
import { meshNetworksOf } from '../../../protocol/views/swarm/networks.ts';
import { VERSION } from '../../base/system/version.ts';
import { presentHosts } from '../../between/calls/ask-hosts.ts';
import { loginNameOf } from '../../drivers/engine/docker/registry-login.ts';
import { platformsCall } from '../../features/images/call-platforms.ts';
import { isFromRegistry } from '../../features/images/platforms.ts';
import { backupFileOf } from '../../features/inputs/file-input.ts';
import { objectsOf } from './desired-state.ts';
import type { BackingUp } from './request.ts';

/** A stack's part of the file that `shoal backup` writes. `isEncrypted`: the mesh encrypted the traffic between containers. */
type Definition = Omit<Backup, 'rows' | 'keys'> & { isEncrypted: boolean; expires?: true };

const ASK_MS = 15_000;

/** Throws a one-line error if this host cannot read a file of the stack, since the backup could not restore the stack. */
export async function describeStack(
  member: BackingUp,
  stack: string,
): Promise<{ stack: Definition; images: string[] }> {
  const definition = member.loop.read((state) => definitionOf(state, stack));
  if (definition.services.length === 0) throw new Error(`the stack ${stack} has no services`);
  const unread = definition.files?.find(({ content }) => content === null);
  if (unread) throw new Error(`${definition.host} cannot read the ${unread.kind} ${titleOf(unread)} yet`);
  return { stack: definition, images: await imagesToSave(member, definition) };
}

export function definitionOf(state: State, stack: string): Definition {
  const services = [...state.services.values()].filter((one) => one.stack === stack && !isOneOff(one));
  const covered = services
    .flatMap(({ spec }) => domainAccessRulesOf(state, spec))
    .map(({ domain }) => domain);
  const objects = objectsOf(state, false).filter(
    ({ type, name }) => type === domainRule.type && covered.includes(name),
  );
  const former = new Map(services.map((one) => [one.name, specBeforeStop(state, one)]));
  const saved = backupServices(state)
    .filter(({ name }) => former.has(name))
    .map((one) => ({ ...one, spec: former.get(one.name) ?? one.spec }));
  const specs = services.map((one) => former.get(one.name) ?? forNextRun(state, one));
  const formerSpecs = [...former.values()].filter((spec) => spec !== null);
  const networks = services.flatMap(meshNetworksOf);
  return {
    mesh: state.identity.mesh,
    host: hostName(state, state.self),
    at: new Date().toISOString(),
    shoal: VERSION,
    services: saved,
    hosts: [],
    volumes: backupVolumes(state).filter(({ name }) =>
      usersOf(state, name).some((user) => services.includes(user)),
    ),
    files: filesOf(state, specs, formerSpecs).map((version) => backupFileOf(state, version, true)),
    networks: backupNetworks(state).filter(({ name }) => networks.includes(name)),
    ...(objects.length > 0 && { objects }),
    isEncrypted: read(state, encryption, OVERLAY)?.isOn ?? false,
    ...(read(state, stackVolumes, stack)?.expiry && { expires: true }),
  };
}

/** Returns one version of each file: the newest that a service uses, since a rollback may have returned to an older one. After a stopped update, the configs from before it are preferred. The secrets from before it are not, since the data may need a newer one (rule G13). */
function filesOf(state: State, specs: ServiceSpec[], formerSpecs: ServiceSpec[]): Version[] {
  const uses = specs.flatMap(usesOf);
  const formerConfigs = formerSpecs.flatMap(usesOf).filter(({ kind }) => kind === 'config');
  const wanted = [
    ...uses,
    ...specs.flatMap((spec) => backupSecretsOf(spec).map((name) => ({ kind: 'secret', name }))),
    ...specs.map((spec) => ({
      kind: 'login',
      name: loginNameOf(spec.TaskTemplate.ContainerSpec.Image),
    })),
  ];
  const found = wanted.flatMap(({ kind, name }) => {
    const all = versions(state.table).filter((version) => version.kind === kind && version.name === name);
    const newestOf = (some: typeof uses) => all.find(({ id }) => some.some((use) => use.id === id));
    return newestOf(formerConfigs) ?? newestOf(uses) ?? all[0] ?? [];
  });
  return [...new Set(found)];
}

/**
 * Lists the built images, and those that no host is known to have from a registry, as after `docker load`. An image that no host has cannot be
 * saved, and its tasks must pull it anyway.
 */
async function imagesToSave(member: BackingUp, { services }: Definition): Promise<string[]> {
  const specs = services.map(({ spec }) => spec);
  const imagesOf = (some: typeof specs): string[] => [
    ...new Set(some.map((spec) => spec.TaskTemplate.ContainerSpec.Image)),
  ];
  const built = imagesOf(specs.filter(isBuilt));
  const unpinned = imagesOf(specs).filter((image) => digestOf(image) === null && !built.includes(image));
  if (unpinned.length === 0) return built;
  const asked = await platformsCall.ask(member, presentHosts(member), ASK_MS, { images: unpinned });
  const copies = asked.flatMap((one) => ('answer' in one ? one.answer.copies : []));
  const isLocal = (image: string): boolean => {
    const own = copies.filter((copy) => copy.image === image);
    return own.length > 0 && !own.some(isFromRegistry);
  };
  return [...built, ...unpinned.filter(isLocal)];
}
