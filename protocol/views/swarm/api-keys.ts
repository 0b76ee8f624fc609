/**
 * The keys of request bodies in Docker's API 1.50. Docker ignores all other keys, and clients rely on that:
 * dockerode sends the `version` of an update in the body too.
 */
import { isPlainObject } from '../../model/services/parts.ts';

/**
 * Keys in lower case, each with its usual spelling and the keys of its value. Null: the value is taken whole.
 */
export type DockerBodyKeys = ReadonlyMap<string, [key: string, inner: DockerBodyKeys | null]>;

const keys = (whole: string, nested: Record<string, DockerBodyKeys> = {}): DockerBodyKeys =>
  new Map(
    [...whole.split(/\s+/).filter(Boolean), ...Object.keys(nested)].map((key) => [
      key.toLowerCase(),
      [key, nested[key] ?? null],
    ]),
  );

const driver = keys('Name Options');
const file = keys('Name UID GID Mode');
const attachment = keys('Target Aliases DriverOpts');
const update = keys('Parallelism Delay FailureAction Monitor MaxFailureRatio Order');

const ContainerSpec = keys(
  `Image Labels Command Args Hostname Env Dir User Groups Init StopSignal TTY OpenStdin ReadOnly StopGracePeriod Hosts
  Isolation Sysctls CapabilityAdd CapabilityDrop OomScoreAdj`,
  {
    Privileges: keys('CredentialSpec NoNewPrivileges', {
      SELinuxContext: keys('Disable User Role Type Level'),
      Seccomp: keys('Mode Profile'),
      AppArmor: keys('Mode'),
    }),
    Mounts: keys('Type Source Target ReadOnly Consistency ImageOptions ClusterOptions', {
      BindOptions: keys(
        'Propagation NonRecursive CreateMountpoint ReadOnlyNonRecursive ReadOnlyForceRecursive',
      ),
      VolumeOptions: keys('NoCopy Labels Subpath', { DriverConfig: driver }),
      TmpfsOptions: keys('SizeBytes Mode Options'),
    }),
    Healthcheck: keys('Test Interval Timeout StartPeriod StartInterval Retries'),
    DNSConfig: keys('Nameservers Search Options'),
    Secrets: keys('SecretID SecretName', { File: file }),
    Configs: keys('ConfigID ConfigName Runtime', { File: file }),
    Ulimits: keys('Name Soft Hard'),
  },
);

export const SERVICE_BODY_KEYS = keys('Name Labels', {
  TaskTemplate: keys('PluginSpec NetworkAttachmentSpec ForceUpdate Runtime', {
    ContainerSpec,
    Resources: keys('', {
      Limits: keys('NanoCPUs MemoryBytes Pids'),
      Reservations: keys('NanoCPUs MemoryBytes GenericResources'),
    }),
    RestartPolicy: keys('Condition Delay MaxAttempts Window'),
    Placement: keys('Constraints MaxReplicas', {
      Preferences: keys('', { Spread: keys('SpreadDescriptor') }),
      Platforms: keys('Architecture OS'),
    }),
    Networks: attachment,
    LogDriver: driver,
  }),
  Mode: keys('', {
    Replicated: keys('Replicas'),
    Global: keys(''),
    ReplicatedJob: keys('MaxConcurrent TotalCompletions'),
    GlobalJob: keys(''),
  }),
  UpdateConfig: update,
  RollbackConfig: update,
  Networks: attachment,
  EndpointSpec: keys('Mode', { Ports: keys('Name Protocol TargetPort PublishedPort PublishMode') }),
});

export const NODE_BODY_KEYS = keys('Name Labels Role Availability');

export const CONFIG_SECRET_BODY_KEYS = {
  config: keys('Name Labels Data Templating'),
  secret: keys('Name Labels Data Templating Driver'),
};

export const SWARM_BODY_KEYS = keys('Name Labels', {
  Orchestration: keys('TaskHistoryRetentionLimit'),
  Raft: keys('SnapshotInterval KeepOldSnapshots LogEntriesForSlowFollowers ElectionTick HeartbeatTick'),
  Dispatcher: keys('HeartbeatPeriod'),
  CAConfig: keys('NodeCertExpiry ExternalCAs SigningCACert SigningCAKey ForceRotate'),
  TaskDefaults: keys('LogDriver'),
  EncryptionConfig: keys('AutoLockManagers'),
});

const ENTERING = 'ListenAddr AdvertiseAddr DataPathAddr Availability';

export const SWARM_INIT_BODY_KEYS = keys(
  `${ENTERING} DataPathPort ForceNewCluster AutoLockManagers DefaultAddrPool SubnetSize`,
  { Spec: SWARM_BODY_KEYS },
);

export const SWARM_JOIN_BODY_KEYS = keys(`${ENTERING} RemoteAddrs JoinToken`);

export const NETWORK_BODY_KEYS = keys(
  `Name CheckDuplicate Driver Scope EnableIPv4 EnableIPv6 Internal Attachable Ingress ConfigOnly ConfigFrom Options
  Labels`,
  { IPAM: keys('Driver Options', { Config: keys('Subnet IPRange Gateway AuxiliaryAddresses') }) },
);

/** Returns a value without the keys that Docker ignores, and adds their paths to `ignored`. */
export function dropUnknownKeys(
  value: unknown,
  known: DockerBodyKeys | null,
  ignored: string[],
  path = '',
): unknown {
  if (known === null) return value;
  if (Array.isArray(value))
    return value.map((item, at) => dropUnknownKeys(item, known, ignored, `${path}[${at}]`));
  if (!isPlainObject(value)) return value;
  const entries = Object.entries(value).flatMap(([given, inner]) => {
    const [key, below = null] = known.get(given.toLowerCase()) ?? [];
    const at = path ? `${path}.${given}` : given;
    if (key !== undefined) return [[key, dropUnknownKeys(inner, below, ignored, at)]];
    ignored.push(at);
    return [];
  });
  return Object.fromEntries(entries);
}
