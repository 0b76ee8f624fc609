// Containers that end: restart policies and crash loops.
import { describe, expect, it } from 'vitest';
import { parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import type { RestartPolicy, ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { healthDeadlineMs } from '../../../../protocol/reconcile/containers/plan.ts';
import { serviceTasks } from '../../../../protocol/views/queries/tasks.ts';
import { placementInfo } from '../../../../protocol/views/queries/why.ts';
import { type ImageModel, running } from '../../../../sim/engine/engine.ts';
import { type Host, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import {
  commandOk,
  deploy,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh, starts } from '../scenario.ts';

const SECOND = 1e9;
const MODELS: Record<string, Partial<ImageModel>> = {
  bad: { exitMs: 1_000, exitCode: 3 },
  slow: { exitMs: 9_000, exitCode: 3 },
  done: { exitMs: 1_000, exitCode: 0 },
  sick: { healthyMs: null },
};
const image = (name: string): Partial<ImageModel> => MODELS[name] ?? {};

const job = (
  Image: string,
  RestartPolicy: RestartPolicy = {},
  replicas = 1,
  over: Partial<ServiceSpec> = {},
): ServiceSpec =>
  serviceSpec('job', replicas, {
    TaskTemplate: {
      ContainerSpec: { Image, ...(Image === 'sick' && { Healthcheck: { Test: ['CMD', 'false'] } }) },
      RestartPolicy,
    },
    EndpointSpec: {},
    ...over,
  });

/** State and message of each task, as a host lists them. */
function told(host: Host): string[] {
  const state = stateOf(host);
  return [...state.services.values()]
    .flatMap((service) => serviceTasks(state, service))
    .map((task) => `${task.host} ${task.state}: ${task.message}`);
}

/** Start times of containers in ms, to within 50 ms. */
function startTimes(mesh: Mesh, forMs: number): number[] {
  const times: number[] = [];
  for (let ms = 0; ms < forMs; ms += 50) {
    runFor(mesh, 50);
    while (times.length < starts(mesh)) times.push(ms);
  }
  return times;
}

describe('restart policy', () => {
  it('max_attempts ends a task after that number of restarts, with a message', () => {
    const mesh = readyMesh(2, { image });
    deploy(mesh, hostOf(mesh, 1), job('bad', { Condition: 'on-failure', MaxAttempts: 2 }));
    runFor(mesh, 120_000);
    expect(starts(mesh)).toBe(3);
    expect(told(hostOf(mesh, 2))[0]).toContain('failed: exited with code 3; gave up after 2 restarts');
  });

  it('a job without a policy starts again and again, and its message says how to mend that', () => {
    const mesh = readyMesh(1, { image });
    deploy(mesh, hostOf(mesh, 1), { ...job('done'), TaskTemplate: { ContainerSpec: { Image: 'done' } } });
    runUntilTrue(mesh, 10_000, () => told(hostOf(mesh, 1))[0]?.includes('starts again in') === true);
    expect(told(hostOf(mesh, 1))[0]).toMatch(
      /exited with code 0; starts again in [\d.]+ s, since restart: is not set; for a job write restart: "no", and for a schedule the label shoal\.schedule$/,
    );
  });

  it('max_attempts counts on when a crash loop moves the task to another host', () => {
    const mesh = readyMesh(3, { image });
    deploy(mesh, hostOf(mesh, 1), job('bad', { MaxAttempts: 7 }));
    runFor(mesh, 300_000);
    expect(starts(mesh)).toBe(8);
    expect(mesh.hosts.filter(({ engine }) => engine.started.length > 0)).toHaveLength(2);
  });

  it('window resets the number of attempts after a task has run for that long', () => {
    const mesh = readyMesh(1, { image });
    const policy = { MaxAttempts: 1, Delay: 0 };
    deploy(mesh, hostOf(mesh, 1), job('slow', { ...policy, Window: 60 * SECOND }));
    runFor(mesh, 60_000);
    expect(starts(mesh)).toBe(2);
    deploy(mesh, hostOf(mesh, 1), job('slow', { ...policy, Window: 5 * SECOND }));
    runFor(mesh, 60_000);
    expect(starts(mesh)).toBeGreaterThan(5);
  });

  it('delay sets a fixed pause instead of a growing one', () => {
    const mesh = readyMesh(1, { image });
    deploy(mesh, hostOf(mesh, 1), job('bad', { Delay: 7 * SECOND }));
    const [first = 0, ...others] = startTimes(mesh, 30_000);
    const gaps = others.map((at, i) => at - (others[i - 1] ?? first));
    expect(gaps.length).toBeGreaterThanOrEqual(3);
    for (const gap of gaps) expect(Math.abs(gap - 8_200)).toBeLessThan(700);
  });

  it('a restart of the agent neither ends the delay nor begins it again', () => {
    const mesh = readyMesh(1, { image });
    const host = hostOf(mesh, 1);
    deploy(mesh, host, job('bad', { Delay: 60 * SECOND }));
    runFor(mesh, 30_000);
    killAgent(host);
    startAgent(host);
    runFor(mesh, 30_000);
    expect(starts(mesh)).toBe(1);
    runFor(mesh, 5_000);
    expect(starts(mesh)).toBe(2);
  });

  it('a delay that is over does not begin again if the agent dies before the next start', () => {
    const mesh = readyMesh(1, { image, range: parseAddressRange('10.208.0.0/21')! });
    const host = hostOf(mesh, 1);
    deploy(mesh, host, job('bad', { Delay: 60 * SECOND }));
    runFor(mesh, 30_000);
    const isStarting = () => [...stateOf(host).local.work.values()].some(({ phase }) => phase === 'starting');
    runUntilTrue(mesh, 60_000, isStarting);
    runFor(mesh, 10);
    killAgent(host);
    startAgent(host);
    runFor(mesh, 10_000);
    expect(starts(mesh)).toBe(2);
  });

  it.each([
    [{ Condition: 'none' }, 1],
    [{ Condition: 'on-failure', MaxAttempts: 1 }, 2],
  ] as const)('%j also limits how often an unhealthy container is replaced', (policy, times) => {
    const mesh = readyMesh(2, { image });
    deploy(mesh, hostOf(mesh, 1), job('sick', policy));
    runFor(mesh, 60_000);
    expect(starts(mesh)).toBe(times);
    expect(mesh.hosts.flatMap(({ engine }) => running(engine))).toEqual([]);
    expect(told(hostOf(mesh, 1))[0]).toContain('failed: did not become healthy');
  });

  it('the health check of an image gets its own start period, like that of a service', () => {
    const mesh = readyMesh(1);
    deploy(mesh, hostOf(mesh, 1), job('web:1'));
    runFor(mesh, 2_000);
    const state = stateOf(hostOf(mesh, 1));
    const [service] = state.services.values();
    const [container] = state.local.containers.values();
    const plainMs = healthDeadlineMs(state, service!, container!.name);
    container!.healthcheck = { Test: ['CMD', 'true'], StartPeriod: 600 * SECOND, Interval: 300 * SECOND };
    expect(healthDeadlineMs(state, service!, container!.name)).toBe(plainMs + 600_000 + 3 * 270_000);
  });

  it('containers that end with code 0 make no crash loop', () => {
    const mesh = readyMesh(2, { image });
    deploy(mesh, hostOf(mesh, 1), job('done', { Delay: SECOND }));
    runFor(mesh, 60_000);
    expect(starts(mesh)).toBeGreaterThan(15);
    expect(mesh.hosts.filter(({ engine }) => engine.started.length > 0)).toHaveLength(1);
  });
});

describe('a crash loop', () => {
  const isBadOn = (host: Host): void => {
    host.engine.world.image = (name) => (name === 'web:1' ? MODELS.bad! : {});
  };
  const startedBy = (host: Host): number => host.engine.started.length;

  it('on one host moves the service to other hosts after five failures of any tasks', () => {
    const mesh = readyMesh(3);
    const [bad, ...others] = mesh.hosts;
    isBadOn(bad!);
    deploy(mesh, bad!, job('web:1', {}, 6));
    runUntilTrue(mesh, 60_000, () => others.flatMap(({ engine }) => running(engine)).length === 6);
    // Two tasks fail in turn, so neither of them fails five times.
    expect(startedBy(bad!)).toBeLessThanOrEqual(6);
    const reasons = others.flatMap((host) =>
      placementInfo(stateOf(host), [...stateOf(host).services.values()][0]!, null),
    );
    expect(reasons.flatMap(({ refused }) => refused)).toContainEqual({
      host: bad!.name,
      filter: 'quarantine',
      reason: 'crash loop, 5 failures in 5 min: exited with code 3',
    });
    // For five minutes new tasks avoid this host too.
    const before = startedBy(bad!);
    commandOk(mesh, bad!, { command: 'scale', service: 'job', replicas: 9 });
    runFor(mesh, 30_000);
    expect(startedBy(bad!)).toBe(before);
    runFor(mesh, 300_000);
    commandOk(mesh, bad!, { command: 'scale', service: 'job', replicas: 12 });
    runFor(mesh, 10_000);
    expect(startedBy(bad!)).toBeGreaterThan(before);
  });

  it('of a service with a very long image name fits into a row', () => {
    const mesh = readyMesh(1, { image: () => ({ missing: true }) });
    deploy(mesh, hostOf(mesh, 1), job(`${'a'.repeat(250)}:${'b'.repeat(128)}@sha256:${'c'.repeat(64)}`));
    runUntilTrue(mesh, 60_000, () =>
      told(hostOf(mesh, 1))[0]!.includes('image cannot be pulled (5 tries): '),
    );
    expect(hostOf(mesh, 1).agent!.process.logs.filter(({ level }) => level === 'error')).toEqual([]);
  });

  it('ends with a new version', () => {
    const mesh = readyMesh(2);
    const [bad, other] = mesh.hosts;
    isBadOn(bad!);
    deploy(mesh, bad!, job('web:1', {}, 4));
    runUntilTrue(mesh, 60_000, () => running(other!.engine).length === 4);
    deploy(mesh, bad!, job('web:2', {}, 4));
    runUntilTrue(mesh, 60_000, () => running(bad!.engine).length === 2);
  });

  it('on every host is tried on with growing pauses of up to a minute', () => {
    const mesh = readyMesh(2, { image });
    deploy(mesh, hostOf(mesh, 1), job('bad'));
    runFor(mesh, 240_000);
    const before = starts(mesh);
    expect(before).toBeLessThan(25);
    runFor(mesh, 65_000);
    expect(starts(mesh)).toBeGreaterThan(before);
    for (const host of mesh.hosts) expect(told(host)[0]).toContain('crash loop, ');
  });

  it('of a global service is shown, tried more and more rarely, and ends when its cause is mended', () => {
    const mesh = readyMesh(3);
    const [bad, other] = mesh.hosts;
    isBadOn(bad!);
    deploy(mesh, bad!, job('web:1', {}, 0, { Mode: { Global: {} } }));
    runFor(mesh, 120_000);
    expect(startedBy(bad!)).toBeGreaterThan(5);
    expect(startedBy(bad!)).toBeLessThan(12);
    expect(told(other!).filter((line) => line.includes('crash loop, '))).toHaveLength(1);
    bad!.engine.world.image = () => ({});
    runUntilTrue(mesh, 65_000, () => running(bad!.engine).length === 1);
  });
});
