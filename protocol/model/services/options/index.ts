/** All options that containers can have. To add one, write its file and a line here. */

import type { ServiceSpec, TaskTemplate } from '../../../base/contract/spec.ts';
import type { ContainerOptions, Requirement } from '../../../base/engine.ts';
import { isBelow } from '../../../base/formats/folder.ts';
import { namesIn } from '../../../base/formats/spec.ts';
import { readStored, ShapeError } from '../../../base/wire/shape.ts';
import { dataFoldersOf } from '../data-folders.ts';
import { isObject } from '../parts.ts';
import { foldersCreatedBy, readOnlyBindsOf } from '../read-folders.ts';
import { mountRequirement, sharedFoldersOf } from '../shared-folders.ts';
import { isAbsent } from '../unapplied.ts';
import { annotations } from './annotations.ts';
import { blkio } from './blkio.ts';
import { built } from './built.ts';
import { capAdd } from './cap-add.ts';
import { capDrop } from './cap-drop.ts';
import { cgroupNamespace } from './cgroup-namespace.ts';
import { cgroupParent } from './cgroup-parent.ts';
import { clone } from './clone.ts';
import { cpuLimit } from './cpu-limit.ts';
import { cpuPeriod } from './cpu-period.ts';
import { cpuQuota } from './cpu-quota.ts';
import { cpuRealtimePeriod } from './cpu-realtime-period.ts';
import { cpuRealtimeRuntime } from './cpu-realtime-runtime.ts';
import { cpuSet } from './cpu-set.ts';
import { cpuShares } from './cpu-shares.ts';
import { opened } from './created.ts';
import { deviceRequests } from './device-requests.ts';
import { deviceRules } from './device-rules.ts';
import { devices } from './devices.ts';
import { dns } from './dns.ts';
import { domainName } from './domain-name.ts';
import { extraHosts } from './extra-hosts.ts';
import { configs, secrets } from './files.ts';
import { groups } from './groups.ts';
import { healthCheck } from './health-check.ts';
import { hostPids } from './host-pids.ts';
import { hostname } from './hostname.ts';
import { init } from './init.ts';
import { ipcMode } from './ipc-mode.ts';
import { joins } from './joins.ts';
import { logDriver } from './log-driver.ts';
import { macAddress } from './mac-address.ts';
import { memoryLimit } from './memory-limit.ts';
import { memoryReservation } from './memory-reservation.ts';
import { memorySwap } from './memory-swap.ts';
import { memorySwappiness } from './memory-swappiness.ts';
import { meshSocket, readOnlySocket } from './mesh-socket.ts';
import { allMountsIn, folderOf, mounts } from './mounts.ts';
import { networkMode } from './network-mode.ts';
import { oomKillDisable } from './oom-kill-disable.ts';
import { oomScore } from './oom-score.ts';
import { openStdin } from './open-stdin.ts';
import type { Option } from './option.ts';
import { pidsLimit } from './pids-limit.ts';
import { platform } from './platform.ts';
import { portAddresses } from './port-addresses.ts';
import { privileged } from './privileged.ts';
import { privileges } from './privileges.ts';
import { readOnly } from './read-only.ts';
import { runtime } from './runtime.ts';
import { security } from './security.ts';
import { shmSize } from './shm-size.ts';
import { stopGrace } from './stop-grace.ts';
import { stopSignal } from './stop-signal.ts';
import { storage } from './storage.ts';
import { sysctls } from './sysctls.ts';
import { tty } from './tty.ts';
import { ulimits } from './ulimits.ts';
import { user } from './user.ts';
import { userNamespace } from './user-namespace.ts';
import { utsNamespace } from './uts-namespace.ts';
import { workingDir } from './working-dir.ts';

export const OPTIONS: readonly Option<unknown>[] = [
  annotations,
  ...blkio,
  built,
  capAdd,
  capDrop,
  cgroupNamespace,
  cgroupParent,
  clone,
  configs,
  cpuLimit,
  cpuPeriod,
  cpuQuota,
  cpuRealtimePeriod,
  cpuRealtimeRuntime,
  cpuSet,
  cpuShares,
  deviceRequests,
  deviceRules,
  devices,
  dns,
  domainName,
  extraHosts,
  groups,
  healthCheck,
  hostname,
  hostPids,
  init,
  ipcMode,
  joins,
  logDriver,
  macAddress,
  memoryLimit,
  memoryReservation,
  memorySwap,
  memorySwappiness,
  meshSocket,
  mounts,
  networkMode,
  oomKillDisable,
  oomScore,
  openStdin,
  pidsLimit,
  platform,
  portAddresses,
  privileged,
  privileges,
  readOnly,
  readOnlySocket,
  runtime,
  secrets,
  security,
  shmSize,
  stopGrace,
  stopSignal,
  storage,
  sysctls,
  tty,
  ulimits,
  user,
  userNamespace,
  utsNamespace,
  workingDir,
];

/** The features of shoal that any option may need on a host (`../needs.ts`). */
export const OPTION_NEEDS = [...new Set(OPTIONS.flatMap(({ needs }) => needs ?? []))];

/** The features of shoal that the options in this task template need on a host. */
export function optionNeedsOf(TaskTemplate: TaskTemplate): string[] {
  const spec = stored({ Name: '', TaskTemplate });
  return [
    ...new Set(
      OPTIONS.flatMap(({ key, needs }) =>
        needs === undefined || isAbsent(valueAt(spec, key), key) ? [] : needs,
      ),
    ),
  ];
}

/**
 * Checks all options of a new specification, and adds to `known` the parts that will be applied. Throws a ShapeError for a wrong
 * value.
 */
export function readOptions(spec: unknown, known: Record<string, unknown>): void {
  for (const { key, check } of OPTIONS) {
    const value = valueAt(spec, key);
    if (isAbsent(value, key)) continue;
    const names = namesIn(key);
    const last = names.pop() ?? '';
    let parent = known;
    for (const name of names) {
      const inner = isObject(parent[name]) ? parent[name] : {};
      parent[name] = inner;
      parent = inner;
    }
    parent[last] = check(value, key);
  }
}

/** Returns the requirements that a host must meet to run a task of this specification. */
export function requirementsOf(spec: ServiceSpec): Requirement[] {
  const whole = stored(spec);
  const requirements = OPTIONS.flatMap((option) => {
    const value = option.requirements && readOption(option, whole);
    return value === undefined ? [] : (option.requirements?.(value) ?? []);
  });
  const shared = sharedFoldersOf(spec);
  const mounted = shared.length > 0 ? allMountsIn(spec.TaskTemplate).map(folderOf) : [];
  const ofShared = shared
    .filter((path) => mounted.includes(path))
    .map((path) => mountRequirement(spec, path));
  const created = foldersCreatedBy(spec).flatMap((path) =>
    readOnlyBindsOf(spec).flatMap(({ Source }) => (isBelow(path, Source) ? `path:${Source}` : [])),
  );
  // Like any folder with data, a listed system path is created at its first use.
  const ofData = dataFoldersOf(spec)
    .filter((path) => !readOnlyBindsOf(spec).some(({ Source }) => Source === path))
    .map((path) => `path:${path}`);
  const needed = [...new Set([...ofShared, ...requirements])];
  return needed.filter((one) => !created.includes(one) && !ofData.includes(one));
}

/** All options of a specification, merged into one part of Docker's create call. */
export function containerOptions(spec: ServiceSpec): ContainerOptions {
  const whole: ContainerOptions = {};
  const given = stored(spec);
  for (const option of OPTIONS) {
    const value = readOption(option, given);
    if (value === undefined) continue;
    const { HostConfig, ...rest } = option.toDocker(value);
    Object.assign(whole, rest);
    if (HostConfig) whole.HostConfig = join(whole.HostConfig ?? {}, HostConfig);
  }
  const { Memory = 0, MemoryReservation = 0 } = (whole.HostConfig ?? {}) as Record<string, number>;
  // Docker refuses to reserve more than the limit.
  if (whole.HostConfig && Memory > 0 && MemoryReservation > Memory)
    whole.HostConfig['MemoryReservation'] = Memory;
  return whole;
}

/** Lists the options that a specification sets. `value` undefined: it cannot be read. An empty text counts, since it may have an effect. */
export function optionsIn(spec: ServiceSpec): { option: Option<unknown>; value: unknown }[] {
  const given = stored(spec);
  const isSet = (value: unknown) =>
    typeof value === 'object' ? Object.keys(value ?? {}).length > 0 : value === '' || value;
  return OPTIONS.filter(({ key }) => isSet(valueAt(given, key))).map((option) => ({
    option,
    value: readOption(option, given),
  }));
}

/** Two options may add to one list, such as `SecurityOpt`. */
function join(first: Record<string, unknown>, second: Record<string, unknown>): Record<string, unknown> {
  const joined = { ...first };
  for (const [key, value] of Object.entries(second)) {
    const held = joined[key];
    joined[key] = Array.isArray(held) && Array.isArray(value) ? [...held, ...value] : value;
  }
  return joined;
}

/** Other versions and hostile members may have stored a label that cannot be read. */
function stored(spec: ServiceSpec): ServiceSpec {
  try {
    return opened(spec);
  } catch (error) {
    if (error instanceof ShapeError) return spec;
    throw error;
  }
}

/** Undefined if the option is absent or cannot be read. */
function readOption({ key, check }: Option<unknown>, spec: ServiceSpec): unknown {
  const value = valueAt(spec, key);
  return value === undefined || value === null ? undefined : readStored(check, value, key);
}

const valueAt = (spec: unknown, key: string): unknown =>
  namesIn(key).reduce<unknown>((value, name) => Object(value)[name], spec);
