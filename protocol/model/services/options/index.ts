/** All options that containers can have. To add one, write its file and a line here. */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import type { ContainerOptions, HostRequirement } from '../../../base/engine.ts';
import { isPathWithin } from '../../../base/formats/folder.ts';
import { splitKeyPath } from '../../../base/formats/spec.ts';
import { readIfValid, ShapeError } from '../../../base/wire/shape.ts';
import { systemPathsListedAsData } from '../data-folders.ts';
import { isPlainObject } from '../parts.ts';
import { foldersCreatedByReader, readOnlyBindsOf } from '../read-folders.ts';
import { sharedFoldersOf, sharedMountRequirement } from '../shared-folders.ts';
import { isEmptyOrDefault } from '../unapplied.ts';
import { annotationsOption } from './annotations.ts';
import { blkioOptions } from './blkio.ts';
import { builtImageOption } from './built.ts';
import { capAddOption } from './cap-add.ts';
import { capDropOption } from './cap-drop.ts';
import { cgroupNamespaceOption } from './cgroup-namespace.ts';
import { cgroupParentOption } from './cgroup-parent.ts';
import { cloneOption } from './clone.ts';
import { cpuLimitOption } from './cpu-limit.ts';
import { cpuPeriodOption } from './cpu-period.ts';
import { cpuQuotaOption } from './cpu-quota.ts';
import { cpuRealtimePeriodOption } from './cpu-realtime-period.ts';
import { cpuRealtimeRuntimeOption } from './cpu-realtime-runtime.ts';
import { cpuSetOption } from './cpu-set.ts';
import { cpuSharesOption } from './cpu-shares.ts';
import { withParsedCreateLabel } from './created.ts';
import { deviceRequestsOption } from './device-requests.ts';
import { deviceRulesOption } from './device-rules.ts';
import { devicesOption } from './devices.ts';
import { dnsOption } from './dns.ts';
import { domainNameOption } from './domain-name.ts';
import { extraHostsOption } from './extra-hosts.ts';
import { configsOption, secretsOption } from './files.ts';
import { groupAddOption } from './groups.ts';
import { healthCheckOption } from './health-check.ts';
import { pidModeOption } from './host-pids.ts';
import { hostnameOption } from './hostname.ts';
import { initOption } from './init.ts';
import { ipcModeOption } from './ipc-mode.ts';
import { joinsOption } from './joins.ts';
import { logDriverOption } from './log-driver.ts';
import { macAddressOption } from './mac-address.ts';
import { memoryLimitOption } from './memory-limit.ts';
import { memoryReservationOption } from './memory-reservation.ts';
import { memorySwapOption } from './memory-swap.ts';
import { memorySwappinessOption } from './memory-swappiness.ts';
import { meshSocketOption, readOnlySocketOption } from './mesh-socket.ts';
import { checkedMountsOf, hostPathOf, mountsOption } from './mounts.ts';
import { networkModeOption } from './network-mode.ts';
import { oomKillDisableOption } from './oom-kill-disable.ts';
import { oomScoreOption } from './oom-score.ts';
import { openStdinOption } from './open-stdin.ts';
import type { SpecOption } from './option.ts';
import { pidsLimitOption } from './pids-limit.ts';
import { platformOption } from './platform.ts';
import { portAddressesOption } from './port-addresses.ts';
import { privilegedOption } from './privileged.ts';
import { privilegesOption } from './privileges.ts';
import { readOnlyRootfsOption } from './read-only.ts';
import { runtimeOption } from './runtime.ts';
import { securityOptOption } from './security.ts';
import { shmSizeOption } from './shm-size.ts';
import { stopGraceOption } from './stop-grace.ts';
import { stopSignalOption } from './stop-signal.ts';
import { storageOptOption } from './storage.ts';
import { sysctlsOption } from './sysctls.ts';
import { ttyOption } from './tty.ts';
import { ulimitsOption } from './ulimits.ts';
import { containerUserOption } from './user.ts';
import { userNamespaceOption } from './user-namespace.ts';
import { utsNamespaceOption } from './uts-namespace.ts';
import { workingDirOption } from './working-dir.ts';

export const SPEC_OPTIONS: readonly SpecOption<unknown>[] = [
  annotationsOption,
  ...blkioOptions,
  builtImageOption,
  capAddOption,
  capDropOption,
  cgroupNamespaceOption,
  cgroupParentOption,
  cloneOption,
  configsOption,
  cpuLimitOption,
  cpuPeriodOption,
  cpuQuotaOption,
  cpuRealtimePeriodOption,
  cpuRealtimeRuntimeOption,
  cpuSetOption,
  cpuSharesOption,
  deviceRequestsOption,
  deviceRulesOption,
  devicesOption,
  dnsOption,
  domainNameOption,
  extraHostsOption,
  groupAddOption,
  healthCheckOption,
  hostnameOption,
  pidModeOption,
  initOption,
  ipcModeOption,
  joinsOption,
  logDriverOption,
  macAddressOption,
  memoryLimitOption,
  memoryReservationOption,
  memorySwapOption,
  memorySwappinessOption,
  meshSocketOption,
  mountsOption,
  networkModeOption,
  oomKillDisableOption,
  oomScoreOption,
  openStdinOption,
  pidsLimitOption,
  platformOption,
  portAddressesOption,
  privilegedOption,
  privilegesOption,
  readOnlyRootfsOption,
  readOnlySocketOption,
  runtimeOption,
  secretsOption,
  securityOptOption,
  shmSizeOption,
  stopGraceOption,
  stopSignalOption,
  storageOptOption,
  sysctlsOption,
  ttyOption,
  ulimitsOption,
  containerUserOption,
  userNamespaceOption,
  utsNamespaceOption,
  workingDirOption,
];

/**
 * Checks all options of a new specification, and adds to `known` the parts that will be applied. Throws a
 * ShapeError for a wrong value.
 */
export function checkSpecOptions(spec: unknown, known: Record<string, unknown>): void {
  for (const { key, check } of SPEC_OPTIONS) {
    const value = valueAt(spec, key);
    if (isEmptyOrDefault(value, key)) continue;
    const names = splitKeyPath(key);
    const last = names.pop() ?? '';
    let parent = known;
    for (const name of names) {
      const inner = isPlainObject(parent[name]) ? parent[name] : {};
      parent[name] = inner;
      parent = inner;
    }
    parent[last] = check(value, key);
  }
}

/** Returns the requirements that a host must meet to run a task of this specification. */
export function hostRequirementsOf(spec: ServiceSpec): HostRequirement[] {
  const whole = stored(spec);
  const requirements = SPEC_OPTIONS.flatMap((option) => {
    const value = option.requirements && readOption(option, whole);
    return value === undefined ? [] : (option.requirements?.(value) ?? []);
  });
  const shared = sharedFoldersOf(spec);
  const mounted = shared.length > 0 ? checkedMountsOf(spec.TaskTemplate).map(hostPathOf) : [];
  const ofShared = shared
    .filter((path) => mounted.includes(path))
    .map((path) => sharedMountRequirement(spec, path));
  const created = foldersCreatedByReader(spec).flatMap((path) =>
    readOnlyBindsOf(spec).flatMap(({ Source }) => (isPathWithin(path, Source) ? `path:${Source}` : [])),
  );
  // Like any folder with data, a listed system path is created at its first use.
  const ofData = systemPathsListedAsData(spec)
    .filter((path) => !readOnlyBindsOf(spec).some(({ Source }) => Source === path))
    .map((path) => `path:${path}`);
  const needed = [...new Set([...ofShared, ...requirements])];
  return needed.filter((one) => !created.includes(one) && !ofData.includes(one));
}

/** All options of a specification, merged into one part of Docker's create call. */
export function containerOptions(spec: ServiceSpec): ContainerOptions {
  const whole: ContainerOptions = {};
  const given = stored(spec);
  for (const option of SPEC_OPTIONS) {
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

/**
 * Lists the options that a specification sets. `value` undefined: it cannot be read. An empty text counts,
 * since it may have an effect.
 */
export function optionsSetIn(spec: ServiceSpec): { option: SpecOption<unknown>; value: unknown }[] {
  const given = stored(spec);
  const isSet = (value: unknown) =>
    typeof value === 'object' ? Object.keys(value ?? {}).length > 0 : value === '' || value;
  return SPEC_OPTIONS.filter(({ key }) => isSet(valueAt(given, key))).map((option) => ({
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
    return withParsedCreateLabel(spec);
  } catch (error) {
    if (error instanceof ShapeError) return spec;
    throw error;
  }
}

/** Undefined if the option is absent or cannot be read. */
function readOption({ key, check }: SpecOption<unknown>, spec: ServiceSpec): unknown {
  const value = valueAt(spec, key);
  return value === undefined || value === null ? undefined : readIfValid(check, value, key);
}

const valueAt = (spec: unknown, key: string): unknown =>
  splitKeyPath(key).reduce<unknown>((value, name) => Object(value)[name], spec);
