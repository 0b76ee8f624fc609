/** Compares a backup with what the mesh holds now and lists what a restore has to do. Pure. */
import { isDeepStrictEqual } from 'node:util';
import type { HostInBackup, StateBackup } from '../../../protocol/base/contract/api.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { digestOf, familiarImageName, withoutDigest } from '../../../protocol/base/formats/image-name.ts';
import { portsOf } from '../../../protocol/model/services/parts.ts';
import {
  type CurrentHost,
  findCurrentHost,
  followsServices,
  type RestoreChange,
  type RestorePolicy,
  restoreAction,
} from './change.ts';
import { planConfigOrSecretRestore, withoutFileIds } from './files.ts';
import { planObjectRestore } from './objects.ts';
import type { ParsedStateBackup } from './request.ts';
import {
  droppedVolumesNote,
  firstMountedVolume,
  planVolumeRecordRestore,
  savedVolumeRecords,
} from './volumes.ts';

/**
 * Volumes come first: a service that is created before the host of its data is known would begin with an
 * empty volume. Then come the files, settings and networks that services need.
 */
export const planRestoreChanges = (
  stored: ParsedStateBackup,
  held: Pick<StateBackup, 'services' | 'hosts' | 'volumes' | 'files' | 'networks' | 'objects'>,
  present: readonly CurrentHost[],
  policy: RestorePolicy,
): RestoreChange[] => {
  const services = stored.services.map((_, at) => serviceChange(stored, at, held, policy));
  const wanted = services
    .filter(({ action }) => action === 'create' || action === 'update')
    .map(({ at }) => stored.services[at]!.spec);
  const volumes = savedVolumeRecords(stored).map((saved, at) => {
    const isWanted = wanted.some((spec) => firstMountedVolume(spec, [saved.name]) !== undefined);
    return { ...planVolumeRecordRestore(saved, held, present, policy, isWanted), at };
  });
  const hosts = byName(stored.hosts).map((at) => hostChange(stored, at, held, present, policy));
  const files = (stored.files ?? []).map((_, at) => planConfigOrSecretRestore(stored, at, held, policy));
  const networks = (stored.networks ?? []).map((_, at) => planNetworkRestore(stored, at, held));
  const objects = (stored.objects ?? []).flatMap(
    (_, at) => planObjectRestore(stored, at, held, policy) ?? [],
  );
  const { early = [], late = [] } = Object.groupBy(objects, (one) =>
    followsServices(one) ? 'late' : 'early',
  );
  return [...volumes, ...files, ...early, ...networks, ...services, ...late, ...hosts];
};

const serviceChange = (
  { services }: ParsedStateBackup,
  at: number,
  held: Pick<StateBackup, 'services'>,
  policy: RestorePolicy,
): RestoreChange => {
  const { name, spec, stamp, unnamed } = services[at]!;
  const change = { type: 'service' as const, name, at, detail: null };
  if (name !== spec.Name) {
    const detail = `another service had the name ${spec.Name}: deploy this one again under a new name`;
    return { ...change, action: 'impossible', differs: [], detail };
  }
  const now = held.services.find((service) => service.name === name);
  if (!now) {
    const detail = unnamed
      ? `it starts with an empty ${unnamed.join(', ')}, because that was an anonymous volume`
      : null;
    return { ...change, action: 'create', differs: [], detail };
  }
  const differs = differingKeys(comparable(spec), comparable(asSaved(now.spec, spec)));
  const action = restoreAction(differs, stamp, now.stamp, policy);
  return {
    ...change,
    action,
    differs,
    detail: action === 'update' ? droppedVolumesNote(now.spec, spec) : null,
  };
};

/** A backup of an unfinished deploy may have an empty list of ports, which the mesh stores as none. */
const comparable = (spec: ServiceSpec) =>
  withoutFileIds({ ...spec, EndpointSpec: { ...spec.EndpointSpec, Ports: portsOf(spec) } });

/** Takes away the digest that a restore has added to a tag, since that is no change by an operator. */
const asSaved = (held: ServiceSpec, saved: ServiceSpec): ServiceSpec => {
  const { TaskTemplate } = held;
  const Image = saved.TaskTemplate?.ContainerSpec?.Image;
  const isTag = typeof Image === 'string' && digestOf(Image) === null;
  if (
    !isTag ||
    familiarImageName(withoutDigest(TaskTemplate.ContainerSpec.Image)) !== familiarImageName(Image)
  )
    return held;
  return {
    ...held,
    TaskTemplate: { ...TaskTemplate, ContainerSpec: { ...TaskTemplate.ContainerSpec, Image } },
  };
};

/** Positions in the list, sorted by name, since the order of ids is random. */
const byName = (hosts: readonly { name: string }[]): number[] =>
  [...hosts.keys()].sort((a, b) => (hosts[a]!.name < hosts[b]!.name ? -1 : 1));

const hostChange = (
  { hosts }: ParsedStateBackup,
  at: number,
  held: Pick<StateBackup, 'hosts'>,
  present: readonly CurrentHost[],
  policy: RestorePolicy,
): RestoreChange => {
  const { id, name, labels, stamp } = hosts[at]!;
  const availability = savedAvailability(hosts[at]);
  const change = { type: 'host' as const, name, at, detail: null };
  const host = findCurrentHost(present, { id, name });
  if (!host && policy.isSameMesh)
    return { ...change, action: 'newer', differs: [], detail: 'it has left the mesh' };
  if (!host) {
    const detail = `the mesh has no host with this name: add it to the mesh, or pass \`--host ${name}=NEW\` (\`--host ${name}=\` if it has no replacement)`;
    return { ...change, action: 'impossible', differs: [], detail };
  }
  const now = held.hosts.find((other) => other.id === host.id);
  const differs = [
    ...(availability !== null && availability !== (savedAvailability(now) ?? 'active')
      ? ['availability']
      : []),
    ...Object.keys(labels)
      .filter((key) => labels[key] !== (now?.labels[key] ?? null))
      .map((key) => `label ${key}`),
  ];
  const action = restoreAction(differs, stamp, now?.stamp ?? 0, policy);
  return { ...change, action, differs, host: host.id };
};

const differingKeys = (wanted: object, held: object): string[] => {
  const [a, b] = [new Map(Object.entries(wanted)), new Map(Object.entries(held))];
  return [...new Set([...a.keys(), ...b.keys()])].filter((key) => !isDeepStrictEqual(a.get(key), b.get(key)));
};

export const savedAvailability = (host: ParsedStateBackup['hosts'][number] | undefined) =>
  host?.isPaused ? 'pause' : (host?.availability ?? null);

/** Labels to set and to remove, as the API takes them. */
export const hostLabelChanges = ({ labels }: Pick<HostInBackup, 'labels'>) => ({
  set: Object.fromEntries(
    Object.entries(labels).filter((entry): entry is [string, string] => entry[1] !== null),
  ),
  remove: Object.keys(labels).filter((key) => labels[key] === null),
});

const planNetworkRestore = (
  { networks = [] }: ParsedStateBackup,
  at: number,
  held: Pick<StateBackup, 'networks'>,
): RestoreChange => {
  const network = networks[at]!;
  const change = { type: 'network' as const, name: network.name, at, differs: [], detail: null };
  const now = held.networks?.find(({ name }) => name === network.name);
  if (!now) return { ...change, action: 'create' };
  if (isDeepStrictEqual(now, network)) return { ...change, action: 'same' };
  const detail =
    'this network already exists with different settings: remove it with `docker network rm`, and restore again';
  return { ...change, action: 'impossible', detail };
};
