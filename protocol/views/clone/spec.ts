/**
 * Derives the specification of a cloned service. Only the labels listed here are inherited, so labels that
 * shoal adds in future are left out by default (rule Q1).
 */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { dependsOnText } from '../../base/formats/depends-on.ts';
import { cleanPath } from '../../base/formats/folder.ts';
import {
  BUILT_IMAGE_ID_LABEL,
  CLONE_OF_LABEL,
  CREATE_OPTIONS_LABEL,
  DEPENDS_ON_LABEL,
  INTERNAL_NETWORK_OPTION,
  IPC_LABEL,
  JOINED_SERVICES_LABEL,
  NETWORK_MODE_LABEL,
  PULL_POLICY_LABEL,
  RUN_POLICY_LABEL,
  SHM_SIZE_LABEL,
} from '../../base/formats/labels.ts';
import { IMAGE_LABEL, STACK_LABEL } from '../../base/formats/spec.ts';
import { attachmentsOf, networksOf } from '../../model/services/attachments.ts';
import { containerJoins } from '../../model/services/options/joins.ts';
import { rawMountsOf } from '../../model/services/options/mesh-socket.ts';
import type { SpecMount } from '../../model/services/options/mounts.ts';
import { isOnMeshNetwork } from '../../model/services/options/network-mode.ts';
import { type Service, shortName } from '../../model/services/read.ts';
import { httpCheckLabels } from '../../network/domains/check-port.ts';
import type { CloneStorage } from './stores.ts';

export interface CloneContext {
  stack: string;
  as: string;
  /** the services that are cloned */
  services: readonly Service[];
  stores: readonly CloneStorage[];
}

const OF_SERVICES = [IMAGE_LABEL, PULL_POLICY_LABEL, RUN_POLICY_LABEL];
const OF_CONTAINERS = [
  NETWORK_MODE_LABEL,
  IPC_LABEL,
  SHM_SIZE_LABEL,
  CREATE_OPTIONS_LABEL,
  BUILT_IMAGE_ID_LABEL,
];

const picked = (labels: Record<string, string> = {}, keys: readonly string[]): Record<string, string> =>
  Object.fromEntries(Object.entries(labels).filter(([key]) => keys.includes(key)));

export const nameInClone = (as: string, service: Service): string => `${as}_${shortName(service)}`;

function renamed({ as, services }: CloneContext, name: string): string | undefined {
  const service = services.find((one) => one.name === name);
  return service && nameInClone(as, service);
}

/**
 * A network of another stack keeps its whole name behind the prefix, so that it stays apart from the stack's
 * own.
 */
const networkIn = ({ stack, as }: CloneContext, name: string): string =>
  name.startsWith(`${stack}_`) ? `${as}${name.slice(stack.length)}` : `${as}_external_${name}`;

/** The original's names become aliases, since programs may have them in their settings. */
function networksIn(cloning: CloneContext, service: Service): unknown[] {
  const aliases = new Map(attachmentsOf(service.spec).map((one) => [one.network, one.aliases]));
  const former = [service.name, `${shortName(service)}.${cloning.stack}`];
  return networksOf(service).map((name) => ({
    Target: networkIn(cloning, name),
    Aliases: [...new Set([...(aliases.get(name) ?? []), ...former])],
    DriverOpts: { [INTERNAL_NETWORK_OPTION]: 'true' },
  }));
}

function mountIn({ stores }: CloneContext, mount: SpecMount): SpecMount {
  if (mount.Type === 'tmpfs') return mount;
  const { Type, Source, Target, ReadOnly } = mount;
  const source = Type === 'bind' ? cleanPath(Source) : Source;
  const store = stores.find((one) => one.source === source);
  if (!store)
    return Type === 'bind' ? { Type, Source, Target, ReadOnly: true } : { Type, Source: '', Target };
  // Docker fills an empty volume from the image, which it never does to a bind mount.
  const { NoCopy, Subpath } =
    mount.Type === 'volume' ? (mount.VolumeOptions ?? {}) : { NoCopy: true, Subpath: '' };
  const VolumeOptions = {
    ...(NoCopy && { NoCopy }),
    ...(Subpath && { Subpath }),
  };
  return { Type: 'volume', Source: store.as, Target, ...(ReadOnly && { ReadOnly }), VolumeOptions };
}

function mountsIn(cloning: CloneContext, service: Service): SpecMount[] {
  const named = cloning.stores.flatMap(({ path, as, users }): SpecMount[] =>
    path !== undefined && users.includes(service) ? [{ Type: 'volume', Source: as, Target: path }] : [],
  );
  const others = rawMountsOf(service.spec).filter(
    ({ Target }) => !named.some((one) => one.Target === cleanPath(Target)),
  );
  return [...others.map((mount) => mountIn(cloning, mount)), ...named];
}

export function cloneSpec(cloning: CloneContext, service: Service): ServiceSpec {
  const { Labels, Mode, UpdateConfig, RollbackConfig, EndpointSpec, TaskTemplate } = service.spec;
  // A log driver may send to a server, from the host's own address.
  const { Networks: _networks, LogDriver: _driver, ForceUpdate: _forced, ...task } = TaskTemplate;
  const { Mounts: _mounts, ...container } = task.ContainerSpec;
  const dependsOn = service.dependsOn.flatMap((one) => {
    const name = renamed(cloning, one.service);
    return name === undefined ? [] : { ...one, service: name };
  });
  const joins = containerJoins(service.spec).map(
    (one) => `${one.part}=${renamed(cloning, one.service)}${one.isReadOnly ? ':ro' : ''}`,
  );
  const Mounts = mountsIn(cloning, service);
  return {
    Name: nameInClone(cloning.as, service),
    Labels: {
      ...picked(Labels, OF_SERVICES),
      [STACK_LABEL]: cloning.as,
      ...(dependsOn.length > 0 && { [DEPENDS_ON_LABEL]: dependsOnText(dependsOn) }),
    },
    ...(Mode && { Mode }),
    ...(UpdateConfig && { UpdateConfig }),
    ...(RollbackConfig && { RollbackConfig }),
    ...(EndpointSpec?.Mode && { EndpointSpec: { Mode: EndpointSpec.Mode } }),
    ...(isOnMeshNetwork(service.spec) && { Networks: networksIn(cloning, service) }),
    TaskTemplate: {
      ...task,
      ContainerSpec: {
        ...container,
        Labels: {
          ...picked(container.Labels, OF_CONTAINERS),
          ...httpCheckLabels(service.spec),
          ...(joins.length > 0 && { [JOINED_SERVICES_LABEL]: joins.join(' ') }),
          [CLONE_OF_LABEL]: cloning.stack,
        },
        ...(Mounts.length > 0 && { Mounts }),
      },
    },
  };
}
