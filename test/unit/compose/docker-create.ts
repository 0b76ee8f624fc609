/**
 * Records what the docker CLI sends to an engine for options of containers, in `docker-create.json`. The
 * engine is a small server on a socket of its own, which only notes the body of the create call. Run it again
 * after a change of `FLAGS`:
 *
 *     node test/unit/compose/docker-create.ts
 */

import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

/** Lines of a compose service, and the flags of `docker create` that mean the same. */
const FLAGS: [lines: string, flags: string[]][] = [
  ['annotations: {a: b}', ['--annotation', 'a=b']],
  ['blkio_config: {weight: 300}', ['--blkio-weight', '300']],
  [
    'blkio_config: {weight_device: [{path: /dev/sda, weight: 400}]}',
    ['--blkio-weight-device', '/dev/sda:400'],
  ],
  ['blkio_config: {device_read_bps: [{path: /dev/sda, rate: 12mb}]}', ['--device-read-bps', '/dev/sda:12mb']],
  [
    'blkio_config: {device_write_bps: [{path: /dev/sda, rate: 1024}]}',
    ['--device-write-bps', '/dev/sda:1024'],
  ],
  ['blkio_config: {device_read_iops: [{path: /dev/sda, rate: 120}]}', ['--device-read-iops', '/dev/sda:120']],
  ['blkio_config: {device_write_iops: [{path: /dev/sda, rate: 30}]}', ['--device-write-iops', '/dev/sda:30']],
  ['cap_add: [CAP_NET_ADMIN]', ['--cap-add', 'CAP_NET_ADMIN']],
  ['cap_drop: [ALL]', ['--cap-drop', 'ALL']],
  ['cgroup: host', ['--cgroupns', 'host']],
  ['cgroup_parent: /shop', ['--cgroup-parent', '/shop']],
  ['cpu_period: 50000', ['--cpu-period', '50000']],
  ['cpu_quota: 25000', ['--cpu-quota', '25000']],
  ['cpu_rt_period: 1ms', ['--cpu-rt-period', '1000']],
  ['cpu_rt_runtime: 95000', ['--cpu-rt-runtime', '95000']],
  ['cpu_shares: 73', ['--cpu-shares', '73']],
  ['cpus: 0.5', ['--cpus', '0.5']],
  ['cpuset: 0-1', ['--cpuset-cpus', '0-1']],
  ['device_cgroup_rules: ["c 1:3 mr"]', ['--device-cgroup-rule', 'c 1:3 mr']],
  ['devices: [/dev/null]', ['--device', '/dev/null']],
  ['devices: ["/dev/null:/dev/nothing:r"]', ['--device', '/dev/null:/dev/nothing:r']],
  ['devices: [vendor.com/class=one]', ['--device', 'vendor.com/class=one']],
  ['domainname: example.org', ['--domainname', 'example.org']],
  ['extra_hosts: ["nas:10.0.0.9"]', ['--add-host', 'nas:10.0.0.9']],
  ['gpus: all', ['--gpus', 'all']],
  ['gpus: [{count: 2}]', ['--gpus', '2']],
  ['gpus: [{device_ids: ["0", "3"]}]', ['--gpus', '"device=0,3"']],
  ['group_add: [mail]', ['--group-add', 'mail']],
  ['hostname: box', ['--hostname', 'box']],
  ['init: true', ['--init']],
  ['ipc: host', ['--ipc', 'host']],
  ['ipc: shareable', ['--ipc', 'shareable']],
  [
    'logging: {driver: json-file, options: {max-size: 1m}}',
    ['--log-driver', 'json-file', '--log-opt', 'max-size=1m'],
  ],
  ['mac_address: 02:42:ac:11:00:09', ['--mac-address', '02:42:ac:11:00:09']],
  ['mem_limit: 64m', ['--memory', '64m']],
  ['mem_reservation: 32m', ['--memory-reservation', '32m']],
  ['mem_swappiness: 10', ['--memory-swappiness', '10']],
  ['memswap_limit: 128m', ['--memory-swap', '128m']],
  ['memswap_limit: -1', ['--memory-swap', '-1']],
  ['oom_kill_disable: true', ['--oom-kill-disable']],
  ['oom_score_adj: -100', ['--oom-score-adj', '-100']],
  ['pid: host', ['--pid', 'host']],
  ['pids_limit: 50', ['--pids-limit', '50']],
  ['platform: linux/amd64', ['--platform', 'linux/amd64']],
  ['privileged: true', ['--privileged']],
  ['read_only: true', ['--read-only']],
  ['runtime: runsc', ['--runtime', 'runsc']],
  ['security_opt: [no-new-privileges]', ['--security-opt', 'no-new-privileges']],
  ['security_opt: ["no-new-privileges:true"]', ['--security-opt', 'no-new-privileges:true']],
  ['security_opt: ["label=disable"]', ['--security-opt', 'label=disable']],
  ['security_opt: ["label:type:svirt_t"]', ['--security-opt', 'label:type:svirt_t']],
  ['security_opt: ["seccomp:unconfined"]', ['--security-opt', 'seccomp:unconfined']],
  ['security_opt: ["seccomp:profile.json"]', ['--security-opt', 'seccomp:profile.json']],
  ['security_opt: ["apparmor=mine"]', ['--security-opt', 'apparmor=mine']],
  ['security_opt: ["systempaths=unconfined"]', ['--security-opt', 'systempaths=unconfined']],
  ['shm_size: 1m', ['--shm-size', '1m']],
  ['stdin_open: true', ['--interactive']],
  ['stop_grace_period: 5s', ['--stop-timeout', '5']],
  ['stop_signal: SIGINT', ['--stop-signal', 'SIGINT']],
  ['storage_opt: {size: 1G}', ['--storage-opt', 'size=1G']],
  ['sysctls: {net.core.somaxconn: 512}', ['--sysctl', 'net.core.somaxconn=512']],
  ['tmpfs: ["/run:size=1m"]', ['--tmpfs', '/run:size=1m']],
  ['tty: true', ['--tty']],
  ['ulimits: {nofile: {soft: 1, hard: 2}}', ['--ulimit', 'nofile=1:2']],
  ['user: "1000"', ['--user', '1000']],
  ['userns_mode: host', ['--userns', 'host']],
  ['uts: host', ['--uts', 'host']],
  ['working_dir: /srv', ['--workdir', '/srv']],
];

/** The last create call, with its query. */
let made: Record<string, unknown> = {};

async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
  let body = '';
  for await (const chunk of request) body += chunk;
  const url = new URL(request.url ?? '', 'http://engine');
  const isCreate = url.pathname.endsWith('/containers/create');
  if (isCreate) made = { ...JSON.parse(body), ...Object.fromEntries(url.searchParams) };
  response.setHeader('Api-Version', '1.50');
  response.setHeader('Ostype', 'linux');
  response.setHeader('Content-Type', 'application/json');
  response.statusCode = isCreate ? 201 : 200;
  response.end(JSON.stringify(isCreate ? { Id: 'a'.repeat(64), Warnings: [] } : {}));
}

/** The parts of `wanted` that are not in `usual`. */
function difference(wanted: unknown, usual: unknown): unknown {
  if (JSON.stringify(wanted) === JSON.stringify(usual)) return undefined;
  const isMap = (value: unknown) => typeof value === 'object' && value !== null && !Array.isArray(value);
  if (!isMap(wanted) || !isMap(usual)) return wanted;
  return Object.fromEntries(
    Object.entries(wanted as object).flatMap(([key, value]) => {
      const part = difference(value, Reflect.get(usual as object, key));
      return part === undefined ? [] : [[key, part]];
    }),
  );
}

const folder = mkdtempSync(join(tmpdir(), 'shoal-create-'));
const socket = join(folder, 'engine.sock');
const server = createServer((request, response) => void answer(request, response)).listen(socket);
await once(server, 'listening');
const create = async (flags: string[]): Promise<Record<string, unknown>> => {
  const env = { PATH: process.env['PATH'], DOCKER_CONFIG: folder };
  await promisify(execFile)('docker', ['-H', `unix://${socket}`, 'create', ...flags, 'busybox'], {
    env,
    cwd: folder,
  });
  return made;
};
writeFileSync(join(folder, 'profile.json'), '{"defaultAction": "SCMP_ACT_ALLOW"}');
const usual = await create([]);
const recorded: Record<string, unknown> = {};
for (const [lines, flags] of FLAGS) recorded[lines] = difference(await create(flags), usual);
writeFileSync(new URL('docker-create.json', import.meta.url), `${JSON.stringify(recorded, null, 2)}\n`);
server.close();
server.closeAllConnections();
rmSync(folder, { recursive: true });
