/**
 * Translates a service into Docker's ServiceSpec, like `docker stack deploy`. The same file always gives the
 * same bytes: keys have a fixed order, maps are sorted, and absent keys stay absent. So a second deploy
 * changes nothing.
 */

import type {
  ContainerTemplate,
  Healthcheck,
  Placement,
  ResourceAmount,
  RestartPolicy,
  ServiceMode,
  ServiceSpec,
  TaskTemplate,
  UpdateConfig,
} from '../../../protocol/base/contract/spec.ts';
import { dependsOnText } from '../../../protocol/base/formats/depends-on.ts';
import { familiarImageName } from '../../../protocol/base/formats/image-name.ts';
import {
  ALLOW_OTHER_WRITERS_LABEL,
  ATTACHABLE_NETWORKS_LABEL,
  AUTO_UPDATE_LABEL,
  AUTOSCALE_LABEL,
  CREATE_OPTIONS_LABEL,
  DEFAULT_ROUTE_PORT_LABEL,
  DEPENDS_ON_LABEL,
  ENCRYPTED_NETWORKS_LABEL,
  EXTERNAL_VOLUMES_LABEL,
  INTERNAL_NETWORK_OPTION,
  JOINED_SERVICES_LABEL,
  LABEL_PREFIX,
  OVERLAPS_LABEL,
  PULL_POLICY_LABEL,
  READS_METRICS_LABEL,
  REBALANCE_LABEL,
  RUN_ONCE_LABEL,
  RUN_POLICY_LABEL,
  STACK_SITE_LABEL,
  UNHEALTHY_POLICY_LABEL,
  WATCH_REQUESTS_LABEL,
} from '../../../protocol/base/formats/labels.ts';
import { IMAGE_LABEL, STACK_LABEL, splitKeyPath } from '../../../protocol/base/formats/spec.ts';
import type {
  DependencyDraft,
  DeployDraft,
  HealthcheckDraft,
  ProjectDraft,
  ServiceDraft,
  ShareDraft,
  Variables,
} from '../draft.ts';
import { DEVICE_REQUESTS, type DeviceRequest } from '../keys/devices.ts';
import { nameOnHosts } from '../resolve/builds.ts';
import { exposedPort, listensLabel } from '../resolve/exposed-port.ts';
import { fileName } from '../resolve/files.ts';
import { compareText } from './by-text.ts';
import {
  convertMount,
  dataLabel,
  externalVolumes,
  readsLabel,
  selinuxLabel,
  sharedLabel,
  socketMounts,
  standbyCopiesLabel,
} from './mounts.ts';
import { convertPorts, ingressPortsLabel, PORT_ADDRESSES, portAddresses } from './ports.ts';

/** network of services that list none */
const DEFAULT = 'default';

const defined = <T extends object>(object: T): T => {
  for (const key of Object.keys(object))
    if (Reflect.get(object, key) === undefined) Reflect.deleteProperty(object, key);
  return object;
};

const sortedLabels = (
  labels: Map<string, string> | undefined,
  ...more: [string, string][]
): Record<string, string> =>
  Object.fromEntries([...new Map([...(labels ?? []), ...more])].sort(([a], [b]) => compareText(a, b)));

/** Variables as `NAME=value`. A name without a value removes the variable from the image's environment. */
const environment = (variables: Variables | undefined): string[] | undefined =>
  variables?.size
    ? [...variables].map(([name, value]) => (value === null ? name : `${name}=${value}`)).sort(compareText)
    : undefined;

const healthcheck = (draft: HealthcheckDraft | undefined): Healthcheck | undefined => {
  if (!draft) return undefined;
  if (draft.disable) return { Test: ['NONE'] };
  const { Test, Interval, Timeout, StartPeriod, StartInterval, Retries } = draft;
  return defined({ Test, Interval, Timeout, StartPeriod, StartInterval, Retries });
};

const someWords = (words: string[] | undefined): string[] | undefined => (words?.length ? words : undefined);

const container = (stack: string, image: string, draft: ServiceDraft): ContainerTemplate =>
  defined({
    Image: nameOnHosts(familiarImageName(image), draft.built),
    Labels: sortedLabels(draft.labels, [STACK_LABEL, stack], ...sharesAsLabels(stack, draft)),
    // An empty list removes the entrypoint of the image.
    Command: draft.entrypoint?.length === 0 ? [''] : draft.entrypoint,
    Args: someWords(draft.command),
    Env: environment(draft.environment),
    Healthcheck: healthcheck(draft.healthcheck),
  });

/** Keeps one mount for each target path: the last one wins. */
const mounts = (
  stack: string,
  { volumes = [], tmpfs = [], isOnSameHost = false }: ServiceDraft,
  declared: ProjectDraft['volumes'],
) =>
  [...new Map([...tmpfs, ...volumes].map((mount) => [mount.target, mount])).values()]
    .toSorted((a, b) => compareText(a.target, b.target))
    .map((mount) => convertMount(stack, mount, declared, isOnSameHost));

/** Translates the service's configs or secrets into Docker's form. The agent adds their versions. */
const fileUses = (
  stack: string,
  kind: 'Config' | 'Secret',
  draft: ServiceDraft,
  project: ProjectDraft,
): object[] =>
  (draft.files ?? [])
    .filter((use) => use.kind === kind.toLowerCase())
    .map((use) => ({
      File: {
        Name: use.target ?? use.source,
        UID: use.uid ?? '0',
        GID: use.gid ?? '0',
        Mode: use.mode ?? 0o444,
      },
      [`${kind}Name`]: fileName(stack, use, project),
    }))
    .toSorted((a, b) => compareText(a.File.Name, b.File.Name));

/** Copies field by field, because the order of keys in the file must not matter. */
const amount = (draft: ResourceAmount | undefined): ResourceAmount | undefined =>
  draft && defined({ NanoCPUs: draft.NanoCPUs, MemoryBytes: draft.MemoryBytes, Pids: draft.Pids });

const restartPolicy = (draft: RestartPolicy | undefined): RestartPolicy | undefined =>
  draft &&
  defined({
    Condition: draft.Condition,
    Delay: draft.Delay,
    MaxAttempts: draft.MaxAttempts,
    Window: draft.Window,
  });

const placementOf = ({ constraints, spreadOver, maxReplicas }: DeployDraft['placement'] = {}): Placement =>
  defined({
    Constraints: constraints?.length ? constraints : undefined,
    Preferences: spreadOver?.length
      ? spreadOver.map((SpreadDescriptor) => ({ Spread: { SpreadDescriptor } }))
      : undefined,
    MaxReplicas: maxReplicas || undefined,
  });

/** Copies field by field, like `amount`. Docker always writes these two defaults. */
const updates = (draft: UpdateConfig): UpdateConfig =>
  defined({
    Parallelism: draft.Parallelism ?? 1,
    Delay: draft.Delay,
    FailureAction: draft.FailureAction,
    Monitor: draft.Monitor,
    MaxFailureRatio: draft.MaxFailureRatio ?? 0,
    Order: draft.Order,
  });

const task = (stack: string, image: string, draft: ServiceDraft, project: ProjectDraft): TaskTemplate => {
  const { resources, placement, restart }: DeployDraft = draft.deploy ?? {};
  const template = defined({
    ContainerSpec: container(stack, image, draft),
    Resources: defined({ Limits: amount(resources?.limits), Reservations: amount(resources?.reservations) }),
    RestartPolicy: restartPolicy(restart ?? draft.restart),
    Placement: placementOf(placement),
  });
  const options = new Map(draft.options);
  const reserved = resources?.reservations?.['devices'] as DeviceRequest[] | undefined;
  if (reserved?.length) {
    const held = options.get(DEVICE_REQUESTS) as DeviceRequest[] | undefined;
    options.set(DEVICE_REQUESTS, [...(held ?? []), ...reserved]);
  }
  for (const [place, value] of [...options].sort(([a], [b]) => compareText(a, b)))
    put(template, splitKeyPath(place), value);
  const addresses = portAddresses(draft.ports ?? []);
  if (addresses !== undefined) put(template, splitKeyPath(PORT_ADDRESSES), addresses);
  const labels = template.ContainerSpec.Labels;
  if (labels?.[CREATE_OPTIONS_LABEL] !== undefined)
    labels[CREATE_OPTIONS_LABEL] = JSON.stringify(labels[CREATE_OPTIONS_LABEL]);
  const lists = {
    Mounts: [...mounts(stack, draft, project.volumes), ...socketMounts(draft)],
    Configs: fileUses(stack, 'Config', draft, project),
    Secrets: fileUses(stack, 'Secret', draft, project),
  };
  for (const [key, list] of Object.entries(lists)) if (list.length > 0) template.ContainerSpec[key] = list;
  return template;
};

/** Sets a value at a path in `parent`, unless `deploy` has set that path already. */
const put = (parent: object, [name = '', ...rest]: string[], value: unknown): void => {
  const held: unknown = Reflect.get(parent, name);
  if (rest.length === 0) Reflect.set(parent, name, held ?? value);
  else {
    const inner = Object(held ?? {});
    Reflect.set(parent, name, inner);
    put(inner, rest, value);
  }
};

/**
 * Networks are beside the task template, not in it, because another network is no reason to replace
 * containers.
 */
const attachments = (
  stack: string,
  wanted: NonNullable<ServiceDraft['networks']>,
  declared: ProjectDraft['networks'],
): { Target: string; Aliases?: string[]; DriverOpts?: object }[] =>
  [...wanted]
    .map(([key, { aliases }]) => {
      const { external = false, name, internal } = declared?.get(key) ?? {};
      return {
        Target: name ?? (external ? key : `${stack}_${key}`),
        ...(aliases.length > 0 && { Aliases: aliases.toSorted(compareText) }),
        ...(internal && { DriverOpts: { [INTERNAL_NETWORK_OPTION]: 'true' } }),
      };
    })
    .toSorted((a, b) => compareText(a.Target, b.Target));

/**
 * The networks of a service. A service that lists none gets `default`, but only if the file describes that
 * network.
 */
const networksOf = (
  { at, networks }: ServiceDraft,
  declared: ProjectDraft['networks'],
): ServiceDraft['networks'] =>
  networks?.size || !declared?.has(DEFAULT) ? networks : new Map([[DEFAULT, { at, aliases: [] }]]);

const startOrder = (stack: string, dependsOn: Map<string, DependencyDraft>): string =>
  dependsOnText(
    [...dependsOn]
      .sort(([a], [b]) => compareText(a, b))
      .map(([name, { condition = 'service_started', required = true, restart = false }]) => ({
        service: `${stack}_${name}`,
        condition,
        required,
        restart,
      })),
  );

const modeOf = (mode: DeployDraft['mode'], tasks: number): ServiceMode => {
  switch (mode) {
    case 'global':
      return { Global: {} };
    case 'global-job':
      return { GlobalJob: {} };
    case 'replicated-job':
      return { ReplicatedJob: { MaxConcurrent: tasks, TotalCompletions: tasks } };
    default:
      return { Replicated: { Replicas: tasks } };
  }
};

/** The caller has checked that the draft has an image. */
export const convertService = (
  stack: string,
  name: string,
  image: string,
  draft: ServiceDraft,
  project: ProjectDraft,
): ServiceSpec => {
  const { networks, volumes } = project;
  const deploy: DeployDraft = draft.deploy ?? {};
  const { mode, replicas = draft.scale, labels, update, rollback } = deploy;
  // A client that resolves the name only once must reach the added replicas too (rule U24).
  const endpointMode = deploy.endpointMode ?? (draft.autoscale ? 'vip' : undefined);
  const wanted = networksOf(draft, networks);
  const external = externalVolumes(stack, draft, volumes);
  const port = exposedPort(draft);
  const networksWith = (setting: 'attachable' | 'encrypted', label: string): [string, string][] => {
    const meant = new Map([...(wanted ?? [])].filter(([key]) => networks?.get(key)?.[setting]));
    const names = attachments(stack, meant, networks).map(({ Target }) => Target);
    return names.length > 0 ? [[label, names.join(',')]] : [];
  };
  const settings: [string, string][] = [
    ...(draft.pullPolicy && draft.pullPolicy !== 'build'
      ? [[PULL_POLICY_LABEL, draft.pullPolicy] as [string, string]]
      : []),
    ...(draft.dependsOn?.size
      ? [[DEPENDS_ON_LABEL, startOrder(stack, draft.dependsOn)] as [string, string]]
      : []),
    ...(draft.allowsOtherWriters ? [[ALLOW_OTHER_WRITERS_LABEL, 'true'] as [string, string]] : []),
    ...(draft.readsMetrics ? [[READS_METRICS_LABEL, 'true'] as [string, string]] : []),
    ...(draft.watchesRequests === false ? [[WATCH_REQUESTS_LABEL, 'false'] as [string, string]] : []),
    ...(update && update.Parallelism === undefined ? [[OVERLAPS_LABEL, 'true'] as [string, string]] : []),
    ...(draft.rebalance === undefined
      ? []
      : [[REBALANCE_LABEL, String(draft.rebalance)] as [string, string]]),
    ...(draft.once === undefined ? [] : [[RUN_ONCE_LABEL, String(draft.once)] as [string, string]]),
    ...(draft.runs ? [[RUN_POLICY_LABEL, draft.runs] as [string, string]] : []),
    ...(draft.unhealthy ? [[UNHEALTHY_POLICY_LABEL, draft.unhealthy] as [string, string]] : []),
    ...(project.site ? [[STACK_SITE_LABEL, project.site] as [string, string]] : []),
    ...(draft.autoUpdate ? [[AUTO_UPDATE_LABEL, draft.autoUpdate] as [string, string]] : []),
    ...(draft.autoscale ? [[AUTOSCALE_LABEL, draft.autoscale] as [string, string]] : []),
    ...(port === undefined ? [] : [[DEFAULT_ROUTE_PORT_LABEL, String(port)] as [string, string]]),
    ...listensLabel(draft),
    ...ingressPortsLabel(draft, project),
    ...selinuxLabel(draft),
    ...readsLabel(draft),
    ...dataLabel(draft),
    ...sharedLabel(draft, volumes),
    ...standbyCopiesLabel(stack, draft, volumes),
    ...networksWith('attachable', ATTACHABLE_NETWORKS_LABEL),
    ...networksWith('encrypted', ENCRYPTED_NETWORKS_LABEL),
    ...(external.length > 0 ? [[EXTERNAL_VOLUMES_LABEL, external.join(',')] as [string, string]] : []),
  ];
  return {
    Name: `${stack}_${name}`,
    Labels: sortedLabels(labels, [STACK_LABEL, stack], [IMAGE_LABEL, image], ...settings),
    TaskTemplate: task(stack, image, draft, project),
    Mode: modeOf(mode, replicas?.count ?? 1),
    ...(update && { UpdateConfig: updates(update) }),
    ...(rollback && { RollbackConfig: updates(rollback) }),
    EndpointSpec: defined({
      Mode: endpointMode,
      Ports: draft.ports?.length ? convertPorts(draft.ports) : undefined,
    }),
    // A service without networks is on the network of its stack, and its specification needs no entry.
    ...(wanted?.size && { Networks: attachments(stack, wanted, networks) }),
  };
};

/**
 * Turns shared namespaces and `volumes_from` into labels, since Docker's specification has no keys for them.
 * `protocol/model/services/options/` applies them.
 */
const sharesAsLabels = (
  stack: string,
  { networkMode, pid, ipc, volumesFrom = [] }: ServiceDraft,
): [name: string, value: string][] => {
  const shares: [part: string, share: ShareDraft | undefined][] = [
    ['network', networkMode],
    ['pid', pid],
    ['ipc', ipc],
    ...volumesFrom.map((share): [string, ShareDraft] => ['volumes', share]),
  ];
  const modes = shares.flatMap(([part, share]): [string, string][] =>
    share?.mode === undefined ? [] : [[`${LABEL_PREFIX}${part}`, share.mode]],
  );
  const joins = shares.flatMap(([part, share]) =>
    share?.service === undefined ? [] : `${part}=${stack}_${share.service}${share.isReadOnly ? ':ro' : ''}`,
  );
  return joins.length > 0 ? [...modes, [JOINED_SERVICES_LABEL, [...new Set(joins)].sort().join(' ')]] : modes;
};
