/**
 * Reads JSON as Docker does, which is written in Go: keys may have any case, and null or an empty text counts
 * as absent.
 */
import { isPlainObject } from '../../model/services/parts.ts';

/** Keys whose values are maps of the user's own texts. */
const MAPS = new Set(['Labels', 'Options', 'Sysctls', 'DriverOpts']);

/** The keys of request bodies that are made of several words, or of capitals. */
const SPELLINGS = new Map(
  `AdvertiseAddr AppArmor AutoLockManagers BindOptions CAConfig CapabilityAdd CapabilityDrop CheckDuplicate ConfigID ConfigName
  ContainerSpec DataPathAddr DNSConfig DriverConfig DriverOpts EnableIPv4 EndpointSpec FailureAction ForceNewCluster ForceUpdate GID
  GlobalJob IPAM JoinToken ListenAddr LogDriver MaxAttempts MaxConcurrent MaxFailureRatio MaxReplicas MemoryBytes NanoCPUs NoCopy
  NoNewPrivileges OomScoreAdj OpenStdin OS PublishedPort PublishMode ReadOnly RemoteAddrs ReplicatedJob RestartPolicy RollbackConfig
  SecretID SecretName SELinuxContext SizeBytes SpreadDescriptor StartInterval StartPeriod StopGracePeriod StopSignal SubnetSize
  TargetPort TaskTemplate TmpfsOptions TotalCompletions TTY UID UpdateConfig VolumeOptions Healthcheck Hostname Nameservers Subpath`
    .split(/\s+/)
    .map((key) => [key.toLowerCase(), key]),
);

/** No body of the API is nested deeper. */
const MAX_LEVELS = 12;

const spelled = (key: string): string =>
  SPELLINGS.get(key.toLowerCase()) ?? key.charAt(0).toUpperCase() + key.slice(1);

/** Returns a body with the usual spelling of keys, and without keys whose value is null or empty. */
export function fromGoJson(value: unknown, level = 0): unknown {
  if (level > MAX_LEVELS) return '...';
  if (Array.isArray(value)) return value.map((item) => fromGoJson(item, level + 1));
  if (!isPlainObject(value)) return value;
  const entries = Object.entries(value).filter(([, inner]) => inner !== null && inner !== '');
  return Object.fromEntries(
    entries.map(([given, inner]) => {
      const key = spelled(given);
      return [
        key,
        MAPS.has(key) && isPlainObject(inner) ? textsOf(inner, level + 1) : fromGoJson(inner, level + 1),
      ];
    }),
  );
}

const textsOf = (map: Record<string, unknown>, level: number): object =>
  Object.fromEntries(Object.entries(map).map(([key, text]) => [key, fromGoJson(text ?? '', level)]));

/** Keys of a task template for which zero or false differs from an absent value. */
const POINTERS = new Set(['StopGracePeriod', 'Delay', 'Init']);
/** Lists that clients sort before they send them back. */
const UNORDERED = new Set(['Mounts', 'Ulimits', 'Ports', 'Networks']);

/**
 * Returns the same text for all values that differ only in what clients add, drop or sort on the way; '' for
 * an empty value.
 */
export function canonicalText(value: unknown, key = ''): string {
  if (Array.isArray(value)) {
    const items = value.map((item) => `[${canonicalText(item)}]`);
    return (UNORDERED.has(key) ? items.sort() : items).join('');
  }
  if (!isPlainObject(value))
    return value || (POINTERS.has(key) && value != null) ? JSON.stringify(value) : '';
  const parts = Object.entries(value).map(([name, inner]) => {
    const meaning = MAPS.has(key) ? JSON.stringify(inner) : canonicalText(inner, name);
    return meaning && `${JSON.stringify(name)}{${meaning}}`;
  });
  return parts.sort().join('');
}
