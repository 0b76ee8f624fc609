/**
 * The settings of a compose file that `docker stack deploy` cannot send. They stay if `shoal deploy` has
 * stored them (rule A2).
 */

import type { PortConfig, ServiceSpec } from '../../base/contract/spec.ts';
import * as label from '../../base/formats/labels.ts';
import { STACK_LABEL } from '../../base/formats/spec.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { list, text } from '../../base/wire/shape.ts';
import { attachmentsOf, attachmentsOrDefault, withAttachments } from './attachments.ts';
import { autoAssignedPortsOf, withPorts } from './chosen-ports.ts';
import { readDeployFact, UNSENT_SETTINGS_GROUP } from './deploy-facts.ts';
import { isImageOfTag, specImage } from './image.ts';
import { containerJoins } from './options/joins.ts';
import { isDockerSocket, rawMountsOf } from './options/mesh-socket.ts';
import { isAnonymousMount, type SpecMount } from './options/mounts.ts';
import { readPortAddresses } from './options/port-addresses.ts';
import { hasJobMode, isGlobal, portsOf, replicasOf } from './parts.ts';
import type { Service } from './read.ts';
import { isEmptyOrDefault } from './unapplied.ts';
import { withSpecLabels, writeGroup } from './write.ts';

/** Adds a setting of `held` to what the client has sent, unless the client says something else about it. */
type Keep = (given: ServiceSpec, held: ServiceSpec) => ServiceSpec;

type Container = ServiceSpec['TaskTemplate']['ContainerSpec'];
const containerOf = (spec: ServiceSpec): Container => spec.TaskTemplate.ContainerSpec;

function withContainer(spec: ServiceSpec, more: Partial<Container>): ServiceSpec {
  const ContainerSpec = { ...containerOf(spec), ...more };
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } };
}

const withContainerLabel = (spec: ServiceSpec, key: string, value: string): ServiceSpec =>
  withContainer(spec, { Labels: { ...containerOf(spec).Labels, [key]: value } });

const withMount = (spec: ServiceSpec, mount: SpecMount): ServiceSpec =>
  rawMountsOf(spec).some(({ Target }) => Target === mount.Target)
    ? spec
    : withContainer(spec, {
        Mounts: [...rawMountsOf(spec), mount].sort((a, b) => (a.Target < b.Target ? -1 : 1)),
      });

const SERVICE_LABELS = [
  label.ALLOW_OTHER_WRITERS_LABEL,
  label.ATTACHABLE_NETWORKS_LABEL,
  label.AUTO_UPDATE_LABEL,
  label.DATA_FOLDERS_LABEL,
  label.DEPENDS_ON_LABEL,
  label.OVERLAPS_LABEL,
  label.PULL_POLICY_LABEL,
  label.READS_FOLDERS_LABEL,
  label.READS_METRICS_LABEL,
  label.REBALANCE_LABEL,
  label.RUN_ONCE_LABEL,
  label.RUN_POLICY_LABEL,
  label.SHARED_FOLDERS_LABEL,
  label.STACK_SITE_LABEL,
  label.UNHEALTHY_POLICY_LABEL,
  label.WATCH_REQUESTS_LABEL,
];

/** Docker's client puts a service on the network of its stack if the file names none. */
const namesNoNetwork = (spec: ServiceSpec): boolean =>
  attachmentsOf(spec).every(({ network }) => network === `${spec.Labels?.[STACK_LABEL]}_default`);

/** For a label that may give the containers a network of their own choice. */
const keepNetworkMode =
  (key: string): Keep =>
  (given, held) => {
    const kept = withContainerLabel(given, key, containerOf(held).Labels?.[key] ?? '');
    if (key === label.JOINED_SERVICES_LABEL && containerJoins(held).every(({ part }) => part !== 'network'))
      return kept;
    const { Networks: _default, ...alone } = kept;
    return namesNoNetwork(given) ? alone : given;
  };

/** A schedule makes a job of a service, without a health check. */
const keepSchedule: Keep = (given, held) => {
  const schedule = containerOf(held).Labels?.[label.SCHEDULE_LABEL] ?? '';
  const spec = withContainer(withContainerLabel(given, label.SCHEDULE_LABEL, schedule), {
    Healthcheck: { Test: ['NONE'] },
  });
  const count = replicasOf(given);
  const replicated = { ReplicatedJob: { MaxConcurrent: count, TotalCompletions: count } };
  const policy = spec.TaskTemplate.RestartPolicy;
  const RestartPolicy = policy && { ...policy, Condition: policy.Condition || 'on-failure' };
  return {
    ...spec,
    ...(!hasJobMode(given) && { Mode: isGlobal(given) ? { GlobalJob: {} } : replicated }),
    TaskTemplate: { ...spec.TaskTemplate, ...(RestartPolicy && { RestartPolicy }) },
  };
};

const targetOf = ({ TargetPort, Protocol = 'tcp' }: PortConfig): string => `${TargetPort}/${Protocol}`;
const numberOf = ({ PublishedPort }: PortConfig): string => String(PublishedPort || '');

/** A port that gets another number stays at the addresses of its target, or it would open to everybody. */
const keepPortAddresses: Keep = (given, held) => {
  const stored = readPortAddresses(containerOf(held).Labels?.[label.PORT_ADDRESSES_LABEL] ?? '');
  function entriesOf(port: PortConfig): string[] {
    const [target, number] = [targetOf(port), numberOf(port)];
    const isOld = portsOf(held).some((one) => targetOf(one) === target && numberOf(one) === number);
    return stored
      .filter((one) => one.target === target && (!isOld || one.port === number))
      .map(({ address }) => `${address.includes(':') ? `[${address}]` : address}:${number}:${target}`);
  }
  const entries = [...new Set(portsOf(given).flatMap(entriesOf))].sort();
  if (entries.length === 0) return given;
  const Ports = portsOf(given).map(
    (port): PortConfig => (entriesOf(port).length > 0 ? { ...port, PublishMode: 'host' } : port),
  );
  const bound = withPorts(given, Ports, autoAssignedPortsOf(given));
  return withContainerLabel(bound, label.PORT_ADDRESSES_LABEL, entries.join());
};

const keepLabel =
  (key: string): Keep =>
  (given, held) =>
    withContainerLabel(given, key, containerOf(held).Labels?.[key] ?? '');

const keepReadOnlySocket: Keep = (given, held) => {
  const spec = keepLabel(label.READ_ONLY_SOCKET_LABEL)(given, held);
  const socket = rawMountsOf(held).find(isDockerSocket);
  return socket && !rawMountsOf(given).some(isDockerSocket) ? withMount(spec, socket) : spec;
};

const keepBuiltImage: Keep = (given, held) =>
  isImageOfTag(specImage(given), specImage(held))
    ? keepLabel(label.BUILT_IMAGE_ID_LABEL)(given, held)
    : given;

const CONTAINER_LABELS: Record<string, Keep> = {
  ...Object.fromEntries(
    [
      label.CREATE_OPTIONS_LABEL,
      label.ENGINE_SOCKET_LABEL,
      label.HTTP_CHECK_LABEL,
      label.IPC_LABEL,
      label.JOB_TIMEOUT_LABEL,
      label.PID_MODE_LABEL,
      label.PRIVILEGED_LABEL,
      label.SHM_SIZE_LABEL,
      label.TIMEZONE_LABEL,
    ].map((key) => [key, keepLabel(key)]),
  ),
  [label.BUILT_IMAGE_ID_LABEL]: keepBuiltImage,
  [label.JOINED_SERVICES_LABEL]: keepNetworkMode(label.JOINED_SERVICES_LABEL),
  [label.NETWORK_MODE_LABEL]: keepNetworkMode(label.NETWORK_MODE_LABEL),
  [label.PORT_ADDRESSES_LABEL]: keepPortAddresses,
  [label.READ_ONLY_SOCKET_LABEL]: keepReadOnlySocket,
  [label.SCHEDULE_LABEL]: keepSchedule,
};

type Setting = [name: string, keep: Keep];

function labelSettings(spec: ServiceSpec): Setting[] {
  const ofService = SERVICE_LABELS.filter((key) => spec.Labels?.[key] !== undefined).map(
    (key): Setting => [
      key,
      (given) => withSpecLabels(given, { [key]: given.Labels?.[key] ?? spec.Labels?.[key] }),
    ],
  );
  const ofContainer = Object.entries(CONTAINER_LABELS)
    .filter(([key]) => containerOf(spec).Labels?.[key] !== undefined)
    .map(
      ([key, keep]): Setting => [
        key,
        (given, held) => (containerOf(given).Labels?.[key] === undefined ? keep(given, held) : given),
      ],
    );
  return [...ofService, ...ofContainer];
}

function withVolumeLabel(spec: ServiceSpec, source: string, key: string): ServiceSpec {
  if (!rawMountsOf(spec).some((mount) => mount.Type === 'volume' && mount.Source === source)) return spec;
  const Mounts = rawMountsOf(spec).map((mount) => {
    if (mount.Type !== 'volume' || mount.Source !== source) return mount;
    const Labels = { [key]: 'true', ...mount.VolumeOptions?.Labels };
    return { ...mount, VolumeOptions: { ...mount.VolumeOptions, Labels } };
  });
  return withContainer(spec, { Mounts });
}

/** Keeps what `data` says about an anonymous volume, unless the client mounts something else there. */
function withAnonymousMount(spec: ServiceSpec, kept: SpecMount): ServiceSpec {
  const Mounts = rawMountsOf(withMount(spec, kept)).map((mount) =>
    mount.Target === kept.Target && isAnonymousMount(mount) && !hasDataLabel(mount) ? kept : mount,
  );
  return withContainer(spec, { Mounts });
}

const hasDataLabel = (mount: SpecMount): boolean =>
  mount.Type === 'volume' && mount.VolumeOptions?.Labels?.[label.VOLUME_DATA_LABEL] !== undefined;

function mountSettings(mount: SpecMount): Setting[] {
  if (mount.Type === 'tmpfs') return [[`tmpfs ${mount.Target}`, (given) => withMount(given, mount)]];
  if (mount.Type !== 'volume') return [];
  if (!mount.Source && hasDataLabel(mount))
    return [[`${label.VOLUME_DATA_LABEL} ${mount.Target}`, (given) => withAnonymousMount(given, mount)]];
  return [label.SAME_HOST_LABEL, label.SHARED_VOLUME_LABEL]
    .filter((key) => mount.VolumeOptions?.Labels?.[key] === 'true')
    .map((key) => [`${key} ${mount.Source}`, (given) => withVolumeLabel(given, mount.Source, key)]);
}

/** `container_name` and `links` become aliases. */
const aliasSettings = (spec: ServiceSpec): Setting[] =>
  attachmentsOf(spec).flatMap(({ network, aliases }) =>
    aliases
      .filter((alias) => `${spec.Labels?.[STACK_LABEL]}_${alias}` !== spec.Name)
      .map((alias): Setting => {
        function keep(given: ServiceSpec): ServiceSpec {
          const all = attachmentsOrDefault(given);
          const same = all.find((one) => one.network === network);
          if (!same || same.aliases.includes(alias)) return given;
          return withAttachments(given, [...all, { ...same, aliases: [alias] }]);
        }
        return [`alias ${alias} ${network}`, keep];
      }),
  );

const hasPrivileges = (spec: ServiceSpec): boolean =>
  !isEmptyOrDefault(containerOf(spec)['Privileges'], 'TaskTemplate.ContainerSpec.Privileges');

const keepPrivileges: Keep = (given, held) =>
  hasPrivileges(given) ? given : withContainer(given, { Privileges: containerOf(held)['Privileges'] });

/** For `restart: "no"`, Docker's client sends no policy, which means `any`. */
const keepNoRestart: Keep = (given) => ({
  ...given,
  TaskTemplate: { RestartPolicy: { Condition: 'none' }, ...given.TaskTemplate },
});

/** `autoscale` gives a service a virtual IP (rule U24). */
const keepVirtualIp: Keep = (given) => ({
  ...given,
  EndpointSpec: { ...given.EndpointSpec, Mode: given.EndpointSpec?.Mode || 'vip' },
});

function settingsOf(spec: ServiceSpec): Map<string, Keep> {
  const settings = new Map([
    ...labelSettings(spec),
    ...rawMountsOf(spec).flatMap(mountSettings),
    ...aliasSettings(spec),
  ]);
  if (hasPrivileges(spec)) settings.set('security_opt', keepPrivileges);
  if (spec.TaskTemplate.RestartPolicy?.Condition === 'none') settings.set('restart', keepNoRestart);
  if (spec.Labels?.[label.AUTOSCALE_LABEL] && spec.EndpointSpec?.Mode === 'vip')
    settings.set('endpoint_mode', keepVirtualIp);
  return settings;
}

/** Only `docker stack deploy` writes `Privileges` without content, and later deploys keep that. */
const isCreatedByStackDeploy = (spec: ServiceSpec): boolean =>
  containerOf(spec)['Privileges'] !== undefined && !hasPrivileges(spec);

/** Names the settings that `shoal deploy` has stored. Without a record, the service's creator has set all. */
function namesOfShoal(state: State, id: string, spec: ServiceSpec): string[] {
  const stored = readDeployFact(state.table, id, UNSENT_SETTINGS_GROUP, list(text()));
  const names = [...settingsOf(spec).keys()];
  return names.filter((name) => stored?.includes(name) ?? !isCreatedByStackDeploy(spec));
}

/** Completes what `docker stack deploy` has sent for a service. */
export function withUnsentSettings(state: State, held: Service, given: ServiceSpec): ServiceSpec {
  const settings = settingsOf(held.spec);
  return namesOfShoal(state, held.id, held.spec).reduce(
    (spec, name) => settings.get(name)?.(spec, held.spec) ?? spec,
    given,
  );
}

/**
 * Call this after a deploy. A setting that a Docker client has added is that client's to remove, except for
 * `data`, which no stack file can repeat.
 */
export function storeUnsentSettings(
  state: State,
  id: string,
  { held, spec }: { held: Service | undefined; spec: ServiceSpec },
  isByDocker: boolean,
): void {
  const before = held ? namesOfShoal(state, id, held.spec) : [];
  const names = [...settingsOf(spec).keys()].filter(
    (name) => !isByDocker || before.includes(name) || name.startsWith(`${label.VOLUME_DATA_LABEL} `),
  );
  if (!sameValue(names, namesOfShoal(state, id, spec))) writeGroup(state, id, UNSENT_SETTINGS_GROUP, names);
}
