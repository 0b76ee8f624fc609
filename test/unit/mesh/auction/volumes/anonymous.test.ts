/** A slot keeps its anonymous volumes, and stays on their host for as long as it can (rule D18). */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { ServiceSpec, TaskTemplate } from '../../../../../protocol/base/contract/spec.ts';
import { DEPENDS_ON_LABEL, REBALANCE_LABEL } from '../../../../../protocol/base/formats/labels.ts';
import { checkVolumeMove } from '../../../../../protocol/control/commands/volumes/move.ts';
import { allAnonymousVolumes } from '../../../../../protocol/model/volumes/anonymous.ts';
import { die, running } from '../../../../../sim/engine/engine.ts';
import { boot, cutPower, type Host, killAgent, startAgent } from '../../../../../sim/machine/host.ts';
import { addHost, commandOk, deploy, type Mesh, runFor, stateOf } from '../../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from '../../scenario.ts';

interface Wish {
  path?: string;
  spec?: Partial<ServiceSpec>;
  task?: Partial<TaskTemplate>;
}

const cache = (Image: string, { path = '/data', spec, task }: Wish = {}): ServiceSpec => ({
  Name: 'cache',
  TaskTemplate: {
    ContainerSpec: {
      Image,
      Healthcheck: { Test: ['CMD', 'true'] },
      Mounts: [{ Type: 'volume', Target: path }],
    },
    ...task,
  },
  ...spec,
});

/** Lists the running containers as `host volume`. */
const places = (mesh: Mesh): string[] =>
  mesh.hosts.flatMap(({ name, engine }) =>
    running(engine).map((one) => `${name} ${one.unnamed?.[0]?.volume}`),
  );

const emptied = (mesh: Mesh): string[] =>
  mesh.hosts
    .flatMap(({ agent }) => agent?.process.events ?? [])
    .flatMap(({ kind, text }) => (kind === 'task.emptied' ? text : []));

const former = (host: Host): string[] =>
  allAnonymousVolumes(stateOf(host)).flatMap(({ volume, isFormer }) => (isFormer ? volume : []));

/** Lets the time pass, and returns the most containers that ran at once. */
function mostRunning(mesh: Mesh, seconds: number): number {
  let most = 0;
  for (let ms = 0; ms < seconds * 1_000; ms += 50) {
    runFor(mesh, 50);
    most = Math.max(most, places(mesh).length);
  }
  return most;
}

function started(wish: Wish = {}) {
  const mesh = readyMesh(3, { image: (name) => (name === 'bad' ? { exitMs: 100, exitCode: 1 } : {}) });
  deploy(mesh, hostOf(mesh, 1), cache('v1', wish));
  atRest(mesh, 10_000);
  const home = mesh.hosts.find(({ engine }) => running(engine).length > 0)!;
  const other = mesh.hosts.find((host) => host !== home)!;
  const before = places(mesh);
  return { mesh, home, other, before, volume: before[0]!.split(' ')[1]! };
}

const crash = ({ engine }: Host): void => {
  for (const { name } of running(engine)) die(engine, name, 1);
};

it.each([1, 2, 3])(
  'a slot gets a new volume exactly when a release that asks for one succeeds (seed %i)',
  async (seed) => {
    const { mesh, home, other, before } = started();
    const had = [...before];
    const steps = ['renew', 'renew', 'renew badly', 'update', 'update', 'crash'];
    const [story = []] = await fc.sample(fc.shuffledSubarray(steps, { minLength: steps.length }), {
      seed,
      numRuns: 1,
    });
    for (const [at, step] of story.entries()) {
      const services = [cache(step === 'renew badly' ? 'bad' : `next${at}`)];
      if (step === 'crash') crash(home);
      else
        commandOk(mesh, other, {
          command: 'deploy',
          stack: null,
          services,
          renewAnonymous: step !== 'update',
        });
      expect(mostRunning(mesh, 30)).toBe(1);
      const [now = ''] = places(mesh);
      if (step === 'renew') expect(had).not.toContain(now);
      else expect(now, story.join()).toBe(had.at(-1));
      had.push(now);
    }
  },
);

it.each([{}, { exitMs: 50, exitCode: 0 }])(
  'a release that waits renews the volume, and the next keeps that one: %o',
  (ending) => {
    const mesh = readyMesh(1, { image: (name) => (name.startsWith('v') ? ending : {}) });
    const host = hostOf(mesh, 1);
    const wish: Wish = {
      spec: { Labels: { [DEPENDS_ON_LABEL]: 'db:service_started' } },
      task: { RestartPolicy: { Condition: 'none' } },
    };
    const [first, second, third] = [false, true, false].map((renewAnonymous, at) => {
      const db = { Name: 'db', TaskTemplate: { ContainerSpec: { Image: `db${at}` } } };
      commandOk(mesh, host, {
        command: 'deploy',
        stack: null,
        services: [db, cache(`v${at}`, wish)],
        renewAnonymous,
      });
      runFor(mesh, 30_000);
      const containers = [...stateOf(host).local.containers.values()];
      return containers.find(({ name }) => host.engine.containers.get(name)?.plan.image === `v${at}`)!
        .unnamed![0]!.volume;
    });
    expect(second).not.toBe(first);
    expect(third).toBe(second);
  },
);

describe('a slot keeps its anonymous volume', () => {
  it('through a crash loop, an agent that stays away, and scaling to 0', () => {
    const { mesh, home, other, before } = started();
    for (let times = 0; times < 8; times += 1) {
      crash(home);
      runFor(mesh, 15_000);
    }
    atRest(mesh, 90_000);
    expect(places(mesh)).toEqual(before);
    killAgent(home);
    expect(mostRunning(mesh, 120)).toBe(1);
    startAgent(home);
    for (const replicas of [0, 1]) {
      commandOk(mesh, other, { command: 'scale', service: 'cache', replicas });
      atRest(mesh, 20_000);
    }
    expect(places(mesh)).toEqual(before);
    expect(emptied(mesh)).toEqual([]);
  });

  it('through updates, which stop first, also where the reservations of two tasks would not fit', () => {
    const wish = { task: { Resources: { Reservations: { MemoryBytes: 5 * 2 ** 30 } } } };
    const { mesh, home, other, before } = started(wish);
    for (const image of ['v2', 'bad', 'v3']) {
      deploy(mesh, other, cache(image, wish));
      expect(mostRunning(mesh, 25)).toBe(1);
      expect(places(mesh)).toEqual(before);
      expect(home.engine.containers.get(running(home.engine)[0]!.name)?.plan.image).toBe(
        image === 'bad' ? 'v2' : image,
      );
    }
    expect([...emptied(mesh), ...former(other)]).toEqual([]);
  });

  it('when a host joins, although the service asks for rebalancing', () => {
    const mesh = readyMesh(1);
    const spec = { Mode: { Replicated: { Replicas: 2 } }, Labels: { [REBALANCE_LABEL]: 'true' } };
    deploy(mesh, hostOf(mesh, 1), cache('v1', { spec }));
    atRest(mesh, 10_000);
    const before = places(mesh).sort();
    addHost(mesh);
    runFor(mesh, 40_000);
    deploy(mesh, hostOf(mesh, 1), cache('v2', { spec }));
    atRest(mesh, 90_000);
    expect(new Set(before).size).toBe(2);
    expect(places(mesh).sort()).toEqual(before);
  });

  it('at a scratch path through a crash and a restart, but not through an update, which starts first', () => {
    const wish = { path: '/var/cache/nginx' };
    const { mesh, home, before, volume } = started(wish);
    crash(home);
    atRest(mesh, 10_000);
    commandOk(mesh, home, {
      command: 'restartTask',
      slot: [...stateOf(home).services.values()][0]!.slots[0]!,
    });
    expect(mostRunning(mesh, 10)).toBe(1);
    expect(places(mesh)).toEqual(before);
    deploy(mesh, home, cache('v2', wish));
    expect(mostRunning(mesh, 10)).toBe(2);
    expect(places(mesh)).toEqual([expect.not.stringContaining(volume)]);
    expect([...emptied(mesh), ...allAnonymousVolumes(stateOf(home))]).toEqual([]);
  });

  it('when an update that starts first fails and is rolled back', () => {
    const wish = { spec: { UpdateConfig: { Order: 'start-first' as const } } };
    const { mesh, home, before } = started(wish);
    deploy(mesh, home, cache('bad', wish));
    runFor(mesh, 10_000);
    commandOk(mesh, home, { command: 'rollback', service: 'cache' });
    atRest(mesh, 30_000);
    crash(home);
    atRest(mesh, 30_000);
    expect(places(mesh)).toEqual(before);
  });
});

describe('a task with a named volume too', () => {
  it('may move with that volume, but not with an untouched one', () => {
    const mesh = readyMesh(2);
    const spec = cache('v1');
    const named = { Type: 'volume', Source: 'named', Target: '/named' };
    spec.TaskTemplate.ContainerSpec['Mounts'] = [named, { Type: 'volume', Target: '/data' }];
    deploy(mesh, hostOf(mesh, 1), spec);
    atRest(mesh, 10_000);
    const [other, home] = mesh.hosts.toSorted((a, b) => running(a.engine).length - running(b.engine).length);
    const state = stateOf(home!);
    expect(checkVolumeMove(state, 'named', other!.id)).toMatchObject({ volumes: ['named'] });
    expect(checkVolumeMove(state, allAnonymousVolumes(state)[0]!.volume, other!.id)).toMatchObject({
      code: 'BAD_REQUEST',
    });
  });
});

describe('a slot whose volume is not written begins empty, says so, and leaves its volume listed', () => {
  type Scene = ReturnType<typeof started>;
  const drain = ({ mesh, other }: Scene, host: Host, availability: 'drain' | 'active' = 'drain') =>
    commandOk(mesh, other, { command: 'setAvailability', host: host.name, availability });

  it.each<[string, (scene: Scene) => unknown]>([
    [
      'its host is lost',
      ({ mesh, home }) => {
        cutPower(home);
        runFor(mesh, 20_000);
        boot(home);
      },
    ],
    ['its host is drained', (scene) => drain(scene, scene.home)],
    [
      'a constraint rules its host out',
      ({ mesh, home }) =>
        deploy(
          mesh,
          home,
          cache('v1', { task: { Placement: { Constraints: [`node.hostname!=${home.name}`] } } }),
        ),
    ],
    [
      'the update starts first',
      ({ mesh, home }) => {
        deploy(mesh, home, cache('v2', { spec: { UpdateConfig: { Order: 'start-first' } } }));
        expect(mostRunning(mesh, 10)).toBe(2);
      },
    ],
    ['the path has changed', ({ mesh, home }) => deploy(mesh, home, cache('v2', { path: '/other' }))],
  ])('when %s', (_, act) => {
    const scene = started();
    const { mesh, home, other, volume } = scene;
    act(scene);
    runFor(mesh, 20_000);
    atRest(mesh, 30_000);
    expect(places(mesh)).toEqual([expect.not.stringContaining(volume)]);
    expect(emptied(mesh)).toEqual([
      expect.stringMatching(`^cache.1 starts with an empty /data on h\\d: .* ${volume} on ${home.name}$`),
    ]);
    expect(former(other)).toEqual([volume]);
  });

  it('when it returns to a host that still has an older volume', () => {
    const scene = started();
    const { mesh, home, volume } = scene;
    drain(scene, home);
    atRest(mesh, 20_000);
    drain(scene, home, 'active');
    for (const host of mesh.hosts) if (host !== home) drain(scene, host);
    atRest(mesh, 20_000);
    expect(running(home.engine)).toHaveLength(1);
    expect(places(mesh)).toEqual([expect.not.stringContaining(volume)]);
    expect(emptied(mesh).length).toBeGreaterThanOrEqual(2);
  });
});
