/**
 * Describes the differences of two specifications in brief. Values of variables, commands and labels may be
 * secret, so they are left out.
 */

import type { ChangeKind, DeployChangeItem } from '../../base/contract/results.ts';
import type { PortConfig, ServiceSpec, TaskTemplate } from '../../base/contract/spec.ts';
import { shortImageName } from '../../base/formats/image-name.ts';
import {
  ALLOW_OTHER_WRITERS_LABEL,
  ATTACHABLE_NETWORKS_LABEL,
  AUTO_UPDATE_LABEL,
  AUTOSCALE_LABEL,
  BACKUP_LABEL,
  BUILD_CHECKSUM_LABEL,
  BUILT_IMAGE_ID_LABEL,
  CHOSEN_PORTS_LABEL,
  CLONE_OF_LABEL,
  CREATE_OPTIONS_LABEL,
  DATA_FOLDERS_LABEL,
  DEFAULT_ROUTE_PORT_LABEL,
  DEPENDS_ON_LABEL,
  DOMAINS_LABEL,
  DONE_ON_EXIT_LABEL,
  DRILL_SETTINGS_LABEL,
  ENCLOSED_LABEL,
  ENCRYPTED_NETWORKS_LABEL,
  EXTERNAL_VOLUMES_LABEL,
  FENCED_LABEL,
  INGRESS_PORTS_LABEL,
  LABEL_PREFIX,
  LISTEN_PORTS_LABEL,
  MAX_SYNC_PAUSE_LABEL,
  MESH_DOCKER_SOCKET_LABEL,
  PULL_POLICY_LABEL,
  READ_ONLY_SOCKET_LABEL,
  READS_FOLDERS_LABEL,
  READS_METRICS_LABEL,
  REBALANCE_LABEL,
  RUN_ONCE_LABEL,
  RUN_POLICY_LABEL,
  SELINUX_LABEL,
  SHARED_FOLDERS_LABEL,
  SHARED_MOUNT_POINTS_LABEL,
  STACK_SITE_LABEL,
  STANDBY_LABEL,
  STOPPED_LABEL,
  UNHEALTHY_POLICY_LABEL,
} from '../../base/formats/labels.ts';
import { compareByKey } from '../../base/formats/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { type ChangedKey, changedKeys, compareSpecs, type SpecComparison } from './compare.ts';
import { parseCreateLabel } from './options/created.ts';
import { hasJobMode, isGlobal, portsOf, replicasOf } from './parts.ts';
import { portKey } from './published.ts';

/** The parts of a specification that containers are made of. A change of them replaces the containers. */
export interface ContainerSetup {
  task: TaskTemplate;
  hostPorts: PortConfig[];
  /**
   * the ports that are open on every host; they are no part of containers, but a rollback returns to them if
   * there are none now
   */
  shared?: PortConfig[] | undefined;
}

const change = (kind: ChangeKind, text: string): DeployChangeItem => ({ kind, text });
const setting = ({ key }: ChangedKey): DeployChangeItem => change('setting', specKeyInWords(key));
const textsOf = (list: readonly DeployChangeItem[]): string[] => list.map(({ text }) => text);

/** The keys of a result that say what has changed. */
export const changeListFields = (
  list: DeployChangeItem[],
): { changes: string[]; changeList?: DeployChangeItem[] } =>
  list.length > 0 ? { changes: textsOf(list), changeList: list } : { changes: [] };

/** `image web:1 -> web:2`, `environment LOG_LEVEL`, `replicas 2 -> 3`; one entry for each difference. */
export function listChanges(before: ServiceSpec, after: ServiceSpec): DeployChangeItem[] {
  const found = compareSpecs(before, after);
  const { Name, Mode, EndpointSpec, Networks, ...others } = keyed(found.service);
  const {
    Ports,
    Mode: endpointMode,
    ...endpoint
  } = keyed(changedKeys(Object(EndpointSpec?.before), Object(EndpointSpec?.after)));
  const rest = Object.values({ ...others, ...endpoint });
  if (endpointMode) rest.push({ ...endpointMode, key: 'EndpointMode' });
  return [
    ...changesOfTask(found),
    ...(Mode ? modeChanges(before, after) : []),
    ...(Ports ? [portChange(portsOf(before), portsOf(after))] : []),
    ...(Networks ? [setting(Networks)] : []),
    ...found.labels.map(labelChange),
    ...rest.sort(compareByKey).map(setting),
  ];
}

export const describeSpecChanges = (before: ServiceSpec, after: ServiceSpec): string[] =>
  textsOf(listChanges(before, after));

/** Like `describeSpecChanges`, for the parts that containers are made of. */
export const describeContainerChanges = (before: ContainerSetup, after: ContainerSetup): string[] =>
  describeSpecChanges(specOf(before), specOf(after));

const specOf = ({ task, shared = [], hostPorts }: ContainerSetup): ServiceSpec => ({
  Name: '',
  TaskTemplate: task,
  EndpointSpec: { Ports: [...shared, ...hostPorts] },
});

const keyed = (list: ChangedKey[]): Record<string, ChangedKey> =>
  Object.fromEntries(list.map((one) => [one.key, one]));

function changesOfTask(found: SpecComparison): DeployChangeItem[] {
  const { Image, Configs, Secrets, ...container } = keyed(found.container);
  const others = Object.values(container);
  const changes = [
    ...(Image ? [change('image', imageChange(String(Image.before), String(Image.after)))] : []),
    ...variableChanges(found.variables),
    ...(Configs ? [fileChange('Config', Configs)] : []),
    ...(Secrets ? [fileChange('Secret', Secrets)] : []),
    ...others.filter(({ key }) => key < 'Labels').map(setting),
    ...containerLabelChanges(found),
    ...others.filter(({ key }) => key > 'Labels').map(setting),
    ...found.task.map(setting),
  ];
  // Every other change replaces the containers as well, so the restart needs no mention.
  return changes.length === 0 && found.isForced ? [change('restart', 'restart')] : changes;
}

/** `config nginx.conf, tls.pem`, or `configs` if one has another place in the containers or none. */
export function fileChange(type: 'Config' | 'Secret', changed: ChangedKey): DeployChangeItem {
  const [old = [], now = []] = [changed.before, changed.after].map((uses) =>
    Array.isArray(uses) ? uses.map(Object) : [],
  );
  const placesOf = (uses: object[]): unknown => uses.map((use) => ({ ...use, [`${type}ID`]: '' }));
  if (!sameValue(placesOf(old), placesOf(now))) return setting(changed);
  const kind = type === 'Config' ? 'config' : 'secret';
  const names = now
    .filter((use, at) => use[`${type}ID`] !== old[at][`${type}ID`])
    .map((use) => use[`${type}Name`]);
  return { kind, text: `${kind} ${names.join(', ')}`, names };
}

/** Some labels are options of containers, which have names of their own. */
function containerLabelChanges({ containerLabels, hasNewImage }: SpecComparison): DeployChangeItem[] {
  const all = containerLabels.flatMap(({ key, before, after }) => {
    // This label also changes when a built image gives way to one that was not built.
    if (key === BUILT_IMAGE_ID_LABEL && hasNewImage) return [];
    if (key === CREATE_OPTIONS_LABEL) return changedKeys(partsIn(before), partsIn(after)).map(setting);
    if (key === MESH_DOCKER_SOCKET_LABEL && containerLabels.some((one) => one.key === READ_ONLY_SOCKET_LABEL))
      return [];
    const text = key.startsWith(LABEL_PREFIX)
      ? key.slice(LABEL_PREFIX.length).replaceAll('-', ' ')
      : 'labels';
    return change(key === DOMAINS_LABEL ? 'domains' : 'setting', text);
  });
  return all.filter((one, at) => all.findIndex((other) => sameValue(one, other)) === at);
}

/** The keys of both levels of the label: `Domainname`, `CpuShares`. */
function partsIn(text: string | undefined): Record<string, unknown> {
  const { HostConfig, ...others } = parseCreateLabel(text) ?? {};
  return { ...others, ...Object(HostConfig) };
}

const DIGEST = /@sha256:([0-9a-f]{12})[0-9a-f]*$/;

/** If a tag has moved, only the digests of the two images differ. */
function imageChange(before: string, after: string): string {
  const [old, now] = [before.replace(DIGEST, ''), after.replace(DIGEST, '')];
  if (old !== now) return `image ${shortImageName(old)} -> ${shortImageName(now)}`;
  const [from, to] = [before, after].map((image) => DIGEST.exec(image)?.[1] ?? 'no digest');
  return `image ${now} (${from} -> ${to})`;
}

function variableChanges(variables: ChangedKey<string>[]): DeployChangeItem[] {
  const set = variables.flatMap(({ key, after }) => (after === undefined ? [] : key));
  const gone = variables.flatMap(({ key, after }) => (after === undefined ? key : []));
  return [
    ...(set.length > 0 ? [change('environment', `environment ${set.join(', ')}`)] : []),
    ...(gone.length > 0 ? [change('environment', `environment without ${gone.join(', ')}`)] : []),
  ];
}

function modeChanges(before: ServiceSpec, after: ServiceSpec): DeployChangeItem[] {
  const [old, now] = [before, after].map((spec) => (isGlobal(spec) ? 'one on every host' : replicasOf(spec)));
  const [wasJob, isNowJob] = [hasJobMode(before), hasJobMode(after)];
  return [
    ...(old === now ? [] : [change('replicas', `replicas ${old} -> ${now}`)]),
    ...(wasJob === isNowJob ? [] : [change('setting', isNowJob ? 'a job' : 'no longer a job')]),
  ];
}

/** Words for labels that contain a setting of the service. */
const LABELS: Record<string, string> = {
  [ATTACHABLE_NETWORKS_LABEL]: 'attachable networks',
  [CHOSEN_PORTS_LABEL]: 'automatically assigned ports',
  [ENCRYPTED_NETWORKS_LABEL]: 'encrypted networks',
  [ENCLOSED_LABEL]: 'internal networks',
  [INGRESS_PORTS_LABEL]: 'hosts that open its ports',
  [PULL_POLICY_LABEL]: 'pull policy',
  [DEPENDS_ON_LABEL]: 'start order',
  [DEFAULT_ROUTE_PORT_LABEL]: 'exposed port',
  [LISTEN_PORTS_LABEL]: 'exposed ports',
  [RUN_ONCE_LABEL]: 'repeated runs',
  [RUN_POLICY_LABEL]: 'repeated runs',
  [DONE_ON_EXIT_LABEL]: 'restart after exit code 0',
  [BUILD_CHECKSUM_LABEL]: 'build sources',
  [REBALANCE_LABEL]: 'rebalancing',
  [AUTOSCALE_LABEL]: 'autoscaling',
  [STACK_SITE_LABEL]: 'site',
  [UNHEALTHY_POLICY_LABEL]: 'handling of unhealthy tasks',
  [STANDBY_LABEL]: 'standby copies',
  [FENCED_LABEL]: 'failover',
  [MAX_SYNC_PAUSE_LABEL]: 'max_pause',
  [SHARED_FOLDERS_LABEL]: 'shared folders',
  [DATA_FOLDERS_LABEL]: 'system paths with data',
  [READS_FOLDERS_LABEL]: 'written folders that it reads',
  [SHARED_MOUNT_POINTS_LABEL]: 'mount points of shared folders',
  [AUTO_UPDATE_LABEL]: 'automatic updates',
  [BACKUP_LABEL]: 'backups',
  [DRILL_SETTINGS_LABEL]: 'drills',
  [CLONE_OF_LABEL]: 'isolation',
  [EXTERNAL_VOLUMES_LABEL]: 'external volumes',
  [ALLOW_OTHER_WRITERS_LABEL]: 'other writers',
  [SELINUX_LABEL]: 'SELinux labels (running containers get them with `shoal restart`)',
  [READS_METRICS_LABEL]: 'access to metrics',
};

export const stopOrStartChange = (isStop: boolean): DeployChangeItem =>
  isStop ? change('stopped', 'stopped') : change('started', 'started');

function labelChange({ key, after }: ChangedKey<string>): DeployChangeItem {
  if (key === STOPPED_LABEL) return stopOrStartChange(after !== undefined);
  return change(key === DOMAINS_LABEL ? 'domains' : 'setting', LABELS[key] ?? `label ${key}`);
}

function portChange(before: PortConfig[], after: PortConfig[]): DeployChangeItem {
  const [old, now] = [before, after].map(
    (ports) => ports.map((port) => `${port.PublishedPort || '*'}:${port.TargetPort}`).join(', ') || 'none',
  );
  const names = after.map(portKey).filter((key) => !before.map(portKey).includes(key));
  return { ...change('ports', old === now ? 'ports' : `ports ${old} -> ${now}`), names };
}

const WORDS: Record<string, string> = {
  Args: 'command',
  Command: 'entrypoint',
  Dir: 'working directory',
  Hosts: 'extra hosts',
  UpdateConfig: 'how it is updated',
  RollbackConfig: 'how it is rolled back',
};

/** `RestartPolicy` -> `restart policy` */
export const specKeyInWords = (key: string): string =>
  WORDS[key] ?? key.replace(/(?<=[a-z])(?=[A-Z])/g, ' ').toLowerCase();
