import { expect } from 'vitest';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { CREATE_OPTIONS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { splitKeyPath } from '../../../protocol/base/formats/spec.ts';

/** For each container option an example value, and the part of Docker's create call that it leads to. */
export const MADE: Record<string, [value: unknown, made: object]> = {
  'TaskTemplate.ContainerSpec.CapabilityAdd': [
    ['CAP_NET_ADMIN'],
    { HostConfig: { CapAdd: ['CAP_NET_ADMIN'] } },
  ],
  'TaskTemplate.ContainerSpec.CapabilityDrop': [['ALL'], { HostConfig: { CapDrop: ['ALL'] } }],
  // The agent mounts configs and secrets, and tells the engine where.
  'TaskTemplate.ContainerSpec.Configs': [
    [{ File: { Name: '/a.conf', UID: '0', GID: '0', Mode: 0o444 }, ConfigID: 'c1', ConfigName: 'a.conf' }],
    {},
  ],
  'TaskTemplate.ContainerSpec.Secrets': [
    [{ File: { Name: 'key', UID: '0', GID: '0', Mode: 0o400 }, SecretID: 's1', SecretName: 'key' }],
    {},
  ],
  'TaskTemplate.ContainerSpec.DNSConfig': [
    { Nameservers: ['10.0.0.53'], Search: ['corp.example'], Options: ['timeout:1'] },
    { HostConfig: { DnsOptions: ['timeout:1'] } },
  ],
  'TaskTemplate.ContainerSpec.Dir': ['/srv', { WorkingDir: '/srv' }],
  'TaskTemplate.ContainerSpec.Groups': [['1000', '1001'], { HostConfig: { GroupAdd: ['1000', '1001'] } }],
  'TaskTemplate.ContainerSpec.Healthcheck': [
    { Test: ['NONE'], Retries: 2 },
    { Healthcheck: { Test: ['NONE'], Retries: 2 } },
  ],
  'TaskTemplate.ContainerSpec.Hostname': ['box', { Hostname: 'box' }],
  'TaskTemplate.ContainerSpec.Hosts': [
    ['10.0.0.9 nas files', '::1 six'],
    { HostConfig: { ExtraHosts: ['nas:10.0.0.9', 'files:10.0.0.9', 'six:::1'] } },
  ],
  'TaskTemplate.ContainerSpec.Init': [true, { HostConfig: { Init: true } }],
  'TaskTemplate.ContainerSpec.Labels.shoal.built': ['sha256:abc', {}],
  'TaskTemplate.ContainerSpec.Labels.shoal.ipc': ['shareable', { HostConfig: { IpcMode: 'shareable' } }],
  'TaskTemplate.ContainerSpec.Labels.shoal.joins': ['network=shop_vpn volumes=shop_app:ro', {}],
  'TaskTemplate.ContainerSpec.Labels.shoal.clone': ['shop', {}],
  'TaskTemplate.ContainerSpec.Labels.shoal.mesh-socket': ['true', {}],
  'TaskTemplate.ContainerSpec.Labels.shoal.socket': ['read-only', {}],
  'TaskTemplate.ContainerSpec.Labels.shoal.network': ['bridge', { HostConfig: { NetworkMode: 'bridge' } }],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.Domainname': ['example.org', { Domainname: 'example.org' }],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.MacAddress': [
    '02:42:ac:11:00:09',
    { MacAddress: '02:42:ac:11:00:09' },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.platform': ['linux/amd64', {}],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.Annotations': [
    { a: 'b' },
    { HostConfig: { Annotations: { a: 'b' } } },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.BlkioDeviceReadBps': [
    [{ Path: '/dev/null', Rate: 1_048_576 }],
    { HostConfig: { BlkioDeviceReadBps: [{ Path: '/dev/null', Rate: 1_048_576 }] } },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.BlkioDeviceReadIOps': [
    [{ Path: '/dev/null', Rate: 100 }],
    { HostConfig: { BlkioDeviceReadIOps: [{ Path: '/dev/null', Rate: 100 }] } },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.BlkioDeviceWriteBps': [
    [{ Path: '/dev/null', Rate: 1_048_576 }],
    { HostConfig: { BlkioDeviceWriteBps: [{ Path: '/dev/null', Rate: 1_048_576 }] } },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.BlkioDeviceWriteIOps': [
    [{ Path: '/dev/null', Rate: 100 }],
    { HostConfig: { BlkioDeviceWriteIOps: [{ Path: '/dev/null', Rate: 100 }] } },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.BlkioWeight': [
    300,
    { HostConfig: { BlkioWeight: 300 } },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.BlkioWeightDevice': [
    [{ Path: '/dev/null', Weight: 200 }],
    { HostConfig: { BlkioWeightDevice: [{ Path: '/dev/null', Weight: 200 }] } },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.CgroupParent': [
    '/shoal-test',
    { HostConfig: { CgroupParent: '/shoal-test' } },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.CgroupnsMode': [
    'private',
    { HostConfig: { CgroupnsMode: 'private' } },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.CpuPeriod': [
    100_000,
    { HostConfig: { CpuPeriod: 100_000 } },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.CpuQuota': [
    50_000,
    { HostConfig: { CpuQuota: 50_000 } },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.CpuRealtimePeriod': [
    1_000_000,
    { HostConfig: { CpuRealtimePeriod: 1_000_000 } },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.CpuRealtimeRuntime': [
    950_000,
    { HostConfig: { CpuRealtimeRuntime: 950_000 } },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.CpuShares': [
    512,
    { HostConfig: { CpuShares: 512 } },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.CpusetCpus': [
    '0',
    { HostConfig: { CpusetCpus: '0' } },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.DeviceCgroupRules': [
    ['c 1:3 mr'],
    { HostConfig: { DeviceCgroupRules: ['c 1:3 mr'] } },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.DeviceRequests': [
    [{ Driver: '', Count: -1, Capabilities: [['gpu']], Options: {} }],
    { HostConfig: { DeviceRequests: [{ Driver: '', Count: -1, Capabilities: [['gpu']], Options: {} }] } },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.Devices': [
    [{ PathOnHost: '/dev/null', PathInContainer: '/dev/nothing', CgroupPermissions: 'r' }],
    {
      HostConfig: {
        Devices: [{ PathOnHost: '/dev/null', PathInContainer: '/dev/nothing', CgroupPermissions: 'r' }],
      },
    },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.MemorySwap': [
    128e6,
    { HostConfig: { MemorySwap: 128e6 } },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.MemorySwappiness': [
    10,
    { HostConfig: { MemorySwappiness: 10 } },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.OomKillDisable': [
    true,
    { HostConfig: { OomKillDisable: true } },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.Runtime': [
    'runc',
    { HostConfig: { Runtime: 'runc' } },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.SecurityOpt': [
    ['label=type:shoal_t'],
    { HostConfig: { SecurityOpt: expect.arrayContaining(['label=type:shoal_t']) } },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.StorageOpt': [
    { size: '1G' },
    { HostConfig: { StorageOpt: { size: '1G' } } },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.UTSMode': [
    'host',
    { HostConfig: { UTSMode: 'host' } },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.create.HostConfig.UsernsMode': [
    'host',
    { HostConfig: { UsernsMode: 'host' } },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.pid': ['host', { HostConfig: { PidMode: 'host' } }],
  'TaskTemplate.ContainerSpec.Labels.shoal.port-addresses': [
    '127.0.0.1::80/tcp,127.0.0.2::80/tcp',
    {
      HostConfig: {
        PortBindings: {
          '80/tcp': [
            { HostIp: '127.0.0.1', HostPort: '' },
            { HostIp: '127.0.0.2', HostPort: '' },
          ],
        },
      },
    },
  ],
  'TaskTemplate.ContainerSpec.Labels.shoal.privileged': ['true', { HostConfig: { Privileged: true } }],
  'TaskTemplate.ContainerSpec.Labels.shoal.shm-size': ['1048576', { HostConfig: { ShmSize: 1_048_576 } }],
  'TaskTemplate.ContainerSpec.Mounts': [
    [
      { Type: 'volume', Source: 'data', Target: '/data', ReadOnly: true },
      {
        ...{ Type: 'volume', Source: 'nfs', Target: '/nfs' },
        VolumeOptions: {
          ...{ NoCopy: true, Subpath: 'a/b', Labels: { a: 'x' } },
          DriverConfig: { Name: 'local', Options: { type: 'nfs', o: 'addr=10.0.0.9', device: ':/srv' } },
        },
      },
      { Type: 'bind', Source: '/srv//x/', Target: '/x', BindOptions: { Propagation: 'rslave' } },
      { Type: 'tmpfs', Target: '/run' },
      {
        ...{ Type: 'tmpfs', Target: '/tmp' },
        TmpfsOptions: { SizeBytes: 1e6, Mode: 0o1777, Options: [['noexec'], ['uid', '7']] },
      },
    ],
    {
      HostConfig: {
        Mounts: [
          { Type: 'volume', Source: 'data', Target: '/data', ReadOnly: true },
          {
            ...{ Type: 'volume', Source: 'nfs', Target: '/nfs' },
            VolumeOptions: { NoCopy: true, Subpath: 'a/b' },
          },
          { Type: 'bind', Source: '/srv/x', Target: '/x', BindOptions: { Propagation: 'rslave' } },
        ],
        Tmpfs: { '/run': '', '/tmp': 'size=1000000,mode=1777,noexec,uid=7' },
      },
    },
  ],
  'TaskTemplate.ContainerSpec.OomScoreAdj': [100, { HostConfig: { OomScoreAdj: 100 } }],
  'TaskTemplate.ContainerSpec.OpenStdin': [true, { OpenStdin: true }],
  'TaskTemplate.ContainerSpec.Privileges': [
    {
      ...{ NoNewPrivileges: true, SELinuxContext: { Disable: true }, CredentialSpec: null },
      ...{ Seccomp: { Mode: 'unconfined' }, AppArmor: { Mode: 'disabled' } },
    },
    {
      HostConfig: {
        SecurityOpt: expect.arrayContaining([
          ...['no-new-privileges=true', 'label=disable', 'seccomp=unconfined', 'apparmor=unconfined'],
        ]),
      },
    },
  ],
  'TaskTemplate.ContainerSpec.ReadOnly': [true, { HostConfig: { ReadonlyRootfs: true } }],
  'TaskTemplate.ContainerSpec.StopGracePeriod': [2.5e9, { StopTimeout: 3 }],
  'TaskTemplate.ContainerSpec.StopSignal': ['SIGINT', { StopSignal: 'SIGINT' }],
  'TaskTemplate.ContainerSpec.Sysctls': [
    { 'net.core.somaxconn': '512' },
    { HostConfig: { Sysctls: { 'net.core.somaxconn': '512' } } },
  ],
  'TaskTemplate.ContainerSpec.TTY': [true, { Tty: true }],
  'TaskTemplate.ContainerSpec.Ulimits': [
    [{ Name: 'nofile', Soft: 100, Hard: 200 }],
    { HostConfig: { Ulimits: [{ Name: 'nofile', Soft: 100, Hard: 200 }] } },
  ],
  'TaskTemplate.ContainerSpec.User': ['1000:1000', { User: '1000:1000' }],
  'TaskTemplate.LogDriver': [
    { Name: 'json-file', Options: { 'max-size': '1m' } },
    { HostConfig: { LogConfig: { Type: 'json-file', Config: { 'max-size': '1m' } } } },
  ],
  'TaskTemplate.Resources.Limits.MemoryBytes': [64e6, { HostConfig: { Memory: 64e6 } }],
  'TaskTemplate.Resources.Reservations.MemoryBytes': [32e6, { HostConfig: { MemoryReservation: 32e6 } }],
  'TaskTemplate.Resources.Limits.Pids': [100, { HostConfig: { PidsLimit: 100 } }],
  'TaskTemplate.Resources.Limits.NanoCPUs': [5e8, { HostConfig: { NanoCpus: 5e8 } }],
};

/** Builds a specification from values and their paths. */
export function specWith(values: Record<string, unknown>): ServiceSpec {
  const spec: ServiceSpec = { Name: 'web', TaskTemplate: { ContainerSpec: { Image: 'web:1' } } };
  for (const [key, value] of Object.entries(values)) {
    const names = splitKeyPath(key);
    const last = names.pop()!;
    const parent = names.reduce<Record<string, unknown>>((at, name) => {
      at[name] ??= {};
      return at[name] as Record<string, unknown>;
    }, spec);
    parent[last] = value;
  }
  const labels = spec.TaskTemplate.ContainerSpec.Labels ?? {};
  if (typeof labels[CREATE_OPTIONS_LABEL] === 'object')
    labels[CREATE_OPTIONS_LABEL] = JSON.stringify(labels[CREATE_OPTIONS_LABEL]);
  return spec;
}
