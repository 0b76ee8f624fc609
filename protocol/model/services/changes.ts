/** Describes how two specifications differ. Values of variables, commands and labels may be secret, so they are left out. */

import type { ContainerTemplate, PortConfig, ServiceSpec, TaskTemplate } from '../../base/contract/spec.ts';
import {
  ATTACHABLE_LABEL,
  BACKUP_LABEL,
  BUILT_ID_LABEL,
  CHOSEN_PORTS_LABEL,
  CLONE_LABEL,
  CREATE_LABEL,
  DEFAULT_PORT_LABEL,
  DEPENDS_ON_LABEL,
  DRILL_LABEL,
  ENCRYPTED_LABEL,
  EXTERNAL_LABEL,
  FENCED_LABEL,
  LABEL_PREFIX,
  LISTENS_LABEL,
  MAX_PAUSE_LABEL,
  MESH_SOCKET_LABEL,
  METRICS_LABEL,
  MOUNT_POINTS_LABEL,
  OTHER_WRITERS_LABEL,
  PULL_POLICY_LABEL,
  READS_FOLDERS_LABEL,
  REBALANCE_LABEL,
  SELINUX_LABEL,
  SHARED_FOLDERS_LABEL,
  SOCKET_LABEL,
  STACK_SITE_LABEL,
  STANDBY_LABEL,
  STOPPED_LABEL,
  UNHEALTHY_LABEL,
  UPDATE_LABEL,
} from '../../base/formats/labels.ts';
import { IMAGE_LABEL } from '../../base/formats/spec.ts';
import { sameValue } from '../../base/wire/same.ts';
import { createParts } from './options/created.ts';
import { isGlobal, isJob, portsOf, replicasOf } from './parts.ts';

/** The parts of a specification that containers are made of. A change of them replaces the containers. */
export interface Made {
  task: TaskTemplate;
  hostPorts: PortConfig[];
  /** ports on every host: no part of containers, but a rollback returns to them if there are none now */
  shared?: PortConfig[] | undefined;
}

/** `image web:1 -> web:2`, `environment LOG_LEVEL`, `replicas 2 -> 3`; one entry for each difference. */
export const changesOf = (before: ServiceSpec, after: ServiceSpec): string[] => [
  ...changesOfTask(before.TaskTemplate, after.TaskTemplate),
  ...modeChanges(before, after),
  ...portChanges(portsOf(before), portsOf(after)),
  ...(sameValue(before.Networks ?? [], after.Networks ?? []) ? [] : ['networks']),
  ...labelChanges(before, after),
  ...differing(rest(before), rest(after)).map(inWords),
];

/** Like `changesOf`, for the parts that containers are made of. */
export const changesOfMade = (before: Made, after: Made): string[] => [
  ...changesOfTask(before.task, after.task),
  ...portChanges(allPorts(before), allPorts(after)),
];

const allPorts = ({ shared = [], hostPorts }: Made): PortConfig[] => [...shared, ...hostPorts];

function changesOfTask(before: TaskTemplate, after: TaskTemplate): string[] {
  const { ContainerSpec: old, ForceUpdate: _old, ...oldTask } = before;
  const { ContainerSpec: now, ForceUpdate: _now, ...nowTask } = after;
  const { Image: oldImage, Env: oldEnv, Configs: oldConfigs, Secrets: oldSecrets, ...oldContainer } = old;
  const { Image: image, Env: env, Configs, Secrets, ...container } = now;
  const changes = [
    ...(oldImage === image ? [] : [imageChange(oldImage, image)]),
    ...variableChanges(oldEnv ?? [], env ?? []),
    ...fileChanges('Config', oldConfigs, Configs),
    ...fileChanges('Secret', oldSecrets, Secrets),
    ...differing(oldContainer, container).flatMap((key) =>
      key === 'Labels' ? changesOfLabels(old.Labels, now.Labels, oldImage !== image) : inWords(key),
    ),
    ...differing(oldTask, nowTask).map(inWords),
  ];
  // Every other change replaces the containers as well, so the restart needs no mention.
  const isForced = changes.length === 0 && (before.ForceUpdate ?? 0) !== (after.ForceUpdate ?? 0);
  return isForced ? ['restart'] : changes;
}

/** `config nginx.conf, tls.pem`, or `configs` if one has another place in the containers or none. */
function fileChanges(kind: 'Config' | 'Secret', before: unknown, after: unknown): string[] {
  const [old, now] = [before, after].map((uses) => (Array.isArray(uses) ? uses.map(Object) : []));
  if (!old || !now || sameValue(old, now)) return [];
  const noun = kind.toLowerCase();
  const placesOf = (uses: object[]): unknown => uses.map((use) => ({ ...use, [`${kind}ID`]: '' }));
  if (!sameValue(placesOf(old), placesOf(now))) return [`${noun}s`];
  const changed = now.filter((use, at) => use[`${kind}ID`] !== old[at][`${kind}ID`]);
  return [`${noun} ${changed.map((use) => use[`${kind}Name`]).join(', ')}`];
}

/** Some labels are options of containers, which have names of their own. */
function changesOfLabels(
  before: ContainerTemplate['Labels'],
  after: ContainerTemplate['Labels'],
  hasNewImage: boolean,
): string[] {
  const names = differing(before, after).flatMap((label) => {
    // This label also changes when a built image gives way to one that was not built.
    if (label === BUILT_ID_LABEL && hasNewImage) return [];
    if (label === CREATE_LABEL)
      return differing(partsIn(before?.[label]), partsIn(after?.[label])).map(inWords);
    if (label === MESH_SOCKET_LABEL && before?.[SOCKET_LABEL] !== after?.[SOCKET_LABEL]) return [];
    return label.startsWith(LABEL_PREFIX) ? label.slice(LABEL_PREFIX.length).replaceAll('-', ' ') : 'labels';
  });
  return [...new Set(names)];
}

/** The keys of both levels of the label: `Domainname`, `CpuShares`. */
function partsIn(text: string | undefined): object {
  const { HostConfig, ...others } = createParts(text) ?? {};
  return { ...others, ...Object(HostConfig) };
}

const DIGEST = /@sha256:([0-9a-f]{12})[0-9a-f]*$/;

/** If a tag has moved, only the digests of the two images differ. */
function imageChange(before: string, after: string): string {
  const [old, now] = [before.replace(DIGEST, ''), after.replace(DIGEST, '')];
  if (old !== now) return `image ${old} -> ${now}`;
  const [from, to] = [before, after].map((image) => DIGEST.exec(image)?.[1] ?? 'no digest');
  return `image ${now} (${from} -> ${to})`;
}

function variableChanges(before: string[], after: string[]): string[] {
  const [old, now] = [before, after].map(variables);
  const set = [...now!].filter(([name, value]) => old!.get(name) !== value).map(([name]) => name);
  const gone = [...old!.keys()].filter((name) => !now!.has(name));
  return [
    ...(set.length > 0 ? [`environment ${set.join(', ')}`] : []),
    ...(gone.length > 0 ? [`environment without ${gone.join(', ')}`] : []),
  ];
}

const variables = (env: string[]): Map<string, string> =>
  new Map(env.map((variable) => [variable.split('=', 1)[0] ?? '', variable]));

function modeChanges(before: ServiceSpec, after: ServiceSpec): string[] {
  const [old, now] = [before, after].map((spec) => (isGlobal(spec) ? 'one on every host' : replicasOf(spec)));
  const [wasJob, isNowJob] = [isJob(before), isJob(after)];
  return [
    ...(old === now ? [] : [`replicas ${old} -> ${now}`]),
    ...(wasJob === isNowJob ? [] : [isNowJob ? 'a job' : 'no longer a job']),
  ];
}

/** Words for labels that contain a setting of the service. */
const LABELS: Record<string, string> = {
  [ATTACHABLE_LABEL]: 'attachable networks',
  [CHOSEN_PORTS_LABEL]: 'automatically assigned ports',
  [ENCRYPTED_LABEL]: 'encrypted networks',
  [PULL_POLICY_LABEL]: 'pull policy',
  [DEPENDS_ON_LABEL]: 'start order',
  [DEFAULT_PORT_LABEL]: 'exposed port',
  [LISTENS_LABEL]: 'exposed ports',
  [REBALANCE_LABEL]: 'rebalancing',
  [STACK_SITE_LABEL]: 'site',
  [UNHEALTHY_LABEL]: 'handling of unhealthy tasks',
  [STANDBY_LABEL]: 'standby copies',
  [FENCED_LABEL]: 'failover',
  [MAX_PAUSE_LABEL]: 'max_pause',
  [SHARED_FOLDERS_LABEL]: 'shared folders',
  [READS_FOLDERS_LABEL]: 'written folders that it reads',
  [MOUNT_POINTS_LABEL]: 'mount points of shared folders',
  [UPDATE_LABEL]: 'automatic updates',
  [BACKUP_LABEL]: 'backups',
  [DRILL_LABEL]: 'drills',
  [CLONE_LABEL]: 'isolation',
  [EXTERNAL_LABEL]: 'external volumes',
  [OTHER_WRITERS_LABEL]: 'other writers',
  [SELINUX_LABEL]: 'SELinux labels (running containers get them with `shoal restart`)',
  [METRICS_LABEL]: 'access to metrics',
};

const stopWord = (label: unknown): string => (typeof label === 'string' ? 'stopped' : 'started');

/** Leaves out the label with the image name if the image has changed: that change is listed already. */
function labelChanges(before: ServiceSpec, after: ServiceSpec): string[] {
  const isSame = before.TaskTemplate.ContainerSpec.Image === after.TaskTemplate.ContainerSpec.Image;
  return differing(before.Labels, after.Labels)
    .filter((key) => isSame || key !== IMAGE_LABEL)
    .map((key) => (key === STOPPED_LABEL ? stopWord(after.Labels?.[key]) : (LABELS[key] ?? `label ${key}`)));
}

function portChanges(before: PortConfig[], after: PortConfig[]): string[] {
  if (sameValue(before, after)) return [];
  const [old, now] = [before, after].map(
    (ports) => ports.map((port) => `${port.PublishedPort || '*'}:${port.TargetPort}`).join(', ') || 'none',
  );
  return [old === now ? 'ports' : `ports ${old} -> ${now}`];
}

function rest({ Name, Labels, TaskTemplate, Mode, EndpointSpec, Networks, ...others }: ServiceSpec): object {
  const { Ports, Mode: EndpointMode, ...endpoint } = EndpointSpec ?? {};
  return { ...others, ...endpoint, EndpointMode };
}

/** Keys whose values differ. An empty value counts as absent. */
function differing(old: object | undefined, now: object | undefined): string[] {
  // Clients may have sent null, which a default value of a parameter lets pass.
  const [before, after] = [old ?? {}, now ?? {}];
  const read = (from: object, key: string): unknown => {
    const value: unknown = Reflect.get(from, key);
    return isEmpty(value) ? undefined : value;
  };
  const keys = new Set([...Object.keys(before), ...Object.keys(after)]);
  return [...keys].filter((key) => !sameValue(read(before, key), read(after, key))).sort();
}

const isEmpty = (value: unknown): boolean =>
  value === null || (typeof value === 'object' && Object.keys(value).length === 0);

const WORDS: Record<string, string> = {
  Args: 'command',
  Command: 'entrypoint',
  Dir: 'working directory',
  Hosts: 'extra hosts',
  UpdateConfig: 'how it is updated',
  RollbackConfig: 'how it is rolled back',
};

/** `RestartPolicy` -> `restart policy` */
export const inWords = (key: string): string =>
  WORDS[key] ?? key.replace(/(?<=[a-z])(?=[A-Z])/g, ' ').toLowerCase();
