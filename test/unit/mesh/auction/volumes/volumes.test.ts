import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../../protocol/base/contract/spec.ts';
import { splitClaimId } from '../../../../../protocol/base/slot.ts';
import { listProblems } from '../../../../../protocol/views/problems/index.ts';
import { listServices } from '../../../../../protocol/views/queries/services.ts';
import { serviceTasks } from '../../../../../protocol/views/queries/tasks.ts';
import { watch } from '../../../../../sim/checks/index.ts';
import { die, restart, running } from '../../../../../sim/engine/engine.ts';
import { wipe } from '../../../../../sim/machine/disk.ts';
import { boot, cutPower, type Host, killAgent, startAgent } from '../../../../../sim/machine/host.ts';
import {
  addHost,
  command,
  commandOk,
  deploy,
  heal,
  type Mesh,
  type MeshOptions,
  runFor,
  serviceSpec,
  split,
  stateOf,
} from '../../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, idsOf, readyMesh, runningOn } from '../../scenario.ts';

const database = (replicas = 1, Image = 'db:1', over: Partial<ServiceSpec> = {}): ServiceSpec =>
  serviceSpec('db', replicas, {
    TaskTemplate: {
      ContainerSpec: { Image, Mounts: [{ Type: 'volume', Source: 'data', Target: '/var/lib/data' }] },
    },
    ...over,
  });

/** `HOST VOLUME` of all volumes that were ever created. */
const volumes = (mesh: Mesh): string[] =>
  mesh.hosts
    .flatMap(({ name, engine }) => [...engine.volumes.keys()].map((volume) => `${name} ${volume}`))
    .sort();

const holderOf = (mesh: Mesh): Host => mesh.hosts.find(({ engine }) => running(engine).length > 0)!;

const tasks = (mesh: Mesh, host: Host): number =>
  mesh.hosts.filter((one) => one !== host).flatMap(({ engine }) => running(engine)).length;

describe('a task with a volume', () => {
  it('waits for its lost host, says so, and goes on with its data when the host is back', () => {
    const mesh = readyMesh(3);
    deploy(mesh, hostOf(mesh, 1), database());
    atRest(mesh, 8_000);
    const holder = holderOf(mesh);
    const other = mesh.hosts.find((host) => host !== holder)!;
    const before = volumes(mesh);
    expect(before).toEqual([`${holder.name} data`]);
    cutPower(holder);
    runFor(mesh, 60_000);
    expect(tasks(mesh, holder)).toBe(0);
    const state = stateOf(other);
    const [service] = state.services.values();
    expect(serviceTasks(state, service!)[0]?.message).toContain(
      `waiting for ${holder.name}, which has its data`,
    );
    boot(holder);
    atRest(mesh, 60_000);
    expect(running(holder.engine)).toHaveLength(1);
    expect(volumes(mesh)).toEqual(before);
  });

  it('finds its data again after it was removed and deployed anew', () => {
    const mesh = readyMesh(4);
    deploy(mesh, hostOf(mesh, 1), database());
    atRest(mesh, 8_000);
    const holder = holderOf(mesh);
    command(mesh, hostOf(mesh, 2), { command: 'removeServices', services: ['db'] });
    atRest(mesh, 20_000);
    deploy(mesh, hostOf(mesh, 3), database());
    atRest(mesh, 8_000);
    expect(holderOf(mesh)).toBe(holder);
    expect(volumes(mesh)).toHaveLength(1);
  });

  it('runs once after a partition in which both sides started it, on the older copy, and both copies stay', () => {
    const mesh = readyMesh(4, { image: () => ({ pullMs: 10_000 }) });
    const [a, b, c, d] = mesh.hosts;
    deploy(mesh, a!, database());
    split(mesh, [a!, b!], [c!, d!]);
    runFor(mesh, 60_000);
    const madeAt = ({ engine }: Host): number => engine.volumes.get('data') ?? Number.POSITIVE_INFINITY;
    const [older] = mesh.hosts.toSorted((one, other) => madeAt(one) - madeAt(other));
    expect(mesh.hosts.filter(({ engine }) => running(engine).length > 0)).toHaveLength(2);
    heal(mesh);
    atRest(mesh, 60_000);
    const [keeper, copies] = [holderOf(mesh), volumes(mesh)];
    expect(keeper).toBe(older);
    expect(copies).toHaveLength(2);
    runFor(mesh, 60_000);
    expect(holderOf(mesh)).toBe(keeper);
    expect(volumes(mesh)).toEqual(copies);
  });

  it('is updated stop-first: old and new never run at once', () => {
    const mesh = readyMesh(3);
    deploy(mesh, hostOf(mesh, 1), database());
    atRest(mesh, 8_000);
    const holder = holderOf(mesh);
    deploy(mesh, hostOf(mesh, 2), database(1, 'db:2'));
    for (let ms = 0; ms < 20_000; ms += 10) {
      runFor(mesh, 10);
      expect(mesh.hosts.flatMap(({ engine }) => running(engine)).length).toBeLessThanOrEqual(1);
    }
    atRest(mesh, 20_000);
    expect(holderOf(mesh)).toBe(holder);
    expect(volumes(mesh)).toHaveLength(1);
  });

  it('does not start when its volume is missing', () => {
    const mesh = readyMesh(2);
    deploy(mesh, hostOf(mesh, 1), database());
    atRest(mesh, 8_000);
    const holder = holderOf(mesh);
    cutPower(holder);
    holder.engine.volumes.clear();
    boot(holder);
    runFor(mesh, 60_000);
    expect(volumes(mesh)).toEqual([]);
    expect(mesh.hosts.flatMap(({ engine }) => running(engine))).toEqual([]);
    const state = stateOf(holder);
    const [service] = state.services.values();
    expect(serviceTasks(state, service!)[0]?.message).toContain('volume data is missing');
    const [fix] = listProblems(state).find(({ kind }) => kind === 'crashing')?.fixes ?? [];
    expect(fix?.does).toBe(`bring the files of data back on ${holder.name}`);
  });

  it('has one volume per replica, and finds it again after scaling down and up', () => {
    const mesh = readyMesh(3);
    const spec = database(3);
    spec.TaskTemplate.Placement = { MaxReplicas: 1 };
    deploy(mesh, hostOf(mesh, 1), spec);
    atRest(mesh, 10_000);
    const before = volumes(mesh);
    expect(before.map((text) => text.split(' ')[1]).sort()).toEqual(['data', 'data.2', 'data.3']);
    command(mesh, hostOf(mesh, 1), { command: 'scale', service: 'db', replicas: 1 });
    atRest(mesh, 20_000);
    command(mesh, hostOf(mesh, 2), { command: 'scale', service: 'db', replicas: 3 });
    atRest(mesh, 20_000);
    expect(volumes(mesh)).toEqual(before);
  });
});

/** Expects that no check of volumes fails from now on, and returns the function that says so at the end. */
function watched(mesh: Mesh): () => void {
  const watcher = watch(mesh);
  return () => expect(watcher.violations.filter(({ check }) => check.includes('volume'))).toEqual([]);
}

/** A mesh whose database runs on `holder`. */
function withDatabase(
  hosts = 3,
  image?: MeshOptions['image'],
): { mesh: Mesh; holder: Host; isSafe: () => void } {
  const mesh = readyMesh(hosts, image ? { image } : {});
  const isSafe = watched(mesh);
  deploy(mesh, hostOf(mesh, 1), database());
  atRest(mesh, 10_000);
  return { mesh, holder: holderOf(mesh), isSafe };
}

describe('the data of a task is used again', () => {
  const isBack = ({ mesh, holder, isSafe }: ReturnType<typeof withDatabase>): void => {
    atRest(mesh, 90_000);
    expect(running(holder.engine)).toHaveLength(1);
    expect(volumes(mesh)).toEqual([`${holder.name} data`]);
    isSafe();
  };

  it('after the host with it has lost its store, with the container running or not', () => {
    const found = withDatabase();
    killAgent(found.holder);
    wipe(found.holder.disk);
    startAgent(found.holder);
    isBack(found);
    cutPower(found.holder);
    wipe(found.holder.disk);
    runFor(found.mesh, 30_000);
    boot(found.holder);
    isBack(found);
  });

  it('after the engine has restarted, the container has crashed, and the task was restarted by hand', () => {
    const found = withDatabase();
    const { mesh, holder } = found;
    restart(holder.engine, 'another');
    isBack(found);
    for (let times = 0; times < 6; times++) {
      for (const { name } of running(holder.engine)) die(holder.engine, name, 1);
      runFor(mesh, 20_000);
    }
    isBack(found);
    const [container] = running(holder.engine);
    commandOk(mesh, holder, { command: 'restartTask', slot: splitClaimId(container!.claim).slot });
    runFor(mesh, 10_000);
    isBack(found);
    expect(running(holder.engine)[0]!.name).not.toBe(container!.name);
  });

  it('after its host was drained: the task waits until the host is active again', () => {
    const found = withDatabase();
    const { mesh, holder } = found;
    commandOk(mesh, hostOf(mesh, 1), {
      command: 'setAvailability',
      host: holder.name,
      availability: 'drain',
    });
    runFor(mesh, 60_000);
    expect(tasks(mesh, holder)).toBe(0);
    expect(volumes(mesh)).toEqual([`${holder.name} data`]);
    commandOk(mesh, hostOf(mesh, 2), {
      command: 'setAvailability',
      host: holder.name,
      availability: 'active',
    });
    isBack(found);
  });
});

it('a task waits for the data of a removed host, until an operator names the host that has it now', () => {
  const { mesh, holder, isSafe } = withDatabase();
  const other = mesh.hosts.find((host) => host !== holder)!;
  cutPower(holder);
  runFor(mesh, 20_000);
  commandOk(mesh, other, { command: 'removeHost', host: holder.name });
  const joined = addHost(mesh);
  joined.engine.volumes = new Map(holder.engine.volumes);
  runFor(mesh, 30_000);
  expect(tasks(mesh, holder)).toBe(0);
  commandOk(mesh, other, {
    command: 'useVolume',
    volume: 'data',
    host: joined.name,
    isThere: true,
    confirm: 'all',
  });
  atRest(mesh, 20_000);
  expect(running(joined.engine)).toHaveLength(1);
  isSafe();
});

it('a task stays with its data when its host loses the label that its constraints ask for (rule D9)', () => {
  const mesh = readyMesh(2);
  const label = (set: Record<string, string>, remove: string[]): void => {
    commandOk(mesh, hostOf(mesh, 1), { command: 'setHostLabels', host: 'h2', set, remove });
  };
  label({ disk: 'fast' }, []);
  const spec = database();
  const Placement = { Constraints: ['node.labels.disk==fast'] };
  deploy(mesh, hostOf(mesh, 1), { ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement } });
  atRest(mesh, 10_000);
  const before = runningOn(hostOf(mesh, 2));
  expect(before).toHaveLength(1);
  label({}, ['disk']);
  runFor(mesh, 60_000);
  expect(idsOf(mesh)).toEqual(before);
});

it('a global service has a volume on each host', () => {
  const mesh = readyMesh(3);
  const isSafe = watched(mesh);
  for (const image of ['db:1', 'db:2']) {
    deploy(mesh, hostOf(mesh, 1), database(1, image, { Mode: { Global: {} } }));
    atRest(mesh, 60_000);
    expect(volumes(mesh)).toEqual(['h1 data', 'h2 data', 'h3 data']);
  }
  isSafe();
});

it('services that share a volume run on its host, all their replicas', () => {
  const mesh = readyMesh(3);
  deploy(mesh, hostOf(mesh, 1), database(2), { ...database(2), Name: 'backup' });
  atRest(mesh, 20_000);
  expect(volumes(mesh)).toEqual([`${holderOf(mesh).name} data`]);
  expect(running(holderOf(mesh).engine)).toHaveLength(4);
});

describe('an update of a task with a volume', () => {
  it('to an image that cannot be pulled ends nothing', () => {
    const { mesh, holder } = withDatabase(2, (name) => ({ missing: name === 'db:2' }));
    const [before] = running(holder.engine);
    deploy(mesh, hostOf(mesh, 1), database(1, 'db:2'));
    for (let ms = 0; ms < 30_000; ms += 100) {
      runFor(mesh, 100);
      expect(running(holder.engine).map(({ name }) => name)).toEqual([before!.name]);
    }
  });

  it.each([
    ['ends soon', false, { exitMs: 4_000, exitCode: 1 }],
    ['ends soon', true, { exitMs: 4_000, exitCode: 1 }],
    ['cannot be started', false, { refusal: 'no such program' }],
    ['cannot be started', true, { refusal: 'no such program' }],
  ])('to a version that %s brings the old one back for good (pause: %s)', (_how, pauses, broken) => {
    const { mesh, holder, isSafe } = withDatabase(2, (name) => (name === 'db:2' ? broken : {}));
    const images = (): string[] =>
      running(holder.engine).map(({ name }) => holder.engine.containers.get(name)!.plan.image);
    deploy(
      mesh,
      hostOf(mesh, 1),
      database(1, 'db:2', pauses ? { UpdateConfig: { FailureAction: 'pause' } } : {}),
    );
    runFor(mesh, 120_000);
    expect(images()).toEqual(['db:1']);
    const [shown] = listServices(stateOf(hostOf(mesh, 1)));
    expect(shown).toMatchObject(
      pauses
        ? { update: 'paused', running: 1, message: expect.stringContaining('db:2: ') }
        : { update: null, running: 1, wentBack: true, image: 'db:1' },
    );
    const { started } = holder.engine;
    const before = started.length;
    runFor(mesh, 600_000);
    expect(started).toHaveLength(before);
    for (const { name } of running(holder.engine)) die(holder.engine, name, 1);
    runFor(mesh, 30_000);
    expect(images()).toEqual(['db:1']);
    cutPower(holder);
    runFor(mesh, 20_000);
    boot(holder);
    atRest(mesh, 60_000);
    expect(images()).toEqual(['db:1']);
    deploy(mesh, hostOf(mesh, 2), database(1, 'db:3'));
    atRest(mesh, 60_000);
    expect(images()).toEqual(['db:3']);
    expect(volumes(mesh)).toEqual([`${holder.name} data`]);
    isSafe();
  });

  it('with failure_action continue does not bring the old version back', () => {
    const { mesh, holder } = withDatabase(2, (name) =>
      name === 'db:2' ? { exitMs: 1_000, exitCode: 1 } : {},
    );
    deploy(mesh, hostOf(mesh, 1), database(1, 'db:2', { UpdateConfig: { FailureAction: 'continue' } }));
    const before = holder.engine.started.length;
    runFor(mesh, 60_000);
    const generations = holder.engine.started
      .slice(before)
      .map(({ claim }) => splitClaimId(claim).generation);
    expect(generations.length).toBeGreaterThan(1);
    expect(new Set(generations).size).toBe(1);
  });

  it('to a job that soon ends well does not bring the old version back', () => {
    const { mesh } = withDatabase(1, (name) => (name === 'db:2' ? { exitMs: 1_000, exitCode: 0 } : {}));
    const { result } = deploy(mesh, hostOf(mesh, 1), database(1, 'db:2', { Mode: { ReplicatedJob: {} } }));
    expect(result?.ok).toBe(true);
    runFor(mesh, 30_000);
    const [service] = stateOf(hostOf(mesh, 1)).services.values();
    expect(serviceTasks(stateOf(hostOf(mesh, 1)), service!)).toMatchObject([
      { state: 'finished', image: 'db:2' },
    ]);
  });

  it('may add a volume, which the replicas share too', () => {
    const mesh = readyMesh(3);
    const web = (...names: string[]): ServiceSpec => {
      const Mounts = names.map((Source) => ({ Type: 'volume', Source, Target: `/${Source}` }));
      return serviceSpec('web', 3, { TaskTemplate: { ContainerSpec: { Image: 'web:1', Mounts } } });
    };
    for (const names of [['data'], ['data', 'more']]) {
      deploy(mesh, hostOf(mesh, 2), web(...names));
      atRest(mesh, 60_000);
    }
    const names = mesh.hosts.flatMap(({ engine }) => [...engine.volumes.keys()]).sort();
    expect(names).toEqual(['data', 'more']);
  });

  it('is start-first if the volume is only read', () => {
    const Mounts = [{ Type: 'volume', Source: 'data', Target: '/data', ReadOnly: true }];
    const reader = (Image: string): ServiceSpec =>
      database(1, Image, { TaskTemplate: { ContainerSpec: { Image, Mounts } } });
    const mesh = readyMesh(2);
    deploy(mesh, hostOf(mesh, 1), reader('db:1'));
    atRest(mesh, 10_000);
    deploy(mesh, hostOf(mesh, 1), reader('db:2'));
    for (let ms = 0; ms < 10_000; ms += 10) {
      runFor(mesh, 10);
      expect(mesh.hosts.flatMap(({ engine }) => running(engine)).length).toBeGreaterThan(0);
    }
    atRest(mesh, 10_000);
    expect(volumes(mesh)).toHaveLength(1);
  });
});
