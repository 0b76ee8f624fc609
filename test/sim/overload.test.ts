/**
 * Slow hosts do the same work, only later. All times are virtual. `SHOAL_TEST_SEEDS` sets the number of
 * seeds.
 */

import { describe, expect, it } from 'vitest';
import { createRandom, hash32, randomBelow } from '../../protocol/base/random.ts';
import { entriesOf } from '../../protocol/rows/records/table.ts';
import { running } from '../../sim/engine/engine.ts';
import { cutPower, type Host, stallMain } from '../../sim/machine/host.ts';
import { deploy, runFor, serviceSpec, stateOf } from '../../sim/mesh/mesh.ts';
import type { Costs } from '../../sim/run/costs.ts';
import { type Crowd, createCrowd, deployCounted, playDeploy, type Stack } from '../../sim/run/overload.ts';

const SEEDS = Array.from({ length: Number(process.env.SHOAL_TEST_SEEDS ?? 3) }, (_, at) => at + 1);
const LAST_HOSTS = ['well', 'down', 'new'] as const;

/** Returns a function that draws whole numbers between two limits, both included. */
function drawsOf(name: string): (least: number, most: number) => number {
  const random = createRandom(hash32(name));
  return (least, most) => least + randomBelow(random, most - least + 1);
}

/**
 * Any three seeds in a row have each state of the last host, both shapes of a stack, and equal and different
 * speeds.
 */
function inputOf(seed: number, maxTasks: number): Crowd & Stack {
  const draw = drawsOf(`overload ${seed}`);
  const slowest = draw(0, 2) === 0 ? draw(1, 12) : 12;
  const isEqual = seed % 4 < 2;
  const shares = Array.from({ length: draw(4, 10) }, () => 1 / (isEqual ? slowest : draw(1, slowest)));
  const tasks = draw(maxTasks / 2, maxTasks);
  const replicas = seed % 2 === 0 ? tasks : draw(1, 3);
  const hasOwnImages = draw(0, 1) === 0;
  return {
    seed,
    shares,
    hasOwnImages,
    lastHost: LAST_HOSTS[seed % 3]!,
    services: Math.ceil(tasks / replicas),
    replicas,
  };
}

const shown = (...facts: unknown[]): string =>
  JSON.stringify(facts, (_key, value) => (typeof value === 'number' ? Number(value.toFixed(3)) : value));

function expectStartedOnce(costs: Costs, input: unknown): void {
  expect(costs, shown(input, costs)).toMatchObject({ isPlaced: true, starts: costs.tasks });
}

describe.each(SEEDS)('a deploy on slow hosts, with seed %i', (seed) => {
  const input = inputOf(seed, 160);
  let played: Costs | undefined;
  const play = (): Costs => (played ??= playDeploy(input));

  it('starts each task once, with at most 1.1 bids', () => {
    const costs = play();
    expectStartedOnce(costs, input);
    expect(costs.bids, shown(input, costs)).toBeLessThanOrEqual(1.1 * costs.tasks);
  });

  it('takes at most 2.2 times as long at half the speed', () => {
    const slow = play();
    const fast = playDeploy({ ...input, shares: input.shares.map((share) => 2 * share) });
    expect(slow.isPlaced && fast.isPlaced, shown(input, slow, fast)).toBe(true);
    expect(slow.tookMs / fast.tookMs, shown(input, slow, fast)).toBeLessThanOrEqual(2.2);
  });

  it('costs at most 2.2 times the work for twice the services', () => {
    const draw = drawsOf(`services ${seed}`);
    const small = { ...input, services: draw(20, 35), replicas: draw(1, 3) };
    const few = playDeploy(small);
    const many = playDeploy({ ...small, services: 2 * small.services });
    expect(few.isPlaced && many.isPlaced, shown(small, few, many)).toBe(true);
    expect(many.workMs / few.workMs, shown(small, few, many)).toBeLessThanOrEqual(2.2);
  });

  it('leaves under 5 % of the rows to repair', () => {
    const costs = play();
    expect(costs.repairedRows / costs.receivedRows, shown(input, costs)).toBeLessThan(0.05);
    expect(costs.isPlaced, shown(input, costs)).toBe(true);
  });
});

/** The host stays alive for the others, but never learns of the deploy. */
function dropRows(host: Host): void {
  const { loop } = host.agent!;
  const { post } = loop;
  loop.post = (event) => {
    if (event.kind !== 'message' || event.message.type !== 'rows') post(event);
  };
}

const stall = (host: Host): void => stallMain(host, 3_600_000);
const SILENCES = [cutPower, stall, dropRows];

it.each(SEEDS)('a silent winner costs one further bid for each of its slots, with seed %i', (seed) => {
  const drawn = inputOf(seed, 60);
  // With equal loads, each host is to win an equal part.
  const input = { ...drawn, cpuMilles: drawn.shares.map(() => 100) };
  const mesh = createCrowd(input);
  const hosts = mesh.hosts.filter(({ agent }) => agent).length;
  const silence = SILENCES[(seed + Math.floor((seed - 1) / 3)) % SILENCES.length]!;
  silence(mesh.hosts[1]!);
  const costs = deployCounted(mesh, 'shop', input);
  expectStartedOnce(costs, [silence.name, input]);
  const itsSlots = Math.ceil(costs.tasks / hosts);
  expect(costs.bids, shown(silence.name, input, costs)).toBeLessThanOrEqual(costs.tasks + itsSlots);
});

it.each(SEEDS)('hosts whose loads differ by one step get about as many new tasks, with seed %i', (seed) => {
  const draw = drawsOf(`steps ${seed}`);
  const shares = Array.from({ length: draw(3, 5) }, () => 1 / draw(1, 4));
  // A step is an eighth of the processors.
  const lowMille = draw(0, 400);
  const highMille = lowMille + 125;
  const idlest = draw(0, shares.length - 1);
  const cpuMilles = shares.map((_, at) => (at === idlest ? lowMille : highMille));
  const mesh = createCrowd({ seed, shares, cpuMilles });
  const tasksOfHosts = (): number[] => mesh.hosts.map(({ engine }) => running(engine).length);
  deployCounted(mesh, 'old', { services: 1, replicas: draw(1, 12) * shares.length });
  runFor(mesh, 90_000);
  const before = tasksOfHosts();
  const costs = deployCounted(mesh, 'shop', { services: draw(8, 40), replicas: 1, hasOwnImages: true });
  const gains = tasksOfHosts().map((tasks, at) => tasks - before[at]!);
  expect(costs.isPlaced).toBe(true);
  expect(Math.max(...gains) - Math.min(...gains), shown({ cpuMilles, before, gains })).toBeLessThanOrEqual(3);
});

// These runs are the largest, so there is one for every three seeds.
it.each(SEEDS.filter((seed) => seed % 3 === 1))(
  'a big deploy at a fifteenth of a core makes no host stalled, with seed %i',
  (seed) => {
    const draw = drawsOf(`big ${seed}`);
    const shares = Array.from({ length: draw(8, 10) }, () => 1 / 15);
    const stack =
      seed % 2 === 0 ? { services: 1, replicas: draw(300, 360) } : { services: draw(100, 120), replicas: 3 };
    const input = { seed, shares, lastHost: LAST_HOSTS[draw(0, 2)]!, ...stack };
    const costs = playDeploy(input);
    expect(costs, shown(input, costs)).toMatchObject({ isPlaced: true, stalledVerdicts: 0 });
  },
);

/**
 * Plants a bug: the delays of this host's bids end only once `isOver` says so. Returns the claims that it has
 * hit so far.
 */
function holdBids(host: Host, isOver = (_slot: string) => false): Set<string> {
  const stuck = new Set<string>();
  const works = stateOf(host).local.work;
  const add = works.set.bind(works);
  works.set = (claim, work) => {
    stuck.add(claim);
    Object.defineProperty(work, 'dueAt', {
      get: () => (isOver(work.slot) ? stateOf(host).now : Number.POSITIVE_INFINITY),
      set: () => undefined,
    });
    return add(claim, work);
  };
  return stuck;
}

it.each(SEEDS)('a bid whose living host never starts it expires within a minute, with seed %i', (seed) => {
  const drawn = inputOf(seed, 24);
  const input = { ...drawn, cpuMilles: drawn.shares.map(() => 100) };
  const mesh = createCrowd(input);
  const bidder = mesh.hosts[1]!;
  const stuck = holdBids(bidder);
  // The empty host would otherwise be offered running tasks, which it takes without a bid.
  const labels = { 'shoal.rebalance': 'false' };
  const costs = deployCounted(mesh, 'shop', { ...input, labels }, 60_000);
  expect(stuck.size).toBeGreaterThan(0);
  expect(running(bidder.engine)).toEqual([]);
  expectStartedOnce(costs, input);
});

it.each(SEEDS)(
  'a bidder that wakes after its bids have expired starts none of them, with seed %i',
  (seed) => {
    const drawn = inputOf(seed, 24);
    const input = { ...drawn, cpuMilles: drawn.shares.map(() => 100) };
    const mesh = createCrowd(input);
    for (const host of mesh.hosts.filter(({ agent }) => agent))
      stateOf(host).local.rebalancing.offerAt = Number.POSITIVE_INFINITY;
    const { table } = stateOf(mesh.hosts[1]!);
    const stuck = holdBids(mesh.hosts[1]!, (slot) => entriesOf(table, 'claim', slot).length > 1);
    expectStartedOnce(deployCounted(mesh, 'shop', input, 120_000), input);
    expect(stuck.size).toBeGreaterThan(0);
  },
);

it.each(SEEDS)('no difference in load attracts a whole deploy, with seed %i', (seed) => {
  const draw = drawsOf(`attraction ${seed}`);
  const mesh = createCrowd({ seed, shares: [1, 1, 1], cpuMilles: [0, draw(500, 900), draw(500, 900)] });
  runFor(mesh, 30_000);
  const services = Array.from({ length: draw(40, 60) }, (_, at) =>
    serviceSpec(`s${at}`, 1, { EndpointSpec: {} }),
  );
  deploy(mesh, mesh.hosts[0]!, ...services);
  runFor(mesh, 10_000);
  const [idle = 0, ...busy] = mesh.hosts.map(({ engine }) => running(engine).length);
  expect(idle).toBeGreaterThan(Math.max(...busy));
  expect(idle - Math.min(...busy)).toBeLessThanOrEqual(8);
});
