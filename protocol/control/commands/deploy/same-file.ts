/**
 * `docker stack deploy` and `shoal deploy` write one compose file in different forms. A service of a stack
 * keeps each stored part that means the same as the given one. Otherwise a switch between the commands would
 * replace containers (rule A2).
 */

import type { PortConfig, ServiceSpec } from '../../../base/contract/spec.ts';
import { familiarImageName } from '../../../base/formats/image-name.ts';
import { MESH_DOCKER_SOCKET_LABEL } from '../../../base/formats/labels.ts';
import { STACK_LABEL } from '../../../base/formats/spec.ts';
import { readIfValid } from '../../../base/wire/shape.ts';
import { fileMountPlans } from '../../../model/files/uses.ts';
import { attachmentsOf, networksOf } from '../../../model/services/attachments.ts';
import {
  autoAssignedPortsOf,
  FIRST_AUTO_ASSIGNED_PORT,
  withPorts,
} from '../../../model/services/chosen-ports.ts';
import { driverOf, mountsOption, type SpecMount } from '../../../model/services/options/mounts.ts';
import { portsOf } from '../../../model/services/parts.ts';
import { shortName } from '../../../model/services/read.ts';
import { isEmptyOrDefault } from '../../../model/services/unapplied.ts';
import { canonicalText } from '../../../views/swarm/go-json.ts';
import { swarmEndpointSpec, swarmUpdateConfig } from '../../../views/swarm/shown-spec.ts';

type Part = Record<string, unknown>;
/** Turns the value of a key into the form in which it is compared. */
type Forms = Record<string, (spec: ServiceSpec) => unknown>;

const containerOf = (spec: ServiceSpec) => spec.TaskTemplate.ContainerSpec;
const stackOf = (spec: ServiceSpec): string | null => spec.Labels?.[STACK_LABEL] ?? null;
const sorted = (items: unknown): string[] =>
  Array.isArray(items) ? items.map((item) => canonicalText(item)).sort() : [];

/** Docker labels volumes with their stack, and names the default driver. */
function mountForm(mount: SpecMount): object {
  if (mount.Type !== 'volume') return mount;
  const { [STACK_LABEL]: _stack, ...Labels } = mount.VolumeOptions?.Labels ?? {};
  return { ...mount, VolumeOptions: { ...mount.VolumeOptions, Labels, DriverConfig: driverOf(mount) } };
}

const filesForm = (spec: ServiceSpec, areSecrets: boolean): string[] =>
  sorted(fileMountPlans(spec).filter(({ isSecret }) => isSecret === areSecrets));

const OF_CONTAINER: Forms = {
  Image: (spec) => familiarImageName(containerOf(spec).Image),
  Labels: (spec) => ({ ...containerOf(spec).Labels, [MESH_DOCKER_SOCKET_LABEL]: '' }),
  Mounts: (spec) => {
    const given = containerOf(spec)['Mounts'];
    return readIfValid(mountsOption.check, given, '')?.map(mountForm) ?? given;
  },
  Configs: (spec) => filesForm(spec, false),
  Secrets: (spec) => filesForm(spec, true),
  Hosts: (spec) => sorted(containerOf(spec)['Hosts']),
  Isolation: (spec) =>
    !isEmptyOrDefault(containerOf(spec)['Isolation'], 'TaskTemplate.ContainerSpec.Isolation'),
};

const OF_TASK: Forms = {
  Runtime: ({ TaskTemplate }) => TaskTemplate['Runtime'] ?? 'container',
  RestartPolicy: ({ TaskTemplate }) => ({ Condition: 'any', ...TaskTemplate.RestartPolicy }),
};

/** Docker names the stack's own network, and gives each service its short name as an alias. */
function networksForm(spec: ServiceSpec): unknown {
  const stack = stackOf(spec);
  const own = shortName({ name: spec.Name, stack });
  return networksOf({ spec, stack }).map((name) => {
    const { aliases = [], isInternal } = attachmentsOf(spec).find(({ network }) => network === name) ?? {};
    return { name, isInternal, aliases: aliases.filter((alias) => alias !== own).sort() };
  });
}

const OF_SERVICE: Forms = {
  Networks: networksForm,
  EndpointSpec: (spec) => ({ ...swarmEndpointSpec(spec), Mode: spec.EndpointSpec?.Mode }),
  UpdateConfig: ({ UpdateConfig }) => UpdateConfig && swarmUpdateConfig(UpdateConfig),
  RollbackConfig: ({ RollbackConfig }) => RollbackConfig && swarmUpdateConfig(RollbackConfig),
};

const isOfOneStack = (held: ServiceSpec, given: ServiceSpec): boolean =>
  stackOf(held) !== null && stackOf(held) === stackOf(given);

export function withStoredEquivalents(held: ServiceSpec, given: ServiceSpec): ServiceSpec {
  if (!isOfOneStack(held, given)) return given;
  function merged<T extends Part>(partOf: (spec: ServiceSpec) => T, forms: Forms): T {
    const meaning = (spec: ServiceSpec, key: string): string =>
      canonicalText(Object.hasOwn(forms, key) ? forms[key]?.(spec) : partOf(spec)[key], key);
    const entries = Object.keys({ ...partOf(given), ...partOf(held) }).map((key) => [
      key,
      partOf(meaning(held, key) === meaning(given, key) ? held : given)[key],
    ]);
    return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
  }
  const ContainerSpec = merged(containerOf, OF_CONTAINER);
  const task = merged(({ TaskTemplate }) => TaskTemplate, OF_TASK);
  return { ...merged((spec) => spec, OF_SERVICE), TaskTemplate: { ...task, ContainerSpec } };
}

/** Only Docker's client lists the platforms of an image. Call this once the image has its digest. */
export function withStoredPlatforms(held: ServiceSpec, given: ServiceSpec): ServiceSpec {
  if (!isOfOneStack(held, given) || containerOf(held).Image !== containerOf(given).Image) return given;
  const { Placement } = held.TaskTemplate;
  const [{ Platforms: before, ...old } = {}, { Platforms: now, ...rest } = {}] = [
    Placement,
    given.TaskTemplate.Placement,
  ];
  if ((before && now) || canonicalText(old) !== canonicalText(rest)) return given;
  const { Placement: _given, ...task } = given.TaskTemplate;
  return { ...given, TaskTemplate: { ...task, ...(Placement && { Placement }) } };
}

const engineChosenOf = (spec: ServiceSpec): PortConfig[] =>
  portsOf(spec).filter(({ PublishMode, PublishedPort }) => PublishMode === 'host' && !PublishedPort);

/**
 * Earlier versions did not record which numbers they had chosen for Docker's client, which always writes
 * `Privileges`.
 */
const meshChosenOf = (spec: ServiceSpec): PortConfig[] =>
  portsOf(spec).filter(
    (port) =>
      autoAssignedPortsOf(spec).includes(port) ||
      (containerOf(spec)['Privileges'] &&
        port.PublishMode !== 'host' &&
        (port.PublishedPort ?? 0) >= FIRST_AUTO_ASSIGNED_PORT),
  );

const nameOf = ({ TargetPort, Protocol = 'tcp' }: PortConfig): string => `${TargetPort}/${Protocol}`;

/**
 * A port without a number gets one on every host from Docker's client, and one on each task's host from
 * `shoal deploy`. Such a port stays as the first command has published it.
 */
export function withStoredPorts(
  held: ServiceSpec,
  given: ServiceSpec,
  isOfDocker: boolean,
): { spec: ServiceSpec; notes: string[] } {
  // `docker stack deploy` always writes `Privileges`, so a service with them may have asked for the host
  // mode.
  const isSwitch = isOfOneStack(held, given) && !(isOfDocker && containerOf(held)['Privileges']);
  const [wantedOf, keptOf] = isOfDocker
    ? [autoAssignedPortsOf, engineChosenOf]
    : [engineChosenOf, meshChosenOf];
  const isGiven = (port: PortConfig): boolean =>
    portsOf(given).some(
      (one) => nameOf(one) === nameOf(port) && (one.PublishedPort ?? 0) === (port.PublishedPort ?? 0),
    );
  const free = new Map(
    keptOf(held).flatMap((port) => (isSwitch && !isGiven(port) ? [[nameOf(port), port]] : [])),
  );
  const kept = new Map<PortConfig, PortConfig>();
  for (const port of wantedOf(given)) {
    const former = free.get(nameOf(port));
    if (former) kept.set(port, former);
    free.delete(nameOf(port));
  }
  if (kept.size === 0) return { spec: given, notes: [] };
  const Ports = portsOf(given).map((port) => kept.get(port) ?? port);
  const chosen = [...autoAssignedPortsOf(given), ...autoAssignedPortsOf(held)].filter((port) =>
    Ports.includes(port),
  );
  const notes = [...kept.values()].map(
    (port) =>
      `${given.Name}: port ${nameOf(port)} stays ${port.PublishedPort ? `at ${port.PublishedPort} on every host` : 'on the hosts of its tasks'}, as it was first published (\`docker stack deploy\` and \`shoal deploy\` differ here); specify a host port to change that`,
  );
  return { spec: withPorts(given, Ports, chosen), notes };
}
