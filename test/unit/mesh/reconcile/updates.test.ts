import { describe, expect, it } from 'vitest';
import { reasonToRelease } from '../../../../protocol/auction/placement/release-claim.ts';
import { rolloutAllowedSlots } from '../../../../protocol/auction/slots/rollout-rows.ts';
import { viewSlot } from '../../../../protocol/auction/slots/slots.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { hostBody, hostState, peerOf } from '../../../../protocol/membership/verdict/view.ts';
import { entriesOf } from '../../../../protocol/rows/records/table.ts';
import type { ImageModel } from '../../../../sim/engine/engine.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { wipe } from '../../../../sim/machine/disk.ts';
import { type Host, killAgent, startAgent, stopAgent } from '../../../../sim/machine/host.ts';
import {
  command,
  deploy,
  heal,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { editAsDocker } from '../releases.ts';
import { atRest, claimsOf, hostOf, idsOf, readyMesh, runningOn, starts } from '../scenario.ts';

const version = (
  name: string,
  replicas: number,
  image: string,
  over: Partial<ServiceSpec> = {},
): ServiceSpec => serviceSpec(name, replicas, { TaskTemplate: { ContainerSpec: { Image: image } }, ...over });

const endpoints = (mesh: Mesh): number =>
  [...(hostOf(mesh, 1).agent?.process.zone.services.values() ?? [])].flatMap((service) => service.tasks)
    .length;

describe('an update', () => {
  it('replaces one task at a time, the new one first, so that all replicas always serve', () => {
    const mesh = readyMesh(3);
    deploy(mesh, hostOf(mesh, 1), version('web', 4, 'web:1'));
    atRest(mesh, 5_000);
    deploy(mesh, hostOf(mesh, 2), version('web', 4, 'web:2'));
    for (let i = 0; i < 300; i++) {
      runFor(mesh, 50);
      expect(endpoints(mesh)).toBe(4);
      const updating = claimsOf(hostOf(mesh, 1)).filter(({ run }) => run === 1);
      expect(updating.length).toBeLessThanOrEqual(1);
    }
    atRest(mesh, 30_000);
    expect(starts(mesh)).toBe(8);
    expect(mesh.hosts.flatMap((host) => running(host.engine).map(({ name }) => name))).toHaveLength(4);
  });

  it.each([1, 2, 3, 4])(
    'to a version that never gets healthy goes no further when all agents but that of h%i restart',
    (stays) => {
      const sick = (image: string): Partial<ImageModel> => (image === 'web:2' ? { healthyMs: null } : {});
      const checked = (Image: string): ServiceSpec =>
        serviceSpec('web', 4, {
          TaskTemplate: { ContainerSpec: { Image, Healthcheck: { Test: ['CMD', 'true'] } } },
          EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8080, PublishMode: 'host' }] },
        });
      const mesh = readyMesh(4, { image: sick });
      deploy(mesh, hostOf(mesh, 1), checked('web:1'));
      atRest(mesh, 15_000);
      const ofOld = new Set(idsOf(mesh));
      deploy(mesh, hostOf(mesh, 1), checked('web:2'));
      runFor(mesh, 10_000);
      const others = mesh.hosts.filter((host) => host !== hostOf(mesh, stays));
      for (const host of others) stopAgent(host);
      runFor(mesh, 1_500);
      for (const host of others) startAgent(host);
      runFor(mesh, 15_000);
      expect(idsOf(mesh).filter((id) => ofOld.has(id))).toHaveLength(3);
    },
  );

  it('starts no task of the old version if its specification arrives later than its tasks', () => {
    for (let seed = 1; seed <= 12; seed++) {
      const mesh = readyMesh(5, { seed });
      deploy(mesh, hostOf(mesh, 1), version('web', 4, 'web:1'));
      atRest(mesh, 5_000);
      const before = starts(mesh);
      mesh.net.floodLoss = 0.8;
      command(mesh, hostOf(mesh, 1), {
        command: 'deploy',
        stack: null,
        services: [version('web', 4, 'web:2')],
      });
      runFor(mesh, 30);
      mesh.net.floodLoss = 0;
      atRest(mesh, 30_000);
      expect(starts(mesh) - before, `seed ${seed}`).toBe(4);
    }
  });

  it('with a fixed host port on every host stops one old task at a time first', () => {
    const port = {
      EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8080, PublishMode: 'host' as const }] },
    };
    const mesh = readyMesh(3);
    deploy(mesh, hostOf(mesh, 1), version('web', 3, 'web:1', port));
    atRest(mesh, 5_000);
    deploy(mesh, hostOf(mesh, 2), version('web', 3, 'web:2', port));
    for (let i = 0; i < 200; i++) {
      runFor(mesh, 50);
      expect(endpoints(mesh)).toBeGreaterThanOrEqual(2);
    }
    atRest(mesh, 30_000);
    expect(starts(mesh)).toBe(6);
  });

  it('with a fixed host port stops a task only when DNS has dropped it, unless it is the only one', () => {
    const port = {
      EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8080, PublishMode: 'host' as const }] },
    };
    const downMs = (replicas: number): number => {
      const mesh = readyMesh(replicas);
      deploy(mesh, hostOf(mesh, 1), version('web', replicas, 'web:1', port));
      atRest(mesh, 5_000);
      const host = hostOf(mesh, 1);
      const [old] = running(host.engine).map(({ name }) => name);
      const isNamed = () =>
        [...(host.agent?.process.zone.services.values() ?? [])].some(({ tasks }) =>
          tasks.some((task) => task.host === host.id),
        );
      deploy(mesh, host, version('web', replicas, 'web:2', port));
      runUntilTrue(mesh, 60_000, () => !isNamed());
      return runUntilTrue(mesh, 30_000, () => running(host.engine).every(({ name }) => name !== old));
    };
    expect(downMs(3)).toBeGreaterThanOrEqual(2_500);
    expect(downMs(1)).toBeLessThan(500);
  });

  it('to another host port drains the task that has that port first', () => {
    const at = (port: number): Partial<ServiceSpec> => ({
      EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: port, PublishMode: 'host' }] },
    });
    const mesh = readyMesh(1);
    const host = hostOf(mesh, 1);
    deploy(mesh, host, version('web', 1, 'web:1', at(8080)));
    atRest(mesh, 5_000);
    deploy(mesh, host, version('web', 2, 'web:1', at(8081)));
    runFor(mesh, 5_000);
    expect(endpoints(mesh)).toBe(2);
    command(mesh, host, { command: 'scale', service: 'web', replicas: 1 });
    runUntilTrue(mesh, 1_000, () => endpoints(mesh) === 1);
    runFor(mesh, 2_000);
    expect(running(host.engine).map(({ name }) => name)).toContainEqual(expect.stringMatching(/^web\.2\./));
    atRest(mesh, 10_000);
    expect(running(host.engine).flatMap(({ ports }) => ports)).toMatchObject([{ published: 8081 }]);
  });

  it('skips a host on which another service has the port', () => {
    const port = {
      EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8080, PublishMode: 'host' as const }] },
    };
    const global = { ...port, Mode: { Global: {} } };
    const mesh = readyMesh(3);
    deploy(mesh, hostOf(mesh, 1), version('other', 1, 'web:1', port));
    atRest(mesh, 5_000);
    deploy(mesh, hostOf(mesh, 1), version('gate', 1, 'web:1', global));
    atRest(mesh, 5_000);
    expect(starts(mesh)).toBe(3);
    deploy(mesh, hostOf(mesh, 2), version('gate', 1, 'web:2', global));
    atRest(mesh, 30_000);
    expect(starts(mesh)).toBe(5);
  });

  it('keeps the old task if the new one has died while its agent was down', () => {
    const mesh = readyMesh(2);
    deploy(mesh, hostOf(mesh, 1), version('web', 1, 'web:1'));
    atRest(mesh, 5_000);
    const [{ origin, slot = '' } = {}] = claimsOf(hostOf(mesh, 1));
    const [host, other] = mesh.hosts.toSorted((a) => (a.id === origin ? -1 : 1));
    const state = stateOf(host!);
    const [service] = state.services.values();
    const [own] = entriesOf(state.table, 'claim', slot);
    const older = { ...own!, row: { ...own!.row, group: '0' } };
    const { boot, engineStart } = hostBody(state, other!.id)!;
    const newer = { row: { ...own!.row, origin: other!.id }, body: { ...own!.body, boot, engineStart } };
    const view = { ...viewSlot(state, service!, slot), holder: newer };
    expect(reasonToRelease(state, service!, view, older, true)).toEqual({
      kind: 'replaced',
      by: other!.id,
    });
    const peer = peerOf(state, other!.id);
    peer.state = 'agent-down';
    peer.endpoints.set(`${slot}|${newer.row.group}`, { misses: 2, deadSince: state.now });
    expect(reasonToRelease(state, service!, view, older, true)).toBe(null);
  });

  it('skips a host that cannot store anything, although its old task still serves', () => {
    const port = {
      EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8080, PublishMode: 'host' as const }] },
    };
    const mesh = readyMesh(4);
    deploy(mesh, hostOf(mesh, 1), version('web', 2, 'web:1', port));
    atRest(mesh, 5_000);
    const first = claimsOf(hostOf(mesh, 1)).find(({ slot }) => slot.endsWith('.1'));
    const stuck = mesh.hosts.find(({ id }) => id === first?.origin)!;
    stuck.disk.isFull = true;
    command(mesh, stuck, { command: 'scale', service: 'web', replicas: 3 });
    const others = mesh.hosts.filter((host) => host !== stuck);
    const [other] = others;
    runUntilTrue(mesh, 20_000, () => others.every((o) => hostState(stateOf(o), stuck.id) === 'stalled'));
    const claims = (): string[] => others.flatMap(({ engine }) => running(engine).map(({ claim }) => claim));
    const old = [...claims(), ...running(stuck.engine).map(({ claim }) => claim)];
    deploy(mesh, other!, version('web', 2, 'web:2', port));
    runUntilTrue(mesh, 20_000, () => claims().filter((claim) => !old.includes(claim)).length === 2);
  });

  it('of replicas or labels replaces no container (rule C1)', () => {
    const mesh = readyMesh(3);
    deploy(mesh, hostOf(mesh, 1), version('web', 3, 'web:1'));
    atRest(mesh, 5_000);
    const before = idsOf(mesh);
    deploy(mesh, hostOf(mesh, 2), version('web', 5, 'web:1', { Labels: { tier: 'front' } }));
    atRest(mesh, 5_000);
    expect(idsOf(mesh)).toEqual(expect.arrayContaining(before));
    expect(starts(mesh)).toBe(5);
  });

  it('to a version that cannot start waits for its first task, even on a single host', () => {
    const image = (name: string): Partial<ImageModel> => (name === 'web:2' ? { refusal: 'no' } : {});
    const mesh = readyMesh(1, { image });
    deploy(mesh, hostOf(mesh, 1), version('web', 3, 'web:1'));
    atRest(mesh, 5_000);
    editAsDocker(mesh, hostOf(mesh, 1), version('web', 3, 'web:2'));
    runFor(mesh, 30_000);
    const state = stateOf(hostOf(mesh, 1));
    const [service] = state.services.values();
    expect(rolloutAllowedSlots(state, service!).size).toBe(1);
  });

  it('to a version that ends soon after each start ends no old task, also without a health check', () => {
    const image = (name: string): Partial<ImageModel> =>
      name === 'web:2' ? { exitMs: 300, exitCode: 1 } : {};
    const mesh = readyMesh(1, { image });
    deploy(mesh, hostOf(mesh, 1), version('web', 6, 'web:1'));
    atRest(mesh, 5_000);
    deploy(mesh, hostOf(mesh, 1), version('web', 6, 'web:2'));
    runFor(mesh, 180_000);
    const old = mesh.hosts.flatMap(({ engine }) =>
      [...engine.containers.values()].filter(
        ({ plan, seen }) => plan.image === 'web:1' && seen.state === 'running',
      ),
    );
    expect(old).toHaveLength(6);
  });

  it('to a version that never gets healthy stops at its first task, and the others serve on', () => {
    const image = (name: string): Partial<ImageModel> => (name === 'web:sick' ? { healthyMs: null } : {});
    const mesh = readyMesh(3, { image });
    const check = { Healthcheck: { Test: ['CMD', 'true'] } };
    deploy(
      mesh,
      hostOf(mesh, 1),
      serviceSpec('web', 3, { TaskTemplate: { ContainerSpec: { Image: 'web:1', ...check } } }),
    );
    atRest(mesh, 10_000);
    deploy(
      mesh,
      hostOf(mesh, 1),
      serviceSpec('web', 3, { TaskTemplate: { ContainerSpec: { Image: 'web:sick', ...check } } }),
    );
    for (let second = 0; second < 60; second++) {
      runFor(mesh, 1_000);
      expect(endpoints(mesh)).toBe(3);
    }
  });
});

describe('an update after a partition', () => {
  it('does not delay the end of containers that both sides ran for the same slot', () => {
    const image = (name: string): Partial<ImageModel> => (name === 'web:sick' ? { healthyMs: null } : {});
    const mesh = readyMesh(4, { image });
    const [a, b, c, d] = mesh.hosts;
    deploy(mesh, a!, version('web', 4, 'web:1'));
    atRest(mesh, 5_000);
    split(mesh, [a!, b!], [c!, d!]);
    runUntilTrue(mesh, 30_000, () => idsOf(mesh).length === 8);
    const ContainerSpec = { Image: 'web:sick', Healthcheck: { Test: ['CMD', 'true'] } };
    deploy(mesh, a!, serviceSpec('web', 4, { TaskTemplate: { ContainerSpec } }));
    heal(mesh);
    const old = (): string[] =>
      mesh.hosts.flatMap(({ engine }) =>
        [...engine.containers.values()]
          .filter(({ plan, seen }) => plan.image === 'web:1' && seen.state === 'running')
          .map(({ seen }) => seen.claim),
      );
    runUntilTrue(mesh, 20_000, () => old().length === 4);
    runFor(mesh, 20_000);
    expect(new Set(old()).size).toBe(4);
    expect(old()).toHaveLength(4);
  });
});

it('a drained host ends a task that another host has taken over, even if an update is stuck', () => {
  const image = (name: string): Partial<ImageModel> => ({ healthyMs: name === 'web:sick' ? null : 3_000 });
  const mesh = readyMesh(2, { image });
  const [first] = mesh.hosts;
  const checked = (Image: string): ServiceSpec =>
    serviceSpec('web', 1, {
      TaskTemplate: { ContainerSpec: { Image, Healthcheck: { Test: ['CMD', 'true'] } } },
    });
  deploy(mesh, first!, checked('web:1'));
  atRest(mesh, 10_000);
  const drained = mesh.hosts.find((host) => runningOn(host).length > 0)!;
  command(mesh, first!, { command: 'setAvailability', host: drained.name, availability: 'drain' });
  runUntilTrue(mesh, 10_000, () => mesh.hosts.every((host) => runningOn(host).length === 1));
  deploy(mesh, first!, checked('web:sick'));
  runFor(mesh, 20_000);
  expect(runningOn(drained)).toEqual([]);
  expect(endpoints(mesh)).toBe(1);
});

describe('a container', () => {
  const jobs: Record<string, Partial<ImageModel>> = {
    'job:ok': { exitMs: 1_000, exitCode: 0 },
    'job:bad': { exitMs: 1_000, exitCode: 3 },
  };
  const image = (name: string): Partial<ImageModel> => jobs[name] ?? {};
  const job = (name: string, condition: 'none' | 'on-failure' | 'any'): ServiceSpec =>
    serviceSpec('job', 1, {
      TaskTemplate: { ContainerSpec: { Image: name }, RestartPolicy: { Condition: condition } },
      EndpointSpec: {},
    });

  it.each([
    ['none', 'job:bad'],
    ['on-failure', 'job:ok'],
  ] as const)('with restart policy %s and image %s starts only once', (condition, name) => {
    const mesh = readyMesh(2, { image });
    deploy(mesh, hostOf(mesh, 1), job(name, condition));
    runFor(mesh, 60_000);
    expect(starts(mesh)).toBe(1);
    expect(endpoints(mesh)).toBe(0);
  });

  it('in a crash loop starts more and more rarely, and then on another host', () => {
    const mesh = readyMesh(2, { image });
    deploy(mesh, hostOf(mesh, 1), job('job:bad', 'any'));
    runUntilTrue(mesh, 120_000, () => mesh.hosts.every((host) => host.engine.started.length > 0));
    expect(starts(mesh)).toBeLessThan(10);
    runFor(mesh, 120_000);
    expect(starts(mesh)).toBeLessThan(25);
  });

  it('with an image that no registry has is tried more and more rarely, and stops no other task', () => {
    const missing = (name: string): Partial<ImageModel> => (name === 'gone:1' ? { missing: true } : {});
    const mesh = readyMesh(2, { image: missing });
    deploy(mesh, hostOf(mesh, 1), version('bad', 2, 'gone:1'), version('good', 2, 'web:1'));
    runFor(mesh, 20_000);
    expect(endpoints(mesh)).toBe(2);
    const rows = mesh.net.sent.get('rows') ?? 0;
    runFor(mesh, 60_000);
    expect((mesh.net.sent.get('rows') ?? 0) - rows).toBeLessThan(100);
  });
});

it('a new container is adopted if its host loses its store before the old container has ended', () => {
  for (let seed = 1; seed <= 4; seed++) {
    const mesh = readyMesh(3, { seed });
    deploy(mesh, hostOf(mesh, 1), version('web', 1, 'web:1'));
    atRest(mesh, 5_000);
    const before = mesh.hosts.find(({ engine }) => running(engine).length > 0);
    const next = (): Host | undefined =>
      mesh.hosts.find((host) => host !== before && running(host.engine).length > 0);
    deploy(mesh, hostOf(mesh, 1), version('web', 1, 'web:2'));
    for (let ms = 0; !next() && ms < 10_000; ms++) runFor(mesh, 1);
    const host = next()!;
    killAgent(host);
    wipe(host.disk);
    startAgent(host);
    atRest(mesh, 20_000);
    expect([running(host.engine).length, starts(mesh)]).toEqual([1, 2]);
  }
});
