import { describe, expect, it } from 'vitest';
import { rolloutAllowedSlots } from '../../../../protocol/auction/slots/rollout-rows.ts';
import { DEFAULT_TUNABLES } from '../../../../protocol/base/config.ts';
import type { DeployResult, ServiceInfo } from '../../../../protocol/base/contract/api.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { splitClaimId } from '../../../../protocol/base/slot.ts';
import { publishCertAndHost } from '../../../../protocol/membership/verdict/self.ts';
import type { Service } from '../../../../protocol/model/services/read.ts';
import { stewardOf } from '../../../../protocol/reconcile/containers/rollout.ts';
import { serviceInfo } from '../../../../protocol/views/queries/services.ts';
import { serviceTasks } from '../../../../protocol/views/queries/tasks.ts';
import { serviceHistory } from '../../../../protocol/views/queries/versions.ts';
import { type ImageModel, running } from '../../../../sim/engine/engine.ts';
import { killAgent } from '../../../../sim/machine/host.ts';
import {
  type Answer,
  deploy,
  heal,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { atRest, claimsOf, hostOf, idsOf, readyMesh, starts } from '../scenario.ts';

const SECOND = 1e9;
/** The whole watch, for versions that fail some seconds after their start. */
const tunables = { firstTaskMs: DEFAULT_TUNABLES.firstTaskMs, laterTaskMs: DEFAULT_TUNABLES.laterTaskMs };

const image = (name: string): Partial<ImageModel> =>
  name === 'web:sick' ? { healthyMs: null } : name === 'web:bad' ? { exitMs: 2_000, exitCode: 3 } : {};

const web = (Image: string, replicas: number, over: Partial<ServiceSpec> = {}): ServiceSpec =>
  serviceSpec('web', replicas, {
    TaskTemplate: {
      ContainerSpec: { Image, Healthcheck: { Test: ['CMD', 'true'], Interval: SECOND, Retries: 2 } },
    },
    ...over,
  });

const onlyService = (mesh: Mesh): Service => [...stateOf(hostOf(mesh, 1)).services.values()][0]!;

const resultOf = ({ result }: Answer): unknown =>
  result?.ok ? (result.data as DeployResult[])[0]?.result : result?.failure;

const endpoints = (mesh: Mesh): number =>
  [...(hostOf(mesh, 1).agent?.process.zone.services.values() ?? [])].flatMap((service) => service.tasks)
    .length;

const infoOf = (mesh: Mesh): ServiceInfo => serviceInfo(stateOf(hostOf(mesh, 1)), onlyService(mesh));

/** New tasks that are not healthy yet. */
const onTheirWay = (mesh: Mesh): number => claimsOf(hostOf(mesh, 1)).filter(({ run }) => run === 1).length;

describe('an update', () => {
  it('with parallelism replaces so many tasks at a time', () => {
    const mesh = readyMesh(3);
    const UpdateConfig = { Parallelism: 3 } as const;
    deploy(mesh, hostOf(mesh, 1), web('web:1', 9, { UpdateConfig }));
    atRest(mesh, 10_000);
    deploy(mesh, hostOf(mesh, 2), web('web:2', 9, { UpdateConfig }));
    let most = 0;
    for (let i = 0; i < 400; i++) {
      runFor(mesh, 50);
      expect(endpoints(mesh)).toBe(9);
      most = Math.max(most, onTheirWay(mesh));
    }
    expect(most).toBe(3);
    atRest(mesh, 30_000);
    expect(starts(mesh)).toBe(18);
  });

  it('goes back as a whole if a new task fails, and the old ones serve throughout', () => {
    const mesh = readyMesh(3, { image });
    const UpdateConfig = { Parallelism: 2, FailureAction: 'rollback' } as const;
    deploy(mesh, hostOf(mesh, 1), web('web:1', 6, { UpdateConfig }));
    atRest(mesh, 10_000);
    const before = idsOf(mesh);
    deploy(mesh, hostOf(mesh, 2), web('web:sick', 6, { UpdateConfig }));
    runUntilTrue(mesh, 120_000, () => {
      expect(endpoints(mesh)).toBe(6);
      return infoOf(mesh).image === 'web:1';
    });
    atRest(mesh, 30_000);
    expect(idsOf(mesh)).toEqual(before);
    expect(infoOf(mesh)).toMatchObject({ update: null, wentBack: true });
    expect(infoOf(mesh).progress).toMatch(
      /^rolled back to the previous version: web\.\d on h\d: did not become healthy/,
    );
    const [now, failed, first] = serviceHistory(
      stateOf(hostOf(mesh, 3)),
      stateOf(hostOf(mesh, 3)).services.get(infoOf(mesh).id)!,
    );
    expect([now?.image, failed?.image, first?.image]).toEqual(['web:1', 'web:sick', 'web:1']);
    expect(failed?.failed).toMatch(/^web\.\d on h\d/);
  });

  it('that went back is tried again when the same version is deployed again', () => {
    const mesh = readyMesh(2, { image, tunables });
    const UpdateConfig = { FailureAction: 'rollback' } as const;
    deploy(mesh, hostOf(mesh, 1), web('web:1', 2, { UpdateConfig }));
    atRest(mesh, 10_000);
    for (let time = 1; time <= 2; time++) {
      expect(resultOf(deploy(mesh, hostOf(mesh, 1), web('web:bad', 2, { UpdateConfig })))).toBe('updated');
      expect(infoOf(mesh)).toMatchObject({ image: 'web:bad', wentBack: false });
      runUntilTrue(mesh, 60_000, () => infoOf(mesh).wentBack === true);
    }
    expect(resultOf(deploy(mesh, hostOf(mesh, 2), web('web:1', 2, { UpdateConfig })))).toBe('unchanged');
    atRest(mesh, 30_000);
    deploy(mesh, hostOf(mesh, 2), web('web:2', 2, { UpdateConfig }));
    runUntilTrue(mesh, 60_000, () => infoOf(mesh).update === null);
    expect(infoOf(mesh)).toMatchObject({ image: 'web:2', wentBack: false });
  });

  it('stops with failure_action pause, and goes on when it is deployed again', () => {
    const mesh = readyMesh(2, { image, tunables });
    const UpdateConfig = { FailureAction: 'pause', Parallelism: 1 } as const;
    deploy(mesh, hostOf(mesh, 1), web('web:1', 3, { UpdateConfig }));
    atRest(mesh, 10_000);
    deploy(mesh, hostOf(mesh, 1), web('web:bad', 3, { UpdateConfig }));
    runUntilTrue(mesh, 60_000, () => infoOf(mesh).update === 'paused');
    expect(infoOf(mesh).progress).toMatch(/^the update has stopped: web\.1 on h\d: exited with code 3/);
    expect(resultOf(deploy(mesh, hostOf(mesh, 1), web('web:bad', 3, { UpdateConfig })))).toBe('updated');
    expect(infoOf(mesh).update).toBe('updating');
    runUntilTrue(mesh, 60_000, () => infoOf(mesh).update === 'paused');
  });

  it('stops with one task replaced if the new version ends some seconds after each start', () => {
    const mesh = readyMesh(2, {
      tunables,
      image: (name) => (name === 'web:2' ? { exitMs: 3_000, exitCode: 1 } : {}),
    });
    const version = (Image: string): ServiceSpec =>
      serviceSpec('web', 3, {
        TaskTemplate: { ContainerSpec: { Image } },
        UpdateConfig: { FailureAction: 'pause' },
      });
    deploy(mesh, hostOf(mesh, 1), version('web:1'));
    atRest(mesh, 10_000);
    deploy(mesh, hostOf(mesh, 1), version('web:2'));
    runUntilTrue(mesh, 60_000, () => infoOf(mesh).update === 'paused');
    runFor(mesh, 20_000);
    expect(rolloutAllowedSlots(stateOf(hostOf(mesh, 1)), onlyService(mesh)).size).toBe(1);
  });

  it('stops too if the failure takes many words', () => {
    const refuses = (name: string): object => (name === 'web:2' ? { refusal: 'x'.repeat(2_000) } : {});
    const mesh = readyMesh(1, { image: refuses });
    const host = hostOf(mesh, 1);
    stateOf(host).facts.name = `${'h'.repeat(60)}.example.org`;
    publishCertAndHost(stateOf(host));
    const named = (Image: string): ServiceSpec => ({
      ...web(Image, 1, { UpdateConfig: { FailureAction: 'pause' } }),
      Name: 'w'.repeat(60),
    });
    deploy(mesh, host, named('web:1'));
    atRest(mesh, 10_000);
    deploy(mesh, host, named('web:2'));
    runUntilTrue(mesh, 60_000, () => infoOf(mesh).update === 'paused');
  });

  it('goes on with failure_action continue, and within max_failure_ratio', () => {
    for (const UpdateConfig of [{ FailureAction: 'continue' }, { MaxFailureRatio: 1 }] as const) {
      const mesh = readyMesh(2, { image, tunables });
      deploy(mesh, hostOf(mesh, 1), web('web:1', 3, { UpdateConfig }));
      atRest(mesh, 10_000);
      deploy(mesh, hostOf(mesh, 1), web('web:sick', 3, { UpdateConfig }));
      runUntilTrue(
        mesh,
        60_000,
        () => rolloutAllowedSlots(stateOf(hostOf(mesh, 1)), onlyService(mesh)).size === 3,
      );
      expect(endpoints(mesh)).toBe(3);
    }
  });

  it('waits for the delay between two tasks, whichever host drives it', () => {
    const mesh = readyMesh(3);
    const UpdateConfig = { Delay: 20 * SECOND } as const;
    deploy(mesh, hostOf(mesh, 1), web('web:1', 2, { UpdateConfig }));
    atRest(mesh, 10_000);
    deploy(mesh, hostOf(mesh, 1), web('web:2', 2, { UpdateConfig }));
    runFor(mesh, 10_000);
    expect(infoOf(mesh)).toMatchObject({
      update: 'updating',
      progress: '1 of 2 replaced, waiting 20 s after each',
    });
    const steward = stewardOf(stateOf(hostOf(mesh, 1)), infoOf(mesh).id);
    const [other] = mesh.hosts.filter(({ id }) => id !== steward);
    killAgent(mesh.hosts.find(({ id }) => id === steward)!);
    runFor(mesh, 9_000);
    const updated = (): number =>
      serviceTasks(stateOf(other!), [...stateOf(other!).services.values()][0]!).filter(
        (task) => task.image === 'web:2' && task.state === 'running',
      ).length;
    expect(updated()).toBe(1);
    runUntilTrue(mesh, 40_000, () => updated() === 2);
  });

  it('goes back also while a host is cut off, and that host follows when it returns', () => {
    const mesh = readyMesh(3, { image });
    const UpdateConfig = { FailureAction: 'rollback' } as const;
    deploy(mesh, hostOf(mesh, 1), web('web:1', 3, { UpdateConfig }));
    atRest(mesh, 10_000);
    const [a, b, c] = mesh.hosts;
    split(mesh, [a!, b!], [c!]);
    runFor(mesh, 20_000);
    deploy(mesh, a!, web('web:sick', 3, { UpdateConfig }));
    runUntilTrue(mesh, 60_000, () => infoOf(mesh).wentBack === true);
    heal(mesh);
    atRest(mesh, 30_000);
  });

  it('with order stop-first never runs two tasks of a slot, on whatever hosts', () => {
    const mesh = readyMesh(3);
    const UpdateConfig = { Order: 'stop-first', Parallelism: 2 } as const;
    deploy(mesh, hostOf(mesh, 1), web('web:1', 6, { UpdateConfig }));
    atRest(mesh, 10_000);
    deploy(mesh, hostOf(mesh, 2), web('web:2', 6, { UpdateConfig }));
    runUntilTrue(mesh, 120_000, () => {
      const slots = mesh.hosts.flatMap(({ engine }) =>
        running(engine).map(({ claim }) => splitClaimId(claim).slot),
      );
      expect(new Set(slots).size).toBe(slots.length);
      expect(slots.length).toBeGreaterThanOrEqual(4);
      return infoOf(mesh).update === null && infoOf(mesh).image === 'web:2';
    });
    atRest(mesh, 10_000);
    expect(starts(mesh)).toBe(12);
  });

  it('with order stop-first goes on if only an inventory tells that the old task has ended', () => {
    const mesh = readyMesh(1, { image: () => ({ stopMs: 9_000 }) });
    const host = hostOf(mesh, 1);
    const UpdateConfig = { Order: 'stop-first' } as const;
    deploy(mesh, host, web('web:1', 1, { UpdateConfig }));
    atRest(mesh, 10_000);
    deploy(mesh, host, web('web:2', 1, { UpdateConfig }));
    runUntilTrue(mesh, 10_000, () => [...stateOf(host).local.ending.values()].some(({ asked }) => asked));
    const containers = [...stateOf(host).local.containers.values()].map((seen) => ({
      ...seen,
      state: 'exited' as const,
    }));
    host.agent?.loop.post({ kind: 'engine', event: { event: 'inventory', containers } });
    runFor(mesh, 2_000);
    expect(starts(mesh)).toBe(2);
  });

  it('with order stop-first needs no room for two tasks', () => {
    const GIB = 2 ** 30;
    const mesh = readyMesh(2, { memoryBytes: 4 * GIB });
    const heavy = (Image: string): ServiceSpec =>
      serviceSpec('web', 2, {
        UpdateConfig: { Order: 'stop-first' },
        TaskTemplate: {
          ContainerSpec: { Image },
          Resources: { Reservations: { MemoryBytes: 3 * GIB } },
        },
      });
    deploy(mesh, hostOf(mesh, 1), heavy('web:1'));
    atRest(mesh, 10_000);
    deploy(mesh, hostOf(mesh, 1), heavy('web:2'));
    runUntilTrue(mesh, 120_000, () => infoOf(mesh).update === null && infoOf(mesh).image === 'web:2');
    atRest(mesh, 10_000);
  });
});
