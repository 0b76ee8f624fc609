/** What shoal says about a domain or a published port is what a client gets there (rule E29). */
import { expect, it } from 'vitest';
import { longAlertBody } from '../../agent/drivers/notify/text.ts';
import { createStatusTally } from '../../agent/features/domains/answers.ts';
import { createStyle } from '../../cli/base/output/output.ts';
import { drawStatus } from '../../cli/commands/status.ts';
import { describeProblem } from '../../cli/follow/problem-text.ts';
import { parseAddressRange } from '../../protocol/base/addresses/range.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { DOMAINS_LABEL } from '../../protocol/base/formats/labels.ts';
import { STACK_LABEL } from '../../protocol/base/formats/spec.ts';
import { createRandom, randomBelow } from '../../protocol/base/random.ts';
import { publishHost } from '../../protocol/membership/verdict/self.ts';
import { EMPTY_OVERVIEW, nextOverview } from '../../protocol/views/overview/overview.ts';
import { overallStatus } from '../../protocol/views/overview/status.ts';
import type { ImageModel } from '../../sim/engine/engine.ts';
import { die } from '../../sim/engine/hands.ts';
import { boot, cutPower, type Host, killAgent } from '../../sim/machine/host.ts';
import { commandOk, heal, type Mesh, runFor, runUntilTrue, split, stateOf } from '../../sim/mesh/mesh.ts';
import { release, releaseMesh, service } from '../unit/mesh/releases.ts';
import { hostOf } from '../unit/mesh/scenario.ts';
import { openAddresses, reaches, tasksAround } from './whole/clients.ts';

const WORKS = { listens: { ports: [80], afterMs: 0 } };
const CRASHES = { exitMs: 1, exitCode: 1, healthyMs: null, listens: { ports: [], afterMs: 0 } };
/** The names of the clients' addresses, by those that shoal uses. */
const ADDRESSES = { 'shop.test': 'shop.test', '8080/tcp': 'port 8080' };

interface Shop {
  mesh: Mesh;
  /** the host that visitors arrive at, and the one that the operator asks */
  entrance: Host;
  asked: Host;
  /** has the database, and nothing else */
  far: Host;
  crashing: Set<string>;
  counter: ReturnType<typeof createStatusTally>;
  deploy(version: string): void;
}

function placed(spec: ServiceSpec, constraint: string): ServiceSpec {
  const TaskTemplate = { ...spec.TaskTemplate, Placement: { Constraints: [constraint] } };
  const Labels = { ...spec.Labels, [STACK_LABEL]: 'shop' };
  return { ...spec, Name: `shop_${spec.Name}`, Labels, TaskTemplate };
}

/**
 * `web` needs `db` and `api` for each answer, whether its file says so or not. The migration has ended for
 * good.
 */
function shopFile(version: string, replicas: number, isDeclared: boolean): ServiceSpec[] {
  const web = service(`web:${version}`, replicas, isDeclared ? 'shop_db:service_started' : undefined);
  web.Labels = { ...web.Labels, [DOMAINS_LABEL]: 'http://shop.test:80' };
  web.EndpointSpec = { Ports: [{ PublishedPort: 8080, TargetPort: 80 }] };
  const db = service('db:1');
  db.TaskTemplate.ContainerSpec.Mounts = [{ Type: 'volume', Source: 'shop_rows', Target: '/data' }];
  const others = [web, service('api:1'), service('migrate:1'), service('unused:1', 0)];
  return [placed(db, 'node.hostname==h3'), ...others.map((one) => placed(one, 'node.hostname!=h3'))];
}

function openShop(seed: number, replicas: number, isDeclared: boolean): Shop {
  const crashing = new Set(['web:broken']);
  function image(name: string): Partial<ImageModel> {
    if (name.startsWith('migrate')) return { exitMs: 500, exitCode: 0 };
    return crashing.has(name) ? CRASHES : WORKS;
  }
  const mesh = releaseMesh(4, { seed, image, range: parseAddressRange('10.208.0.0/21')! });
  const [asked, entrance, far] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3)];
  const deploy = (version: string) =>
    release(mesh, asked, shopFile(version, replicas, isDeclared), undefined, 'shop');
  deploy('1');
  runFor(mesh, 20_000);
  return { mesh, asked, entrance, far, crashing, counter: createStatusTally(), deploy };
}

function crash({ mesh, crashing }: Shop, image: string): () => void {
  crashing.add(image);
  for (const { engine } of mesh.hosts)
    for (const [name, { plan }] of engine.containers) if (plan.image === image) die(engine, name, 1);
  return () => crashing.delete(image);
}

function stop({ mesh, asked }: Shop, name: string): () => void {
  commandOk(mesh, asked, { command: 'stop', names: [name] });
  return () => commandOk(mesh, asked, { command: 'start', names: [name] });
}

function scaleToZero({ mesh, asked }: Shop, name: string): () => void {
  commandOk(mesh, asked, { command: 'scale', service: name, replicas: 0 });
  return () => commandOk(mesh, asked, { command: 'scale', service: name, replicas: 1 });
}

/** Each returns the function that repairs it. */
const OUTAGES: Record<string, (shop: Shop) => () => void> = {
  'dead host': ({ far }) => {
    cutPower(far);
    return () => boot(far);
  },
  'cut-off host': ({ mesh, far }) => {
    const others = mesh.hosts.filter((host) => host !== far);
    split(mesh, [far], others);
    return () => heal(mesh);
  },
  'crashing database': (shop) => crash(shop, 'db:1'),
  'crashing backend': (shop) => crash(shop, 'api:1'),
  'crashing front': (shop) => crash(shop, 'web:1'),
  'stopped database': (shop) => stop(shop, 'shop_db'),
  'database scaled to 0': (shop) => scaleToZero(shop, 'shop_db'),
  'stopped front': (shop) => stop(shop, 'shop_web'),
};

const STARTS: Record<string, (shop: Shop) => void> = {
  well: () => {},
  'host down': ({ mesh }) => cutPower(hostOf(mesh, 4)),
  'failed release': ({ deploy }) => deploy('broken'),
};

/** Returns the status that a client gets, or null if no task accepts its connection. */
function request({ mesh, entrance }: Shop, address: string): number | null {
  const open = openAddresses(mesh, entrance).find((one) => one.address === address);
  const task = open?.targets.find((target) => target.task)?.task;
  if (!task) return null;
  const listening = tasksAround(mesh, task.host).filter(({ seen }) => seen.listening?.includes(80));
  const answers = (name: string): boolean =>
    reaches(mesh, task, name, name) && listening.some(({ plan }) => plan.image === `${name}:1`);
  return answers('db') && answers('api') ? 200 : 500;
}

function pass(shop: Shop, seconds: number, perSecond: number, answer = request): void {
  const { counter } = shop;
  for (let second = 0; second < seconds; second++) {
    const status = perSecond > 0 ? answer(shop, 'shop.test') : null;
    const line = { domain: 'shop.test', method: 'GET', path: '/', size: 100, hasHung: false };
    for (let left = perSecond; left > 0; left--)
      counter.count({ ...line, status: status ?? 502, waited: status && 20 }, shop.mesh.world.now);
    if (perSecond > 0) shop.entrance.agent?.loop.post({ kind: 'requests', counts: counter.take() });
    runFor(shop.mesh, 1_000);
  }
}

function allowedFor(answer: number | null, isCounted: boolean): string[] {
  if (answer === null) return ['down', 'stopped'];
  if (answer === 200) return ['serving'];
  return [isCounted ? 'failing' : 'at-risk'];
}

/** Returns true if every client gets a good answer. */
function expectTruth(shop: Shop, hasVisitors: boolean): boolean {
  const state = stateOf(shop.asked);
  const status = overallStatus(state);
  const text = drawStatus(status, false, createStyle({}, {}));
  const answers = Object.entries(ADDRESSES).map(([name, address]) => {
    const answer = request(shop, address);
    const health = status.addresses?.find((one) => one.name === name)?.health;
    const allowed = allowedFor(answer, hasVisitors && name === 'shop.test');
    expect(allowed, `${name} answers ${answer}, and is called ${health}\n${text}`).toContain(health);
    const isNamed = text.split('\n\n')[0]!.includes(name);
    expect(isNamed, text).toBe(answer !== 200 && health !== 'stopped' && !status.isWell);
    return answer;
  });
  expect(nextOverview(state, EMPTY_OVERVIEW, 'exact').mesh.addresses).toMatchObject(
    status.addresses!.toSorted((a, b) => (a.name < b.name ? -1 : 1)),
  );
  for (const problem of status.troubles.filter(({ subject }) => subject.type === 'service'))
    expect(problem.addresses).toEqual(status.addresses);
  return answers.every((answer) => answer === 200);
}

const FIRST_SEED = Number(process.env['SHOAL_TEST_SEED'] ?? 0);
const SEED_COUNT = Number(process.env['SHOAL_TEST_SEEDS'] ?? 2 * Object.keys(OUTAGES).length);

const SCENARIOS = Array.from({ length: SEED_COUNT }, (_, at) => {
  const seed = FIRST_SEED + at;
  const random = createRandom(seed);
  const [outages, starts] = [Object.keys(OUTAGES), Object.keys(STARTS)];
  return {
    seed,
    outage: outages[seed % outages.length]!,
    perSecond: Math.floor(seed / outages.length) % 2 === 0 ? 1 + randomBelow(random, 5) : 0,
    start: starts[randomBelow(random, starts.length)]!,
    replicas: 1 + randomBelow(random, 2),
    isDeclared: randomBelow(random, 2) === 0,
  };
});

it.each(SCENARIOS)(
  'seed $seed: $outage after $start, with $perSecond requests a second',
  ({ seed, outage, perSecond, start, replicas, isDeclared }) => {
    const shop = openShop(seed, replicas, isDeclared);
    const hasVisitors = perSecond > 0;
    STARTS[start]!(shop);
    pass(shop, 20, perSecond);
    expect(expectTruth(shop, hasVisitors)).toBe(true);

    const repair = OUTAGES[outage]!(shop);
    pass(shop, 40, perSecond);
    expect(expectTruth(shop, hasVisitors)).toBe(false);

    repair();
    pass(shop, 70, perSecond);
    expect(expectTruth(shop, hasVisitors)).toBe(true);
  },
  60_000,
);

const healthOf = ({ asked }: Shop): Record<string, string> =>
  Object.fromEntries(overallStatus(stateOf(asked)).addresses!.map(({ name, health }) => [name, health]));

it('a database is not at risk for the services that depend on it, nor for another stack', () => {
  const shop = openShop(1, 1, true);
  const [db, ...others] = shopFile('1', 1, true);
  const EndpointSpec = { Ports: [{ PublishedPort: 5432, TargetPort: 80, PublishMode: 'host' as const }] };
  release(shop.mesh, shop.asked, [{ ...db!, EndpointSpec }, ...others], undefined, 'shop');
  release(shop.mesh, shop.asked, [service('web:broken')]);
  pass(shop, 20, 0);
  crash(shop, 'web:1');
  pass(shop, 20, 0);
  expect(healthOf(shop)).toEqual({ 'shop.test': 'down', '8080/tcp': 'down', '5432/tcp': 'serving' });
  cutPower(shop.far);
  pass(shop, 40, 0);
  expect(healthOf(shop)['5432/tcp']).toBe('down');
});

it('a domain whose requests succeed without its database is at risk, and does not fail', () => {
  const shop = openShop(1, 1, true);
  cutPower(shop.far);
  pass(shop, 40, 5, () => 200);
  expect(healthOf(shop)).toEqual({ 'shop.test': 'at-risk', '8080/tcp': 'at-risk' });
});

it('a domain fails by its requests although all tasks are healthy, and serves again with good answers', () => {
  const shop = openShop(1, 1, true);
  pass(shop, 60, 5);
  pass(shop, 20, 5, () => 500);
  expect(healthOf(shop)['shop.test']).toBe('failing');
  pass(shop, 20, 5);
  expect(healthOf(shop)['shop.test']).toBe('serving');
});

it('a helper that is stopped puts nothing at risk, and a service that is scaled to 0 is not down', () => {
  const shop = openShop(1, 1, true);
  stop(shop, 'shop_api');
  pass(shop, 10, 0);
  expect(healthOf(shop)).toEqual({ 'shop.test': 'serving', '8080/tcp': 'serving' });
  scaleToZero(shop, 'shop_web');
  pass(shop, 10, 0);
  expect(healthOf(shop)).toEqual({ 'shop.test': 'stopped', '8080/tcp': 'stopped' });
});

it('an alert and the problem of a service name the addresses of its stack', () => {
  const shop = openShop(1, 1, true);
  const value = { kind: 'webhook', url: 'https://ops.test/secret' };
  commandOk(shop.mesh, shop.asked, { command: 'putObject', type: 'target', name: 'ops', value });
  cutPower(shop.far);
  const { received } = shop.mesh.world.outside;
  runUntilTrue(shop.mesh, 180_000, () => received.length > 0);
  const outage = 'shop.test, port 8080/tcp are at risk: shop_db has no healthy task';
  expect(longAlertBody(received[0]!.message).split('\n')[0]).toBe(outage);
  const problem = overallStatus(stateOf(shop.asked)).troubles.find(
    ({ subject }) => subject.name === 'shop_db',
  );
  expect(describeProblem(problem!, createStyle({}, {}))).toContain(outage);
});

it('a port is down once another program holds it on every host', () => {
  const shop = openShop(1, 1, true);
  for (const host of shop.mesh.hosts) {
    expect(healthOf(shop)['8080/tcp']).toBe('serving');
    const state = stateOf(host);
    state.network.up = { ...state.network.up!, blocked: ['port 8080/tcp is not open: nginx is using it'] };
    publishHost(state);
    pass(shop, 2, 0);
  }
  expect(healthOf(shop)).toEqual({ 'shop.test': 'serving', '8080/tcp': 'down' });
});

it('tasks that no agent confirms put their addresses at risk', () => {
  const shop = openShop(1, 1, true);
  killAgent(shop.far);
  pass(shop, 20, 0);
  expect(healthOf(shop)).toEqual({ 'shop.test': 'at-risk', '8080/tcp': 'at-risk' });
});

it.each([
  [81, 80, 'down', 'serving'],
  [80, 81, 'serving', 'down'],
])(
  'a program on port 80, behind a domain for %i and a port for %i',
  (routed, TargetPort, ofDomain, ofPort) => {
    const shop = openShop(1, 1, true);
    const Labels = { [DOMAINS_LABEL]: `http://blog.test:${routed}` };
    const EndpointSpec = { Ports: [{ PublishedPort: 9090, TargetPort }] };
    release(shop.mesh, shop.asked, [{ ...service('blog:1', 2), Labels, EndpointSpec }]);
    pass(shop, 90, 0);
    expect(healthOf(shop)).toMatchObject({ 'blog.test': ofDomain, '9090/tcp': ofPort });
  },
);

it('status names the addresses that fail while the database is starting', () => {
  const shop = openShop(1, 1, true);
  pass(shop, 20, 0);
  const repair = stop(shop, 'shop_db');
  pass(shop, 20, 0);
  repair();
  const texts: string[] = [];
  for (let looks = 0; looks < 100; looks++) {
    const text = drawStatus(overallStatus(stateOf(shop.asked)), false, createStyle({}, {}));
    if (text.includes('tasks are starting')) texts.push(text);
    runFor(shop.mesh, 100);
  }
  expect(texts).not.toEqual([]);
  for (const text of texts) expect(text).toMatch(/^shop\.test.* 8080\/tcp are at risk/);
});
