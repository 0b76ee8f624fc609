/**
 * From any state, under constant demand and with room, the count comes to rest at or above the need, within
 * its bounds. No deploy, silence or start-up changes it, and no added replica goes to a host without CPU or
 * memory for it (rules U20 to U23). The oracle counts the engines' containers, and computes the need from the
 * demand.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { CREATE_OPTIONS_LABEL } from '../../protocol/base/formats/labels.ts';
import { listProblems } from '../../protocol/views/problems/index.ts';
import { die } from '../../sim/engine/hands.ts';
import { setHealth } from '../../sim/engine/life.ts';
import { boot, cutPower, type Host, killAgent, startAgent } from '../../sim/machine/host.ts';
import { mostCores } from '../../sim/mesh/demand.ts';
import { addHost, alive, command, commandOk, heal, runFor, split, stateOf } from '../../sim/mesh/mesh.ts';
import {
  MINUTE,
  REPLICA_BYTES,
  replicasOn,
  SHORT_WAITS,
  type Visited,
  visitedMesh,
  web,
} from '../unit/mesh/autoscaled.ts';
import { deployAndWait } from '../unit/mesh/deploy-and-wait.ts';
import { imagesOf, infoOf } from '../unit/mesh/releases.ts';
import { draw, SEEDS } from './projects.ts';

interface Play extends Visited {
  release(image: string, onFailure?: 'pause' | 'rollback'): undefined;
}

/** Each of these begins a disturbance, and may return what ends it. */
const DISTURBANCES = {
  'good release': ({ release, mesh }) => release(`web:${mesh.world.now}`),
  'slow release': ({ release }) => release('web:slow-20'),
  'release that rolls back': ({ release }) => release('web:fail-2', 'rollback'),
  'release that pauses': ({ release, mesh }) => {
    release('web:fail-3', 'pause');
    return () => command(mesh, alive(mesh)[0]!, { command: 'rollback', service: 'web' });
  },
  'lost host': ({ mesh }, at) => {
    cutPower(mesh.hosts[at]!);
    return () => boot(mesh.hosts[at]!);
  },
  'silent agent': ({ mesh }, at) => {
    killAgent(mesh.hosts[at]!);
    return () => startAgent(mesh.hosts[at]!);
  },
  partition: ({ mesh }, at) => {
    split(mesh, mesh.hosts.slice(0, at + 1), mesh.hosts.slice(at + 1));
    return () => heal(mesh);
  },
  'new host': ({ mesh }) => void addHost(mesh),
} satisfies Record<string, (play: Play, host: number) => (() => unknown) | undefined>;

const disturbance = fc.record({
  kind: fc.constantFrom(...(Object.keys(DISTURBANCES) as (keyof typeof DISTURBANCES)[])),
  host: fc.nat(1),
});
const cores = fc.integer({ min: 0, max: 45 }).map((tenths) => tenths / 10);
const scenario = fc.record({
  min: fc.integer({ min: 1, max: 3 }),
  max: fc.integer({ min: 4, max: 8 }),
  target: fc.constantFrom(0.4, 0.6, 0.75),
  startUpMs: fc.constantFrom(0, 40_000),
  past: fc.array(fc.record({ cores, disturbance }), { minLength: 1, maxLength: 2 }),
  cores,
  later: fc.array(disturbance, { minLength: 2, maxLength: 3 }),
});

/** Returns the counts during the disturbance and its end. */
function disturb(play: Play, { kind, host }: { kind: keyof typeof DISTURBANCES; host: number }): number[] {
  const end = DISTURBANCES[kind](play, host);
  const during = play.countsDuring(3 * MINUTE);
  end?.();
  return [...during, ...play.countsDuring(3 * MINUTE)];
}

it.each(SEEDS)('the count follows the demand, and nothing else: seed %i', async (seed) => {
  const { min, max, target, startUpMs, past, cores: demand, later } = await draw(scenario, seed);
  const visited = visitedMesh(3, { seed, tunables: SHORT_WAITS }, startUpMs);
  const { mesh, count, visit, countsDuring } = visited;
  const release: Play['release'] = (image, FailureAction = 'pause') =>
    void visited.deploy({ ...web(min, `max=${max},cpus=${target}`, image), UpdateConfig: { FailureAction } });
  const play = { ...visited, release };
  release('web:1');
  runFor(mesh, 2 * MINUTE);
  for (const step of past) {
    visit(step.cores);
    expect(Math.max(...disturb(play, step.disturbance))).toBeLessThanOrEqual(max);
  }

  visit(demand);
  runFor(mesh, 5 * MINUTE);
  while (countsDuring(3 * MINUTE).length > 1) expect(mesh.world.now).toBeLessThan(3 * 60 * MINUTE);
  const rest = count();
  const need = Math.ceil(demand / (1.1 * target));
  expect(rest).toBeGreaterThanOrEqual(Math.max(min, Math.min(max, need)));
  expect(rest).toBeLessThanOrEqual(Math.min(max, Math.max(min, 1 + demand / (0.75 * target))));

  for (const one of later) {
    expect(Math.max(...disturb(play, one)), one.kind).toBe(rest);
    expect(new Set(mesh.hosts.flatMap(replicasOn)).size, one.kind).toBe(rest);
    expect(imagesOf(mesh, 'web').join(), one.kind).not.toContain('fail');
  }
});

function checkedWeb(setting: string): ServiceSpec {
  const spec = web(2, setting, 'web:slow-2');
  spec.TaskTemplate.ContainerSpec.Healthcheck = { Test: ['CMD', 'true'], Interval: 5e9, Timeout: 2e9 };
  return spec;
}

function withQuota(spec: ServiceSpec, CpuQuota: number): ServiceSpec {
  spec.TaskTemplate.ContainerSpec.Labels = {
    [CREATE_OPTIONS_LABEL]: JSON.stringify({ HostConfig: { CpuQuota } }),
  };
  return spec;
}

const containersOf = ({ mesh }: Visited) =>
  mesh.hosts
    .flatMap(({ engine }) => [...engine.containers.values()].map((container) => ({ engine, container })))
    .filter(({ container }) => container.seen.state === 'running')
    .sort((a, b) => a.container.seen.name.localeCompare(b.container.seen.name));

type Replica = ReturnType<typeof containersOf>[number];

/** What becomes of one replica after the other in a rush. */
const HARDSHIPS = {
  'fails its check': ({ engine, container }) => setHealth(engine, container, true),
  crashes: ({ engine, container }) => die(engine, container.seen.name, 1),
  'ends itself': ({ engine, container }) => die(engine, container.seen.name, 0),
  'bears it': () => undefined,
} satisfies Record<string, (replica: Replica) => void>;
type Hardship = keyof typeof HARDSHIPS;

/** Lets one replica after the other suffer while the replicas are fewer than `enough`. */
function suffer(visited: Visited, hardship: Hardship, ms: number, everyMs: number, enough = Infinity): void {
  for (let turn = 0; turn * everyMs < ms; turn++) {
    runFor(visited.mesh, everyMs);
    const replicas = containersOf(visited);
    if (replicas.length < enough) HARDSHIPS[hardship](replicas[turn % replicas.length]!);
  }
}

const eachHardship = SEEDS.flatMap((seed) =>
  Object.keys(HARDSHIPS).map((one) => [one as Hardship, seed] as const),
);
const wanted = ({ mesh }: Visited): number | undefined => infoOf(mesh, 'web')?.desired;

it.each(eachHardship)(
  'a new release grows within seven minutes of a rush in which each replica %s, whatever its target: seed %i',
  async (hardship, seed) => {
    const setting = fc.tuple(
      fc.constantFrom('', ',cpus=1', ',cpus=2'),
      fc.constantFrom(30_000, 50_000, 100_000),
    );
    const [[target, quota], everyMs] = await draw(
      fc.tuple(setting, fc.integer({ min: 45_000, max: 70_000 })),
      seed,
    );
    const visited = visitedMesh(2, { seed });
    const { mesh, deploy, visit, countsDuring } = visited;
    const spec = hardship === 'ends itself' ? web(2, `max=6${target}`) : checkedWeb(`max=6${target}`);
    const releasedAt = mesh.world.now;
    deploy(withQuota(spec, quota));
    runFor(mesh, 20_000);
    const most = mostCores(containersOf(visited)[0]!.container);
    visit(2.5 * most);
    suffer(visited, hardship, 6.5 * MINUTE - everyMs, everyMs, 3);
    runFor(mesh, releasedAt + 7 * MINUTE - mesh.world.now);
    expect(wanted(visited)).toBeGreaterThan(2);

    // The count then rests, so a target that no replica can reach does not shrink it into the next overload.
    runFor(mesh, 6 * MINUTE);
    expect(countsDuring(12 * MINUTE)).toHaveLength(1);
  },
);

it.each(eachHardship)('start-ups add nothing while each calm replica %s: seed %i', async (hardship, seed) => {
  const [cores, everyMs] = await draw(
    fc.tuple(fc.constantFrom(0, 0.5, 1), fc.constantFrom(50_000, 90_000)),
    seed,
  );
  const visited = visitedMesh(2, { seed }, 40_000);
  visited.deploy(checkedWeb('max=6'));
  visited.visit(cores);
  suffer(visited, hardship, 12 * MINUTE, everyMs);
  expect(infoOf(visited.mesh, 'web')?.autoscale).toMatchObject({ count: 2, lastChange: null });
});

it.each(SEEDS)('workers that end themselves shrink after the rush: seed %i', (seed) => {
  const visited = visitedMesh(2, { seed, tunables: SHORT_WAITS });
  visited.deploy(web(1, 'max=3'));
  visited.visit(3);
  runFor(visited.mesh, 5 * MINUTE);
  expect(wanted(visited)).toBe(3);
  visited.visit(0);
  suffer(visited, 'ends itself', 8 * MINUTE, 70_000);
  expect(wanted(visited)).toBe(1);
});

it.each(SEEDS)('shrinking never removes the replica that has a long job: seed %i', async (seed) => {
  const [max, fromTop] = await draw(fc.tuple(fc.integer({ min: 4, max: 6 }), fc.nat(1)), seed);
  const { mesh, deploy, jobs, count, visit } = visitedMesh(2, { seed, tunables: SHORT_WAITS });
  deploy(web(1, `max=${max}`));
  visit(max);
  runFor(mesh, 6 * MINUTE);
  expect(count()).toBe(max);
  visit(0);
  jobs.add(max - fromTop);
  runFor(mesh, 8 * MINUTE);
  expect(count()).toBe(max - fromTop);
  jobs.clear();
  runFor(mesh, MINUTE);
  expect(count()).toBeLessThan(max - fromTop);
});

const CROWDED = { busy: { cpuMille: 900 }, full: { memoryMille: 930 } };

it.each(SEEDS)('added replicas go only to hosts with room, and doubt removes none: seed %i', async (seed) => {
  const crowding = fc.array(fc.constantFrom(CROWDED.busy, CROWDED.full), { minLength: 1, maxLength: 2 });
  const doubt = fc.constantFrom('lost host' as const, 'silent agent' as const, 'partition' as const);
  const [crowded, kind, host] = await draw(fc.tuple(crowding, doubt, fc.nat(1)), seed);
  const visited = visitedMesh(3, { seed, tunables: SHORT_WAITS });
  const { mesh, others, count, visit, countsDuring } = visited;
  visited.deploy(web(1, 'max=20'));
  runFor(mesh, 2 * MINUTE);
  const empty = mesh.hosts.filter((one) => replicasOn(one).length === 0);
  const shunned = crowded.map((reading, at) => {
    others.set(empty[at]!, reading);
    return empty[at]!;
  });
  visit(30);
  const counts = countsDuring(8 * MINUTE);
  for (const [at, one] of counts.entries()) expect(one).toBeLessThanOrEqual(2 * (counts[at - 1] ?? 1));
  expect(shunned.flatMap(replicasOn)).toEqual([]);
  const grown = count();
  // Each host has four cores. One step may fill them at the target, before the visitors saturate them.
  const roomy = mesh.hosts.length - shunned.length;
  expect(grown).toBeGreaterThanOrEqual(4 * roomy);
  expect(grown).toBeLessThanOrEqual((4 / 0.6) * roomy);

  visit(0);
  const end = DISTURBANCES[kind]({ ...visited, release: () => undefined }, host);
  runFor(mesh, 6 * MINUTE);
  expect(count()).toBe(grown);
  end();
  runFor(mesh, 6 * MINUTE);
  expect(count()).toBeLessThan(grown);
});

/** Each of these must work while added replicas wait for memory, and checks its own effect. */
const WAYS_ON = {
  'the lost hosts return': ({ mesh }, lost, grown) => {
    for (const host of lost) boot(host);
    runFor(mesh, 2 * MINUTE);
    expect(imagesOf(mesh, 'web')).toHaveLength(grown);
  },
  'a host joins': ({ mesh }) => {
    const before = imagesOf(mesh, 'web').length;
    addHost(mesh);
    runFor(mesh, 2 * MINUTE);
    expect(imagesOf(mesh, 'web').length).toBeGreaterThan(before);
  },
  'other programs free memory': ({ mesh, others }) => {
    const before = imagesOf(mesh, 'web').length;
    others.clear();
    runFor(mesh, 2 * MINUTE);
    expect(imagesOf(mesh, 'web').length).toBeGreaterThan(before);
  },
  'a release is deployed': ({ mesh, release }) => {
    const before = imagesOf(mesh, 'web');
    release('web:2');
    runFor(mesh, 5 * MINUTE);
    expect(imagesOf(mesh, 'web')).toEqual(before.map(() => 'web:2'));
  },
  'a deploy waits for its release': ({ mesh }) => {
    const before = imagesOf(mesh, 'web');
    const { isGood, text } = deployAndWait(mesh, [web(2, 'max=9', 'web:2')]);
    expect(isGood, text).toBe(true);
    expect(imagesOf(mesh, 'web')).toEqual(before.map(() => 'web:2'));
  },
  'the lost hosts are removed, and the visitors leave': ({ mesh, visit }, lost, grown) => {
    for (const { name } of lost)
      commandOk(mesh, alive(mesh)[0]!, { command: 'removeHost', host: name, force: true });
    visit(0);
    runFor(mesh, 3 * grown * MINUTE);
    expect(imagesOf(mesh, 'web')).toHaveLength(2);
    expect(listProblems(stateOf(alive(mesh)[0]!))).toEqual([]);
  },
} satisfies Record<string, (play: Play, lost: Host[], grown: number) => void>;

it.each(
  SEEDS.flatMap((seed) => Object.keys(WAYS_ON).map((way) => [way as keyof typeof WAYS_ON, seed] as const)),
)(
  'the added replicas of lost hosts never fill the memory of the last one, and then %s: seed %i',
  async (way, seed) => {
    const [last, fitting] = await draw(fc.tuple(fc.nat(2), fc.integer({ min: 5, max: 6 })), seed);
    const visited = visitedMesh(3, { seed, tunables: SHORT_WAITS });
    const { mesh, others, visit } = visited;
    const release = (image: string) => void visited.deploy(web(2, 'max=9', image));
    release('web:1');
    visit(6);
    runFor(mesh, 8 * MINUTE);
    expect(imagesOf(mesh, 'web')).toHaveLength(9);

    const survivor = mesh.hosts[last]!;
    const share = (fitting * REPLICA_BYTES) / survivor.engine.info.memoryBytes;
    // The host keeps a twentieth of its memory spare.
    others.set(survivor, { memoryMille: Math.floor(940 - 1000 * share) });
    runFor(mesh, 10_000);
    const lost = mesh.hosts.filter((host) => host !== survivor);
    for (const host of lost) cutPower(host);
    runFor(mesh, 3 * MINUTE);
    expect(replicasOn(survivor)).toEqual(expect.arrayContaining([1, 2]));
    expect(replicasOn(survivor).length).toBeGreaterThanOrEqual(fitting);
    expect(replicasOn(survivor).length).toBeLessThanOrEqual(fitting + 1);
    expect(JSON.stringify(listProblems(stateOf(survivor)))).toContain('memory');
    WAYS_ON[way]({ ...visited, release }, lost, 9);
  },
);
