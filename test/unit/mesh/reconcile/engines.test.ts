import { describe, expect, it } from 'vitest';
import { newContainerName } from '../../../../protocol/auction/placement/bid.ts';
import { UNHEALTHY_POLICY_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { slotOf } from '../../../../protocol/base/slot.ts';
import { watch } from '../../../../sim/checks/index.ts';
import { answered } from '../../../../sim/checks/truth.ts';
import {
  die,
  hang,
  pause,
  rename,
  restart,
  running,
  startEngine,
  stopEngine,
  takeAway,
} from '../../../../sim/engine/engine.ts';
import { type Host, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import {
  commandOk,
  deploy,
  heal,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';

const checked = { Healthcheck: { Test: ['CMD', 'true'] } };

describe('engines with faults', () => {
  it('a second service of the same name gets container names that engines accept (rule R3)', () => {
    const mesh = readyMesh(2);
    split(mesh, [hostOf(mesh, 1)], [hostOf(mesh, 2)]);
    for (const host of mesh.hosts) deploy(mesh, host, serviceSpec('web', 1, { EndpointSpec: { Ports: [] } }));
    runFor(mesh, 20_000);
    heal(mesh);
    atRest(mesh, 30_000);
    const before = new Set(mesh.hosts.flatMap((host) => running(host.engine).map(({ name }) => name)));
    expect(before.size).toBe(2);
    for (const { engine } of mesh.hosts) for (const { name } of running(engine)) takeAway(engine, name);
    atRest(mesh, 30_000);
    const after = mesh.hosts.flatMap((host) => running(host.engine).map(({ name }) => name));
    expect(after).toHaveLength(2);
    expect(after.filter((name) => before.has(name))).toEqual([]);
  });

  it('a container name that somebody else uses is avoided, and the other container is not touched', () => {
    const mesh = readyMesh(1);
    const { engine } = hostOf(mesh, 1);
    engine.trouble.nameTaken = 1;
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1));
    runUntilTrue(mesh, 10_000, () => engine.foreign.size > 0);
    expect(running(engine)).toEqual([]);
    engine.trouble.nameTaken = 0;
    atRest(mesh, 60_000);
    expect(running(engine)).toHaveLength(1);
    expect(engine.touched).toEqual([]);
  });

  it('nobody else can take the name of a container that is to start again', () => {
    const mesh = readyMesh(1);
    const { engine } = hostOf(mesh, 1);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1));
    atRest(mesh, 30_000);
    const { name } = running(engine)[0]!;
    engine.trouble.nameTaken = 1;
    die(engine, name, 1);
    runFor(mesh, 10_000);
    expect(engine.touched).toEqual([]);
    expect(running(engine).map((one) => one.name)).toEqual([name]);
  });

  it('a container keeps its stop grace when its agent restarts and its service is removed', () => {
    const mesh = readyMesh(1, { image: () => ({ stopMs: 40_000 }) });
    const host = hostOf(mesh, 1);
    const ContainerSpec = { Image: 'web:1', StopGracePeriod: 60e9 };
    deploy(mesh, host, serviceSpec('web', 1, { TaskTemplate: { ContainerSpec } }));
    atRest(mesh, 10_000);
    killAgent(host);
    startAgent(host);
    atRest(mesh, 10_000);
    commandOk(mesh, host, { command: 'removeServices', services: ['web'] });
    runFor(mesh, 25_000);
    expect(running(host.engine)).toHaveLength(1);
    runFor(mesh, 30_000);
    expect(host.engine.containers.size).toBe(0);
  });

  it('a slow pull speeds up when the registry recovers', () => {
    const mesh = readyMesh(1, { image: () => ({ pullMs: 4_000 }) });
    const { trouble } = hostOf(mesh, 1).engine;
    trouble.pullFactor = 30;
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1));
    runFor(mesh, 10_000);
    trouble.pullFactor = 1;
    atRest(mesh, 10_000);
  });

  it('containers survive an engine that stops with live-restore', () => {
    const mesh = readyMesh(1);
    const { engine } = hostOf(mesh, 1);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 3, { EndpointSpec: { Ports: [] } }));
    atRest(mesh, 10_000);
    const before = running(engine).map(({ id }) => id);
    stopEngine(engine, 'live-restore');
    runFor(mesh, 20_000);
    startEngine(engine);
    atRest(mesh, 30_000);
    expect(running(engine).map(({ id }) => id)).toEqual(before);
  });

  it('an agent hears the other hosts before it resumes tasks, when the engine restarts soon after it (rule C3)', () => {
    const mesh = readyMesh(3);
    const host = hostOf(mesh, 2);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 3));
    atRest(mesh, 10_000);
    const { violations } = watch(mesh);
    killAgent(host);
    startAgent(host);
    runUntilTrue(mesh, 1_900, () => stateOf(host).local.isReady);
    restart(host.engine, 'another');
    atRest(mesh, 20_000);
    expect(violations).toEqual([]);
  });

  it.each([
    ['an engine hangs', (host: Host): void => hang(host.engine)],
    ['an agent dies', killAgent],
  ])(
    'another host takes a task after a minute if %s before the task is known to be healthy (rule V3)',
    (_what, act) => {
      const mesh = readyMesh(3, { image: () => ({ healthyMs: 3_000 }) });
      const { violations } = watch(mesh);
      const spec = serviceSpec('web', 1);
      const TaskTemplate = {
        ...spec.TaskTemplate,
        ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, ...checked },
      };
      deploy(mesh, hostOf(mesh, 1), { ...spec, TaskTemplate });
      const runs = (host: Host): boolean => running(host.engine).length > 0;
      runUntilTrue(mesh, 5_000, () => mesh.hosts.some(runs));
      runFor(mesh, 500);
      const holder = mesh.hosts.find(runs)!;
      act(holder);
      runFor(mesh, 60_000);
      expect(mesh.hosts.filter(runs)).toEqual([holder]);
      const other = mesh.hosts.find((host) => host !== holder)!;
      runUntilTrue(mesh, 30_000, () => answered(other).some(({ task }) => task.host !== holder.id));
      expect(violations).toEqual([]);
    },
  );

  it('a restarted agent never reuses a container name', () => {
    const mesh = readyMesh(1);
    const host = hostOf(mesh, 1);
    deploy(mesh, host, serviceSpec('web', 1));
    atRest(mesh, 10_000);
    const names = (): string[] => {
      const state = stateOf(host);
      const [service] = state.services.values();
      state.nextToken = 1;
      return Array.from({ length: 9 }, () => newContainerName(state, service!, slotOf(service!.id, 1)));
    };
    const before = names();
    killAgent(host);
    startAgent(host);
    atRest(mesh, 10_000);
    expect(new Set([...before, ...names()]).size).toBe(18);
  });

  it('a renamed container is kept, and a paused one is restarted if its service says `unhealthy: restart`', () => {
    const mesh = readyMesh(1);
    const { engine } = hostOf(mesh, 1);
    const spec = serviceSpec('web', 1);
    const TaskTemplate = {
      ...spec.TaskTemplate,
      ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, ...checked },
    };
    deploy(mesh, hostOf(mesh, 1), { ...spec, TaskTemplate, Labels: { [UNHEALTHY_POLICY_LABEL]: 'restart' } });
    atRest(mesh, 10_000);
    const [first] = running(engine);
    rename(engine, first!.name, 'mine');
    atRest(mesh, 10_000);
    expect(running(engine).map(({ id }) => id)).toEqual([first!.id]);
    pause(engine, 'mine', true);
    atRest(mesh, 30_000);
    expect(running(engine)).toMatchObject([{ id: first!.id, health: 'healthy' }]);
    expect(engine.started).toHaveLength(2);
  });
});
