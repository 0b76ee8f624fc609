/**
 * Two agents on loopback, one of them under load. The other host, clients of the socket and DNS clients check
 * that everybody is served as usual.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { type Client, createClient } from '../../cli/connection/client/client.ts';
import { freePorts } from '../../cli/demo/ports.ts';
import type { HostState } from '../../protocol/base/contract/api.ts';
import { createHost, type Host, inviteOf, on, spawnAgent, until } from '../cli/hosts.ts';
import { askTcp, askUdp } from '../dns/client.ts';
import { framed, query } from './dns-packets.ts';

export { endAll } from '../cli/hosts.ts';

export interface Agent {
  host: Host;
  client: Client;
  pid: number;
  dns: number;
  http: number;
  /** what it wrote on stderr */
  log: () => string;
}

export interface Bed {
  /** the agent under attack */
  victim: Agent;
  witness: Agent;
}

const LOOK_MS = 150;
/** Longest wait for an answer. A busy machine is slow without any attack. */
const DEADLINE_MS = 120_000;
/**
 * Memory in MB that an attack may cost. V8 frees memory late, so this is far above what is really held;
 * without limits the same attacks cost hundreds, and more the longer they last.
 */
export const GROWTH_MB = 100;
const MB = 1024 * 1024;

export async function startBed(name: string, listen = '127.0.0.1'): Promise<Bed> {
  const [victim, witness] = await Promise.all([
    startAgent(`${name}-victim`, listen),
    startAgent(`${name}-witness`, '127.0.0.1'),
  ]);
  expect(await on(victim.host, 'init')).toMatchObject({ code: 0 });
  expect(await on(witness.host, 'join', await inviteOf(victim.host))).toMatchObject({ code: 0 });
  await until('both hosts see each other', async () => {
    const seen = await Promise.all([statesOf(victim), statesOf(witness)]);
    return seen.every((states) => states.length === 2 && states.every((state) => state === 'alive'));
  });
  return { victim, witness };
}

async function startAgent(name: string, listen: string): Promise<Agent> {
  const host = await createHost(name);
  const [dns = 0, http = 0] = await freePorts(2);
  const where = [
    ...['--socket', host.socket, '--listen', `${listen}:${host.port}`, '--advertise', listen],
    ...['--http', `127.0.0.1:${http}`, '--dns', 'none', '--dns', `127.0.0.1:${dns}`],
  ];
  const child = spawnAgent(host, where);
  let log = '';
  child.stderr?.on('data', (chunk: Buffer) => {
    log += chunk.toString();
  });
  const client = createClient(host.socket);
  await until(`${name} answers`, async () => !!(await client.call('GET /ping', {})));
  return { host, client, pid: child.pid ?? 0, dns, http, log: () => log };
}

async function statesOf({ client }: Agent): Promise<HostState[]> {
  const { data } = await client.call('GET /hosts', { deadlineMs: DEADLINE_MS });
  return data.map(({ state }) => state);
}

export interface Vitals {
  /** resident memory */
  rssMb: number;
  descriptors: number;
}

export function vitalsOf({ pid }: Agent): Vitals {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  const rssKb = Number(/VmRSS:\s+(\d+)/.exec(status)?.[1]);
  return { rssMb: (rssKb * 1024) / MB, descriptors: readdirSync(`/proc/${pid}/fd`).length };
}

/** File descriptors of the victim's own work and of its honest clients. */
export const SPARE = 30;

/**
 * Waits until the victim has at most this many descriptors more than before the attack. Counting the
 * attacker's sockets would not do: some were never accepted by a busy victim.
 */
export const untilItHolds = (most: number, { victim }: Bed, before: Vitals): Promise<void> =>
  expect
    .poll(() => vitalsOf(victim).descriptors - before.descriptors, { timeout: 180_000 })
    .toBeLessThanOrEqual(most);

/** Measurements during an attack. */
export interface Watched {
  before: Vitals;
  /** the highest of each */
  peak: Vitals;
  /** checks in which every question was answered */
  looks: number;
  slowestMs: number;
  /** what went wrong, one line each */
  troubles: string[];
}

/** Resolves once the victim has served everybody again, however long a busy machine takes for it. */
type Served = () => Promise<void>;

/** Runs the attack, and uses the victim as its owners do until the attack is over. */
export async function under(bed: Bed, attack: (served: Served) => Promise<unknown>): Promise<Watched> {
  const before = vitalsOf(bed.victim);
  const watched: Watched = { before, peak: { ...before }, looks: 0, slowestMs: 0, troubles: [] };
  let isOver = false;
  const served = (): Promise<void> => {
    // The look that is under way may have begun before the attack.
    const enough = watched.looks + 2;
    return until('everybody was served', async () => watched.looks >= enough);
  };
  const running = attack(served).finally(() => {
    isOver = true;
  });
  // An attack may fail during a look, when nothing waits for it yet.
  running.catch(() => undefined);
  do await look(bed, watched).then(() => sleep(LOOK_MS));
  while (!isOver);
  await running;
  return watched;
}

async function look(bed: Bed, watched: Watched): Promise<void> {
  const { victim, witness } = bed;
  const began = performance.now();
  const trouble = (what: string) => (error: unknown) =>
    void watched.troubles.push(`${what}: ${String(error)}`);
  const set = { look: String(watched.looks) };
  const params = { host: victim.host.name };
  await Promise.all([
    victim.client
      .call('POST /hosts/:host/labels', { params, body: { set }, deadlineMs: DEADLINE_MS })
      .catch(trouble('command')),
    // On a busy machine an attack fills the socket's buffer, and the kernel drops honest questions too.
    askUdp(victim.dns, query(`${victim.host.name}.hosts.shoal.internal`), DEADLINE_MS, '127.0.0.1', 5_000)
      .then(({ answers }) => {
        if (answers?.length !== 1) throw new Error('no answer in it');
      })
      .catch(trouble('DNS over UDP')),
    askTcp(victim.dns, [framed(query('shoal.internal'))], 1)
      .then((replies) => {
        if (replies.length !== 1) throw new Error('hung up');
      })
      .catch(trouble('DNS over TCP')),
    ...[victim, witness].map((agent) =>
      statesOf(agent)
        .then((states) => {
          if (states.some((state) => state !== 'alive' && state !== 'suspect'))
            throw new Error(states.join());
        })
        .catch(trouble(`hosts as ${agent.host.name} sees them`)),
    ),
  ]);
  watched.slowestMs = Math.max(watched.slowestMs, performance.now() - began);
  watched.looks += 1;
  const now = vitalsOf(victim);
  watched.peak.rssMb = Math.max(watched.peak.rssMb, now.rssMb);
  watched.peak.descriptors = Math.max(watched.peak.descriptors, now.descriptors);
}

/** Checks that honest clients got every answer and that the descriptors are free again. */
export async function expectUnharmed(bed: Bed, watched: Watched, growthMb = GROWTH_MB): Promise<void> {
  if (process.env['HOSTILE_SHOW'])
    console.info(bed.victim.host.name, JSON.stringify(watched), JSON.stringify(vitalsOf(bed.victim)));
  expect(watched.troubles).toEqual([]);
  expect(watched.looks).toBeGreaterThan(0);
  expect(watched.peak.rssMb - watched.before.rssMb).toBeLessThan(growthMb);
  await until(
    'descriptors come back',
    async () => vitalsOf(bed.victim).descriptors <= watched.before.descriptors + 20,
  );
  await expect.poll(() => statesOf(bed.witness), { timeout: 180_000 }).toEqual(['alive', 'alive']);
}
