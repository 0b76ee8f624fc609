/** Starts the DNS servers to compare, all with the same zone and on the same core, each at its own port. */
import { type ChildProcess, spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { z } from 'zod';
import { agentVariables, NODE_FLAGS } from '../../../cli/base/process/agent-process.ts';
import { freePorts } from '../../../cli/demo/ports.ts';
import { askUdp } from '../../dns/client.ts';
import { query } from '../../hostile/dns-packets.ts';
import { type Bed, BUSYBOX_IMAGE, ok, until } from '../../hosts/bed.ts';
import { run } from '../../hosts/run.ts';
import { ask } from '../engines.ts';
import type { Target } from './dnsperf.ts';
import type { Order, Told } from './subject.ts';
import { DOMAIN, ENDPOINTS, hostsFile, localData, names } from './zone.ts';

/** Debian packages of the needed commands. */
export const DNS_TOOLS = ['dnsperf', 'dnsmasq', 'unbound'] as const;

const SERVER_CORE = '0';
const START_MS = 20_000;
const ADDRESS = '127.0.0.1';

export interface Server extends Target {
  name: string;
  pid: number;
  stop(): void;
}

export interface Subject extends Server {
  order(order: Order): void;
  /** next message of the process */
  told(): Promise<Told>;
}

const start = (
  argv: readonly string[],
  stdio: 'ignore' | 'ipc' = 'ignore',
  env = process.env,
): ChildProcess =>
  spawn('taskset', ['--cpu-list', SERVER_CORE, ...argv], {
    env,
    stdio: ['ignore', 'ignore', 'inherit', stdio],
  });

/** Resolves when the server answers with every endpoint of a service. */
async function ready(name: string, child: ChildProcess, port: number): Promise<Server> {
  await until(`${name} answers`, START_MS, async () => {
    if (child.exitCode !== null) throw new Error(`${name} ended with ${child.exitCode}`);
    const reply = await askUdp(port, query(names[0] ?? DOMAIN), 200).catch(() => undefined);
    return reply?.answers.length === ENDPOINTS;
  });
  return { name, address: ADDRESS, port, pid: child.pid ?? 0, stop: () => void child.kill() };
}

/** Starts shoal's DNS with the agent's own Node flags and variables. */
export async function startSubject(way: 'shoal' | 'plain' = 'shoal'): Promise<Subject> {
  const subject = fileURLToPath(new URL('subject.ts', import.meta.url));
  const child = start([process.execPath, ...NODE_FLAGS, subject, way], 'ipc', agentVariables(process.env));
  const told = () => new Promise<Told>((resolve) => child.once('message', (said) => resolve(said as Told)));
  const first = await told();
  if (!('port' in first)) throw new Error('the DNS under test did not say its port');
  return { ...(await ready(way, child, first.port)), told, order: (order) => void child.send(order) };
}

export async function startDnsmasq(folder: string): Promise<Server> {
  const [port = 0] = await freePorts(1);
  writeFileSync(`${folder}/hosts`, hostsFile());
  const quiet = ['--conf-file=/dev/null', '--no-resolv', '--no-hosts', '--keep-in-foreground', '--user=root'];
  const zone = [`--addn-hosts=${folder}/hosts`, `--local=/${DOMAIN}/`, '--local-ttl=1'];
  const where = [`--port=${port}`, `--listen-address=${ADDRESS}`, '--bind-interfaces', '--pid-file='];
  return ready('dnsmasq', start(['dnsmasq', ...quiet, ...zone, ...where]), port);
}

export async function startUnbound(folder: string): Promise<Server> {
  const [port = 0] = await freePorts(1);
  const options = [
    `interface: ${ADDRESS}@${port}`,
    ...['num-threads: 1', 'do-daemonize: no', 'use-syslog: no', 'verbosity: 0', 'module-config: "iterator"'],
    ...['username: ""', 'chroot: ""', 'pidfile: ""', `directory: "${folder}"`, 'rrset-roundrobin: yes'],
    `local-zone: "${DOMAIN}." static`,
  ];
  writeFileSync(`${folder}/unbound.conf`, `server:\n  ${options.join('\n  ')}\n${localData()}\n`);
  return ready('unbound', start(['unbound', '-c', `${folder}/unbound.conf`]), port);
}

/**
 * Uses Docker's own resolver in a container of the bed's first host. Each service is an alias of five
 * containers.
 */
export async function startDocker(bed: Bed): Promise<Server> {
  const host = bed.host(1);
  const network = 'named';
  await ask(host, 'POST', '/networks/create', { Name: network });
  const EndpointsConfig = { [network]: { Aliases: names } };
  for (let i = 1; i <= ENDPOINTS; i++) {
    const body = {
      Image: BUSYBOX_IMAGE,
      HostConfig: { NetworkMode: network },
      NetworkingConfig: { EndpointsConfig },
    };
    await ask(host, 'POST', `/containers/create?name=named-${i}`, body);
    await ask(host, 'POST', `/containers/named-${i}/start`);
  }
  const { State } = pids.parse(await ask(host, 'GET', '/containers/named-1/json'));
  const pid = bed.enginePid(1);
  ok(await run(['taskset', '--all-tasks', '--pid', '--cpu-list', SERVER_CORE, `${pid}`]));
  return {
    ...{ name: 'docker', address: '127.0.0.11', port: 53, pid },
    exec: (argv) => bed.exec(1, ['nsenter', '--target', `${State.Pid}`, '--net', ...argv]),
    // The container ends with the bed.
    stop: () => {},
  };
}

const pids = z.object({ State: z.object({ Pid: z.number() }) });
