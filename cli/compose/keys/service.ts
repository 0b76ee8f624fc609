/** The keys of a service. The table contains the whole Compose specification, in alphabetical order. */

import { imageNameFault } from '../../../protocol/base/formats/image-name.ts';
import { PRIVILEGED_LABEL, SHM_SIZE_LABEL } from '../../../protocol/base/formats/labels.ts';
import type { LinkDraft, ServiceDraft } from '../draft.ts';
import { refuseTemplate } from '../read/template.ts';
import type { Value } from '../read/tree.ts';
import {
  expected,
  readBytes,
  readChoice,
  readCount,
  readFlag,
  readInteger,
  readLabels,
  readList,
  readNanoCpus,
  readNanos,
  readOptional,
  readPairs,
  readParsed,
  readText,
  readWords,
  reject,
  type Scope,
} from '../read/values.ts';
import { SERVICE_BLKIO } from './blkio.ts';
import { SERVICE_BUILD } from './build.ts';
import { SERVICE_DEPENDS_ON } from './depends-on.ts';
import { DEPLOY_KEYS } from './deploy.ts';
import { DEVICE_RULES, SERVICE_DEVICES, SERVICE_GPUS } from './devices.ts';
import { SERVICE_DNS, SERVICE_DNS_OPT, SERVICE_DNS_SEARCH } from './dns.ts';
import { SERVICE_ENV_FILE, SERVICE_LABEL_FILE } from './env-file.ts';
import { readEnvironment } from './environment.ts';
import { readExtraHosts } from './extra-hosts.ts';
import { serviceFiles } from './files.ts';
import { HEALTHCHECK_KEYS } from './healthcheck.ts';
import {
  createOption,
  field,
  honoured,
  type Key,
  type Keys,
  needless,
  option,
  readKeys,
  refused,
} from './key.ts';
import { readServiceLabels } from './labels.ts';
import { SERVICE_TMPFS, SERVICE_VOLUMES } from './mounts.ts';
import { SERVICE_NETWORKS } from './networks.ts';
import { SERVICE_X_SHOAL } from './own.ts';
import {
  readCores,
  readMacAddress,
  readMicros,
  readOomScore,
  readPlatform,
  readStringMap,
  readSwap,
  readTrue,
} from './plain.ts';
import { readExpose, readPorts } from './ports.ts';
import { readRestart } from './restart.ts';
import { SERVICE_SECURITY } from './security.ts';
import { SERVICE_IPC, SERVICE_NETWORK_MODE, SERVICE_PID, SERVICE_VOLUMES_FROM } from './shares.ts';
import { readUlimits } from './ulimits.ts';

/** -1 and 0 mean no limit. */
const readPidsLimit = (value: Value, scope: Scope): number | undefined =>
  readParsed(value, scope, 'a whole number, or -1 for no limit', (text) =>
    text === '-1' ? 0 : /^\d{1,9}$/.test(text) ? Number(text) : undefined,
  );

/** Reads groups by name or number. */
const readGroups = (value: Value, scope: Scope): string[] | undefined =>
  readList(value, scope, 'groups', (item, inner) =>
    readParsed(item, inner, 'a group', (text) => (/^\w[\w.-]*$/.test(text) ? text : undefined)),
  );

const readSysctls = (value: Value, scope: Scope): object | undefined => {
  const pairs = readPairs(value, scope);
  const empty = [...(pairs ?? [])].find(([, text]) => text === null);
  if (empty) return reject(value, scope, `expected a value for ${empty[0]}`);
  return pairs && Object.fromEntries(pairs);
};

/** Adds Docker's prefix: `CAP_NET_ADMIN`. `ALL` has none. */
const readCapability = (value: Value, scope: Scope): string | undefined => {
  const text = readText(value, scope)?.toUpperCase();
  if (text === undefined) return undefined;
  if (!/^[A-Z][A-Z_]+$/.test(text)) return expected(value, scope, 'a capability such as NET_ADMIN');
  return text === 'ALL' || text.startsWith('CAP_') ? text : `CAP_${text}`;
};

/** Reads `cap_add` and `cap_drop` of a service. */
const readCapabilities = (value: Value, scope: Scope): string[] | undefined => {
  const names = readList(value, scope, 'capabilities', readCapability);
  return names && [...new Set(names)].sort();
};

const readImage = honoured<ServiceDraft>((value, draft, scope) => {
  const text = readText(value, scope);
  const fault = text === undefined ? null : imageNameFault(text);
  if (fault) reject(value, scope, fault);
  // A wrong image was reported already, so it must not count as missing too.
  draft.image = text ?? '';
});

const PULL_POLICIES = new Map([
  ['always', 'always'],
  ['missing', 'missing'],
  ['if_not_present', 'missing'],
  ['never', 'never'],
  ['build', 'build'],
]);

const readPullPolicy = honoured<ServiceDraft>((value, draft, scope) => {
  const text = readText(value, scope);
  if (text === undefined) return;
  const policy = PULL_POLICIES.get(text);
  if (policy !== undefined) draft.pullPolicy = policy;
  else if (/^(daily|weekly|every_\w+)$/.test(text))
    reject(value, scope, `${text} is not supported; use always: each deploy then checks for a new image`);
  else reject(value, scope, `expected always, missing, if_not_present or never, found '${text}'`);
});

const readLink = (value: Value, scope: Scope): LinkDraft | undefined => {
  const text = readText(value, scope);
  if (text === undefined) return undefined;
  const [service = '', alias = service, ...rest] = text.split(':');
  return service && alias && rest.length === 0
    ? { at: value.at, service, alias }
    : expected(value, scope, 'SERVICE or SERVICE:NAME');
};

/**
 * Reads `links` of a service: other services, each with an optional alias. `resolve/container-names.ts` adds
 * the aliases to DNS.
 */
const SERVICE_LINKS: Key<ServiceDraft> = field('links', (value, scope) =>
  readList(value, scope, 'services', readLink),
);

interface Logging {
  driver?: string;
  options?: Map<string, string>;
}

export const LOGGING_KEYS: Keys<Logging> = {
  driver: field('driver', readText),
  options: field('options', readLabels),
};

/** Reads `logging` of a service. Without a driver, the options are for the engine's default driver. */
const readLogging = (value: Value, scope: Scope): object => {
  const draft: Logging = {};
  readKeys(LOGGING_KEYS, value, draft, scope);
  const { driver: Name = '', options } = draft;
  return { Name, ...(options && { Options: Object.fromEntries(options) }) };
};

const readContainerName = honoured<ServiceDraft>((value, draft, scope) => {
  const name = readOptional(value, scope, "a name of letters, digits, '_', '.' and '-'", (text) =>
    /^[a-zA-Z0-9][a-zA-Z0-9_.-]*$/.test(text) ? text : undefined,
  );
  if (name !== undefined) draft.containerName = { name, at: value.at };
});

const readHostname = (value: Value, scope: Scope): string | undefined => {
  const text = readText(value, scope);
  refuseTemplate(text ?? null, value, scope);
  return text;
};

export const SERVICE_KEYS: Keys<ServiceDraft> = {
  annotations: createOption('HostConfig.Annotations', readStringMap),
  attach: needless('it only affects the terminal output of `docker compose up`'),
  blkio_config: SERVICE_BLKIO,
  build: SERVICE_BUILD,
  cap_add: option('ContainerSpec.CapabilityAdd', readCapabilities),
  cap_drop: option('ContainerSpec.CapabilityDrop', readCapabilities),
  cgroup: createOption('HostConfig.CgroupnsMode', (value, scope) =>
    readChoice(value, scope, ['host', 'private']),
  ),
  cgroup_parent: createOption('HostConfig.CgroupParent', readText),
  command: field('command', readWords),
  configs: serviceFiles('config'),
  container_name: readContainerName,
  cpu_count: needless('Docker only uses it on Windows'),
  cpu_percent: needless('Docker only uses it on Windows'),
  cpu_period: createOption('HostConfig.CpuPeriod', readMicros),
  cpu_quota: createOption('HostConfig.CpuQuota', readMicros),
  cpu_rt_period: createOption('HostConfig.CpuRealtimePeriod', readMicros),
  cpu_rt_runtime: createOption('HostConfig.CpuRealtimeRuntime', readMicros),
  cpu_shares: createOption('HostConfig.CpuShares', readCount),
  cpus: option('Resources.Limits.NanoCPUs', readNanoCpus),
  cpuset: createOption('HostConfig.CpusetCpus', readCores),
  credential_spec: refused('remove it: it only applies to Windows'),
  depends_on: SERVICE_DEPENDS_ON,
  deploy: honoured((value, draft, scope) => {
    draft.deploy = {};
    readKeys(DEPLOY_KEYS, value, draft.deploy, scope);
  }),
  develop: needless('it is for `docker compose watch`'),
  device_cgroup_rules: DEVICE_RULES,
  devices: SERVICE_DEVICES,
  dns: SERVICE_DNS,
  dns_opt: SERVICE_DNS_OPT,
  dns_search: SERVICE_DNS_SEARCH,
  domainname: createOption('Domainname', readText),
  entrypoint: field('entrypoint', readWords),
  env_file: SERVICE_ENV_FILE,
  environment: readEnvironment,
  expose: field('expose', readExpose),
  // `merge/extends.ts` has already merged the base service into this service.
  extends: honoured(() => {}),
  external_links: refused('remove it: services find each other by name'),
  extra_hosts: option('ContainerSpec.Hosts', readExtraHosts),
  gpus: SERVICE_GPUS,
  group_add: option('ContainerSpec.Groups', readGroups),
  healthcheck: honoured((value, draft, scope) => {
    draft.healthcheck = {};
    readKeys(HEALTHCHECK_KEYS, value, draft.healthcheck, scope);
    const { disable, Test: test } = draft.healthcheck;
    if (disable && test) reject(value, scope, 'disable and test are mutually exclusive; keep one');
  }),
  hostname: option('ContainerSpec.Hostname', readHostname),
  image: readImage,
  init: option('ContainerSpec.Init', readFlag),
  ipc: SERVICE_IPC,
  isolation: option(
    'ContainerSpec.Isolation',
    (value, scope) => readChoice(value, scope, ['default']) && undefined,
  ),
  label_file: SERVICE_LABEL_FILE,
  labels: field('labels', readServiceLabels),
  links: SERVICE_LINKS,
  logging: option('LogDriver', readLogging),
  mac_address: createOption('MacAddress', readMacAddress),
  mem_limit: option('Resources.Limits.MemoryBytes', readBytes),
  mem_reservation: option('Resources.Reservations.MemoryBytes', readBytes),
  mem_swappiness: createOption('HostConfig.MemorySwappiness', (value, scope) =>
    readInteger(value, scope, 0, 100, 'a number from 0 to 100'),
  ),
  memswap_limit: createOption('HostConfig.MemorySwap', readSwap),
  models: refused('run the model as a service with its own image'),
  network_mode: SERVICE_NETWORK_MODE,
  networks: SERVICE_NETWORKS,
  oom_kill_disable: createOption('HostConfig.OomKillDisable', readTrue),
  oom_score_adj: option('ContainerSpec.OomScoreAdj', readOomScore),
  pid: SERVICE_PID,
  pids_limit: option('Resources.Limits.Pids', readPidsLimit),
  platform: createOption('platform', readPlatform),
  ports: field('ports', readPorts),
  post_start: refused("run the command in the container's entrypoint instead"),
  pre_start: refused('run it with `shoal run` before the deploy, or as a service that depends_on waits for'),
  pre_stop: refused('handle the stop signal in your program instead'),
  privileged: option(`ContainerSpec.Labels.${PRIVILEGED_LABEL}`, (value, scope) =>
    readFlag(value, scope) ? 'true' : undefined,
  ),
  profiles: field('profiles', (value, scope) => readList(value, scope, 'names', readText)),
  provider: refused('run it as a service with its own image'),
  pull_policy: readPullPolicy,
  pull_refresh_after: refused('use pull_policy: always, and deploy again to check for a new image'),
  read_only: option('ContainerSpec.ReadOnly', readFlag),
  restart: field('restart', readRestart),
  runtime: createOption('HostConfig.Runtime', readText),
  scale: honoured((value, draft, scope) => {
    const count = readCount(value, scope);
    if (count !== undefined) draft.scale = { count, at: value.at };
  }),
  secrets: serviceFiles('secret'),
  security_opt: SERVICE_SECURITY,
  shm_size: option(`ContainerSpec.Labels.${SHM_SIZE_LABEL}`, (value, scope) =>
    readBytes(value, scope)?.toString(),
  ),
  stdin_open: option('ContainerSpec.OpenStdin', readFlag),
  stop_grace_period: option('ContainerSpec.StopGracePeriod', readNanos),
  stop_signal: option('ContainerSpec.StopSignal', readText),
  storage_opt: createOption('HostConfig.StorageOpt', readStringMap),
  sysctls: option('ContainerSpec.Sysctls', readSysctls),
  tmpfs: SERVICE_TMPFS,
  tty: option('ContainerSpec.TTY', readFlag),
  ulimits: option('ContainerSpec.Ulimits', readUlimits),
  umask: refused("set it in the container's entrypoint instead"),
  use_api_socket: refused('remove it'),
  user: option('ContainerSpec.User', readText),
  userns_mode: createOption('HostConfig.UsernsMode', (value, scope) => readChoice(value, scope, ['host'])),
  uts: createOption('HostConfig.UTSMode', (value, scope) => readChoice(value, scope, ['host'])),
  volumes: SERVICE_VOLUMES,
  volumes_from: SERVICE_VOLUMES_FROM,
  working_dir: option('ContainerSpec.Dir', readText),
  'x-shoal': SERVICE_X_SHOAL,
};
