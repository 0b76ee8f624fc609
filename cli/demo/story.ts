/** `npm start -- --once`: runs the scripted steps: resolve, fetch, restart, lose a host, heal. */

import { durationText } from '../../protocol/base/text/duration-text.ts';
import { createClient } from '../connection/client/client.ts';
import { shoalOn } from './command.ts';
import { cutPower } from './power.ts';
import type { Host, Run } from './run.ts';
import {
  COUNTER,
  type Endpoint,
  fetchTask,
  type Reply,
  resolveName,
  resolveTasks,
  SERVICE,
  urlOf,
} from './service.ts';
import type { Step } from './steps.ts';
import { until } from './wait.ts';

const REPLICAS = 3;
const SERVE_MS = 30_000;
const HEAL_MS = 60_000;

interface Served extends Endpoint, Reply {}

export const runScripted = async (run: Run, step: Step, signal: AbortSignal): Promise<void> => {
  let served: Served[] = [];
  let lost: Host | undefined;
  let lostAt = 0;
  await step('resolve', async () => {
    await Promise.all(run.hosts.map((host) => resolvesAll(host, signal)));
    return `${SERVICE}: DNS lists all ${REPLICAS} tasks on each of the ${run.hosts.length} hosts`;
  });
  await step('fetch', async () => {
    served = await until('every task answers over HTTP', SERVE_MS, signal, () => fetchAll(run.hosts[0]));
    return served.map((one) => `${one.task} on ${one.host} (${urlOf(one)})`).join(', ');
  });
  await step('restart', () => checkCountPersists(run, signal));
  await step('lose', async () => {
    // Prefer the host that created the mesh, to show that it is not a master.
    lost = run.hosts.find(({ name }) => served.some(({ host }) => host === name));
    if (!lost) throw new Error('no host runs a task');
    lostAt = performance.now();
    const count = await cutPower(run, lost);
    return `${lost.name} has lost power: its agent and ${count} task${count === 1 ? '' : 's'} were killed at once`;
  });
  const left = run.hosts.filter((host) => host !== lost);
  let cleanAt = lostAt;
  await step('heal', async () => {
    await until(`${REPLICAS} of ${REPLICAS} tasks are serving again`, HEAL_MS, signal, async () => {
      if (await anyNamesDead(left)) cleanAt = performance.now();
      return isHealed(left);
    });
    return `${REPLICAS} of ${REPLICAS} tasks are serving again on ${left.map(({ name }) => name).join(' and ')}, ${durationText(performance.now() - lostAt)} after the loss`;
  });
  await step('names', async () => {
    const told = await Promise.all(left.map((host) => checkNames(host, left)));
    return `DNS of ${left.map(({ name }) => name).join(' and ')} has dropped the lost tasks (after ${durationText(cleanAt - lostAt)}); all ${told.reduce((sum, count) => sum + count, 0)} endpoints that it lists answer`;
  });
};

const resolvesAll = (host: Host, signal: AbortSignal): Promise<unknown> =>
  until(`${host.name}'s DNS lists ${REPLICAS} tasks`, SERVE_MS, signal, async () => {
    const [endpoints, addresses] = await Promise.all([resolveTasks(host.dnsPort), resolveName(host.dnsPort)]);
    return endpoints.length === REPLICAS && addresses.length > 0 ? true : undefined;
  });

/** Fetches every task that DNS names. Undefined until all replicas answer, each under its own name. */
const fetchAll = async (host: Host | undefined): Promise<Served[] | undefined> => {
  const endpoints = host ? await resolveTasks(host.dnsPort) : [];
  const served = await Promise.all(endpoints.map(async (at) => ({ ...at, ...(await fetchTask(at)) })));
  const names = new Set(served.map(({ task }) => task));
  const sorted = served.sort((one, other) => one.task.localeCompare(other.task));
  return names.size === REPLICAS && served.length === REPLICAS ? sorted : undefined;
};

/**
 * True if nothing answers at the endpoint. Its address alone proves nothing, since engines reuse addresses.
 */
const isDead = (named: Endpoint): Promise<boolean> =>
  fetchTask(named).then(
    () => false,
    () => true,
  );

const anyNamesDead = async (hosts: readonly Host[]): Promise<boolean> => {
  const named = (await Promise.all(hosts.map(({ dnsPort }) => resolveTasks(dnsPort)))).flat();
  return (await Promise.all(named.map(isDead))).includes(true);
};

/** True if every remaining host names and lists all replicas on remaining hosts, and all of them answer. */
const isHealed = async (left: readonly Host[]): Promise<true | undefined> => {
  for (const host of left) {
    const served = await fetchAll(host);
    if (!served?.every((one) => left.some(({ name }) => name === one.host))) return undefined;
    const { data: tasks } = await createClient(host.socket).call('GET /tasks', {});
    const running = tasks.filter(
      ({ service, state, host: on }) =>
        service === 'demo_web' && state === 'running' && left.some(({ name }) => name === on),
    );
    if (running.length !== REPLICAS) return undefined;
  }
  return true;
};

/**
 * Fetches every endpoint that the host's DNS names and returns their number. Throws if one is dead or on the
 * lost host.
 */
const checkNames = async (host: Host, left: readonly Host[]): Promise<number> => {
  const endpoints = await resolveTasks(host.dnsPort);
  if (endpoints.length !== REPLICAS) throw new Error(`${host.name}'s DNS lists ${endpoints.length} tasks`);
  for (const named of endpoints) {
    const { task, host: on } = await fetchTask(named);
    if (!left.some(({ name }) => name === on)) throw new Error(`${host.name}'s DNS lists ${task} on ${on}`);
  }
  return endpoints.length;
};

const VISITS = 3;
const COUNTER_SERVE_MS = 30_000;

/**
 * Shows that the data of a service outlives its containers. Visits the counter, gives its task a new
 * container, and visits it again. Throws if the count has not gone on.
 */
const checkCountPersists = async (run: Run, signal: AbortSignal): Promise<string> => {
  let before = 0;
  for (let visit = 0; visit < VISITS; visit++) before = (await visitCounter(run, signal)).visit;
  await shoalOn(run, ['restart', 'demo_counter']);
  const { task, host, visit: after } = await visitCounter(run, signal);
  if (after !== before + 1)
    throw new Error(`${task} counted ${before} visits, and ${after} after its restart`);
  return `${task} on ${host} counted ${before} visits; its new container found them in the volume and counts ${after}`;
};

const visitCounter = (run: Run, signal: AbortSignal): Promise<Required<Reply>> =>
  until('the counter answers over HTTP', COUNTER_SERVE_MS, signal, async () => {
    const [endpoint] = await resolveTasks(run.hosts[0]?.dnsPort ?? 0, COUNTER);
    const reply = endpoint && (await fetchTask(endpoint));
    return reply?.visit === undefined ? undefined : { ...reply, visit: reply.visit };
  });
