/**
 * Keys of a compose service that the engine applies: each way to write them gives the right specification.
 */
import { expect, it } from 'vitest';
import type { TaskTemplate } from '../../../protocol/base/contract/spec.ts';
import { load, mistakes, withKeys } from './load-text.ts';

const taskOf = (texts: string | string[]): TaskTemplate => load(texts).services[0]!.TaskTemplate;
const container = (ContainerSpec: object) => ({ ContainerSpec });
const limits = (Limits: object) => ({ Resources: { Limits } });

it.each<[lines: string[], task: object]>([
  [['pids_limit: 100'], limits({ Pids: 100 })],
  [['mem_limit: 1k', 'cpus: 0.5'], limits({ MemoryBytes: 1024, NanoCPUs: 5e8 })],
  [['mem_reservation: 1k'], { Resources: { Reservations: { MemoryBytes: 1024 } } }],
  [['pids_limit: -1'], limits({ Pids: 0 })],
  [['pids_limit: 50', 'deploy: {resources: {limits: {pids: 50, memory: 1k}}}'], limits({ Pids: 50 })],
  [
    ['cap_add: [net_admin, CAP_CHOWN, NET_ADMIN]'],
    container({ CapabilityAdd: ['CAP_CHOWN', 'CAP_NET_ADMIN'] }),
  ],
  [['cap_drop: [ALL]'], container({ CapabilityDrop: ['ALL'] })],
  [
    ['privileged: true', 'pid: host', 'shm_size: 1m'],
    container({
      Labels: {
        ...{ 'com.docker.stack.namespace': 'st', 'shoal.pid': 'host' },
        ...{ 'shoal.privileged': 'true', 'shoal.shm-size': '1048576' },
      },
    }),
  ],
  [['privileged: false'], container({ Labels: { 'com.docker.stack.namespace': 'st' } })],
  [['tty: true', 'stdin_open: true'], container({ TTY: true, OpenStdin: true })],
  [['read_only: true'], container({ ReadOnly: true })],
  [['group_add: [1000, mail]'], container({ Groups: ['1000', 'mail'] })],
  [['sysctls: [net.core.somaxconn=1024]'], container({ Sysctls: { 'net.core.somaxconn': '1024' } })],
  [['sysctls: {net.ipv4.ip_forward: 1}'], container({ Sysctls: { 'net.ipv4.ip_forward': '1' } })],
  [
    ['extra_hosts: ["nas:10.0.0.9", "six=::1", "up:[::2]", "host:host-gateway"]'],
    container({ Hosts: ['10.0.0.9 nas', '::1 six', '::2 up', 'host-gateway host'] }),
  ],
  [['extra_hosts: {nas: 10.0.0.9}'], container({ Hosts: ['10.0.0.9 nas'] })],
  [
    ['security_opt: [no-new-privileges, label=disable, "seccomp:unconfined"]'],
    container({
      Privileges: {
        ...{ NoNewPrivileges: true, SELinuxContext: { Disable: true } },
        Seccomp: { Mode: 'unconfined' },
      },
    }),
  ],
  [
    ['logging: {driver: json-file, options: {max-size: 10m, max-file: 3}}'],
    { LogDriver: { Name: 'json-file', Options: { 'max-size': '10m', 'max-file': '3' } } },
  ],
  [['logging: {options: {max-size: 10m}}'], { LogDriver: { Name: '', Options: { 'max-size': '10m' } } }],
  [
    ['ulimits: {nproc: 9, nofile: {soft: 1, hard: 2}, memlock: {soft: -1, hard: -1}}'],
    container({
      Ulimits: [
        { Name: 'memlock', Soft: -1, Hard: -1 },
        { Name: 'nofile', Soft: 1, Hard: 2 },
        { Name: 'nproc', Soft: 9, Hard: 9 },
      ],
    }),
  ],
])('%j gives %j', (lines, task) => {
  expect(taskOf(withKeys(...lines))).toMatchObject(task);
});

it.each<[line: string, wrong: RegExp]>([
  ['pids_limit: many', /expected a whole number, or -1 for no limit, found 'many'$/],
  ['cap_add: [net admin]', /expected a capability such as NET_ADMIN, found 'net admin'$/],
  ['group_add: ["a b"]', /expected a group, found 'a b'$/],
  ['sysctls: [net.core.somaxconn]', /expected a value for net.core.somaxconn$/],
  ['extra_hosts: [nas]', /expected NAME:ADDRESS, found 'nas'$/],
  ['extra_hosts: {nas: }', /expected an address for each name, found a map$/],
  ['security_opt: ["seccomp:./profile.json"]', /profile.json: there is no such file$/],
  ['logging: {drivr: x}', /logging.drivr: unknown key; did you mean driver\?$/],
  ['pid: "container:db"', /pid: use the name of a service in this file; container names change$/],
  ['cpuset: all', /expected core numbers, such as '0-3' or '0,2', found 'all'$/],
  ['cpu_quota: half', /expected microseconds, or a duration such as 10ms, found 'half'$/],
  ['devices: [ttyUSB0]', /expected \/DEVICE or \/DEVICE:\/PATH, optionally with :r, found 'ttyUSB0'$/],
  ['devices: [{target: /dev/x}]', /expected source, the path of the device on the host$/],
  ['gpus: [{count: 1, device_ids: ["0"]}]', /count and device_ids are mutually exclusive; keep one$/],
  ['deploy: {resources: {reservations: {devices: [{count: 1}]}}}', /expected capabilities, such as \[gpu\]$/],
  ['blkio_config: {weight_device: [{path: /dev/x}]}', /expected path and weight$/],
  ['platform: "an old one"', /expected a platform such as linux\/arm64, found 'an old one'$/],
  ['ulimits: 5', /expected a map, such as nofile: 65536, found '5'$/],
  ['ulimits: {nofiles: 1}', /ulimits.nofiles: unknown limit; did you mean nofile\?$/],
  ['ulimits: {files: 1}', /ulimits.files: unknown limit; Docker has core, cpu, /],
  ['ulimits: {nofile: {soft: 1}}', /ulimits.nofile: expected both soft and hard$/],
  ['ulimits: {nofile: {soft: x, hard: 1}}', /ulimits.nofile.soft: expected a whole number/],
])('%s is refused', (line, wrong) => {
  expect(mistakes(withKeys(line))).toEqual([expect.stringMatching(wrong)]);
});

it('devices that are asked for in several ways are all requested', () => {
  const lines = [
    'devices: [vendor.com/class=one]',
    'gpus: [{driver: nvidia}]',
    'deploy: {resources: {reservations: {devices: [{capabilities: [tpu], count: all}]}}}',
  ];
  const create = taskOf(withKeys(...lines)).ContainerSpec.Labels?.['shoal.create'] ?? '';
  expect(JSON.parse(create).HostConfig.DeviceRequests).toEqual([
    { Driver: 'cdi', Count: 0, DeviceIDs: ['vendor.com/class=one'] },
    { Driver: 'nvidia', Count: -1, Capabilities: [['gpu']], Options: {} },
    { Driver: '', Count: -1, Capabilities: [['tpu']], Options: {} },
  ]);
});

it('a later compose file adds ulimits, and replaces those with the same name', () => {
  const files = ['{nofile: 1, nproc: 2}', '{nofile: 3}'].map((limits) => withKeys(`ulimits: ${limits}`));
  expect(taskOf(files).ContainerSpec['Ulimits']).toEqual([
    { Name: 'nofile', Soft: 3, Hard: 3 },
    { Name: 'nproc', Soft: 2, Hard: 2 },
  ]);
});
