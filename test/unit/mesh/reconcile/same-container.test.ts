/** A task keeps its container through a crash, unless only a new one works (rule C70). */

import { describe, expect, it } from 'vitest';
import type { RestartPolicy, ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { DONE_ON_EXIT_LABEL, UNHEALTHY_POLICY_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { claimsOfHost } from '../../../../protocol/membership/verdict/endpoints.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { die, type ImageModel, running, sicken, takeAway } from '../../../../sim/engine/engine.ts';
import { boot, cutPower, type Host, startAgent } from '../../../../sim/machine/host.ts';
import { deploy, type Mesh, runFor, runUntilTrue, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../scenario.ts';

interface Options {
  Labels?: Record<string, string>;
  RestartPolicy?: RestartPolicy;
  hasCheck?: boolean;
  /** it publishes no port */
  isWorker?: boolean;
  /** where it has a volume */
  Target?: string;
}

const spec = ({ Labels = {}, RestartPolicy, hasCheck, isWorker, Target }: Options): ServiceSpec =>
  serviceSpec('app', 1, {
    Labels,
    ...(isWorker && { EndpointSpec: {} }),
    TaskTemplate: {
      ContainerSpec: {
        Image: 'app',
        ...(hasCheck && { Healthcheck: { Test: ['CMD', 'true'], Interval: 3e9 } }),
        ...(Target && { Mounts: [{ Type: 'volume', Source: 'data', Target }] }),
      },
      ...(RestartPolicy && { RestartPolicy }),
    },
  });

/** Changes of `model` count from the next start on. */
function serving(model: Partial<ImageModel>, options: Options = {}, hosts = 1) {
  const mesh = readyMesh(hosts, { image: () => model });
  deploy(mesh, hostOf(mesh, 1), spec(options));
  runFor(mesh, 45_000);
  const host = mesh.hosts.find(({ engine }) => running(engine).length > 0)!;
  return { mesh, host, first: nameOn(host)! };
}

const nameOn = ({ engine }: Host): string | undefined => running(engine)[0]?.name;

/** Writes each start as `old` or `new`, without the first one. */
const startsOn = ({ engine }: Host, first: string): string =>
  engine.started
    .slice(1)
    .map(({ name }) => (name === first ? 'old' : 'new'))
    .join(' ');

const leftBehind = (host: Host) =>
  listProblems(stateOf(host)).filter(({ kind }) => kind === 'container-replaced');

function crash(mesh: Mesh, host: Host, forMs: number, exitCode = 137): void {
  die(host.engine, nameOn(host)!, exitCode);
  runFor(mesh, forMs);
}

function powerCut(mesh: Mesh, host: Host, forMs: number): void {
  cutPower(host);
  boot(host);
  startAgent(host);
  runFor(mesh, forMs);
}

/** Lets time pass while each container uses this much of a core. */
function runWithCpu(mesh: Mesh, host: Host, cpuMille: number, forMs: number): void {
  for (let ms = 0; ms < forMs; ms += 10_000) {
    const cpu = Object.fromEntries(running(host.engine).map(({ id }) => [id, { cpuMille, upMs: ms }]));
    host.agent?.loop.post({ kind: 'used', bytes: {}, cpu });
    runFor(mesh, 10_000);
  }
}

const LISTENS = { listens: { ports: [80], afterMs: 100 } };
/** Its check gives up only after the host has measured its CPU twice. */
const HANGS: Partial<ImageModel> = { whenReused: 'hangs', healthyMs: 30_000, ...LISTENS };

describe('a program that does not start beside its stale pid file', () => {
  const NO_KEY = { Labels: { [DONE_ON_EXIT_LABEL]: 'true' } };

  it.each<[string, Partial<ImageModel>, Options, typeof powerCut]>([
    ['exits after a crash', { whenReused: 1 }, {}, crash],
    ['exits after a power cut', { whenReused: 1 }, {}, powerCut],
    ['exits with 0, and has no restart key', { whenReused: 0 }, NO_KEY, crash],
    ['exits with 0 after a power cut', { whenReused: 0 }, NO_KEY, powerCut],
    ['hangs', { whenReused: 'hangs' }, { hasCheck: true }, crash],
    ['hangs, and has a volume', { whenReused: 'hangs' }, { hasCheck: true, Target: '/data' }, crash],
    ['hangs, and has no check', { whenReused: 'hangs', listens: { ports: [80], afterMs: 100 } }, {}, crash],
  ])('gets a new container if it %s, and a problem names the old one', (_, model, options, accident) => {
    const { mesh, host, first } = serving(model, options);
    accident(mesh, host, 0);
    runUntilTrue(
      mesh,
      3_600_000,
      () => startsOn(host, first).endsWith('new'),
      () => startsOn(host, first),
    );
    runFor(mesh, 90_000);
    expect(startsOn(host, first)).toMatch(/^(old ){1,3}new$/);
    expect(running(host.engine)).toMatchObject([{ health: expect.stringMatching(/none|^healthy/) }]);
    expect(leftBehind(host)).toMatchObject([{ cause: expect.stringContaining(first) }]);
    takeAway(host.engine, first);
    runFor(mesh, 5_000);
    expect(leftBehind(host)).toEqual([]);
  });

  it('recovers on its host from each of several crashes', () => {
    const { mesh, host, first } = serving({ whenReused: 1 }, {}, 3);
    for (const _round of [1, 2, 3]) {
      crash(mesh, host, 40_000);
      expect(nameOn(host)).toBeDefined();
    }
    expect(host.engine.containers.has(first)).toBe(true);
  });

  it('gets the new container for the last start that the policy of a worker allows', () => {
    const RestartPolicy: RestartPolicy = { Condition: 'on-failure', MaxAttempts: 2 };
    const { mesh, host, first } = serving({ whenReused: 1 }, { RestartPolicy, isWorker: true });
    runFor(mesh, 60_000);
    crash(mesh, host, 60_000);
    expect([startsOn(host, first), nameOn(host)]).toEqual(['old new', expect.any(String)]);
  });

  it('counts as one crash, and does not pause before its next starts', () => {
    const RestartPolicy: RestartPolicy = { Condition: 'on-failure', MaxAttempts: 1, Delay: 60e9 };
    const { mesh, host, first } = serving({ whenReused: 1 }, { RestartPolicy });
    crash(mesh, host, 90_000);
    expect(startsOn(host, first)).toBe('old old old new');
    expect(claimsOfHost(stateOf(host), stateOf(host).self).map(({ body }) => body)).toMatchObject([
      { attempts: 1, lastExit: { crashes: [expect.any(Number)] }, container: nameOn(host) },
    ]);
  });

  it.each<[string, Options]>([
    ['a check', { hasCheck: true }],
    ['no check', {}],
    ['a volume', { hasCheck: true, Target: '/data' }],
  ])('gets a new container after one start if it hangs idle, with %s', (_, options) => {
    const { mesh, host, first } = serving(HANGS, options);
    crash(mesh, host, 0);
    runWithCpu(mesh, host, 1, 300_000);
    expect(startsOn(host, first)).toBe('old new');
  });

  it('recovers if a fault elsewhere has spoilt its first new container', () => {
    const model: Partial<ImageModel> = { whenReused: 1 };
    const { mesh, host, first } = serving(model);
    Object.assign(model, { exitMs: 500, exitCode: 1 });
    crash(mesh, host, 20_000);
    expect(startsOn(host, first)).toMatch(/^old old old new/);
    model.exitMs = null;
    runFor(mesh, 300_000);
    expect(nameOn(host)).toBeDefined();
  });
});

describe('a task keeps its container', () => {
  it('if a new one fails too', () => {
    const model: Partial<ImageModel> = {};
    const { mesh, host, first } = serving(model);
    Object.assign(model, { exitMs: 500, exitCode: 1 });
    crash(mesh, host, 0);
    runUntilTrue(
      mesh,
      60_000,
      () => startsOn(host, first).endsWith('new'),
      () => startsOn(host, first),
    );
    model.exitMs = null;
    runFor(mesh, 120_000);
    expect([startsOn(host, first), nameOn(host), leftBehind(host)]).toEqual([
      'old old old new old',
      first,
      [],
    ]);
  });

  it.each<[string, Options]>([
    ['no check', {}],
    ['a volume', { hasCheck: true, Target: '/data' }],
  ])('while it is busy with a slow start, with %s', (_, options) => {
    const { mesh, host, first } = serving(HANGS, options);
    crash(mesh, host, 0);
    runWithCpu(mesh, host, 600, 600_000);
    expect(startsOn(host, first)).toBe('old');
  });

  it('if a new one has waited for the end of an outage too', () => {
    const model: Partial<ImageModel> = { ...LISTENS };
    const { mesh, host, first } = serving(model, { Target: '/data' });
    model.listens = { ports: [80], afterMs: 200_000 };
    crash(mesh, host, 0);
    runWithCpu(mesh, host, 1, 200_000);
    Object.assign(model, LISTENS);
    runWithCpu(mesh, host, 1, 400_000);
    expect([startsOn(host, first), nameOn(host), leftBehind(host)]).toEqual(['old new old', first, []]);
  });

  it('if it always waits for a while before it listens', () => {
    const { mesh, host, first } = serving({ listens: { ports: [80], afterMs: 40_000 } });
    powerCut(mesh, host, 0);
    runWithCpu(mesh, host, 1, 200_000);
    expect(startsOn(host, first)).toBe('old');
  });

  it.each([30_000, 45_000, 70_000])('if it waits idly through an outage of %i ms', (outageMs) => {
    const model: Partial<ImageModel> = { ...LISTENS };
    const { mesh, host, first } = serving(model);
    const endsAt = mesh.world.now + outageMs;
    Object.defineProperty(model, 'listens', {
      get: () => ({ ports: [80], afterMs: Math.max(100, endsAt - mesh.world.now) }),
    });
    crash(mesh, host, 0);
    runWithCpu(mesh, host, 1, 200_000);
    expect([nameOn(host), leftBehind(host)]).toEqual([first, []]);
  });

  it('if it is killed again and again', () => {
    const { mesh, host, first } = serving({});
    for (const pauseMs of [2_000, 3_000, 5_000, 9_000, 20_000]) crash(mesh, host, pauseMs);
    expect(startsOn(host, first)).toBe('old old old old old');
  });

  it('if it exits with 0 on purpose', () => {
    const mesh = readyMesh(1, { image: () => ({ exitMs: 1_000, exitCode: 0 }) });
    deploy(mesh, hostOf(mesh, 1), spec({}));
    runFor(mesh, 120_000);
    const names = hostOf(mesh, 1).engine.started.map(({ name }) => name);
    expect([names.length > 5, new Set(names).size]).toEqual([true, 1]);
  });

  it('however long a known database takes to recover', () => {
    const options = { hasCheck: true, Target: '/var/lib/postgresql/data' };
    const { mesh, host, first } = serving({ whenReused: 'hangs' }, options);
    crash(mesh, host, 0);
    runWithCpu(mesh, host, 1, 1_200_000);
    expect(startsOn(host, first)).toBe('old');
  });

  it('after a failed health check', () => {
    const { mesh, host, first } = serving(
      {},
      { hasCheck: true, Labels: { [UNHEALTHY_POLICY_LABEL]: 'restart' } },
    );
    sicken(host.engine, first);
    runFor(mesh, 60_000);
    expect([startsOn(host, first), running(host.engine)]).toMatchObject(['old', [{ health: 'healthy' }]]);
  });

  it('and a job that succeeds at its second try is not run a third time', () => {
    const mesh = readyMesh(1, { image: () => ({ whenReused: 0 }) });
    const host = hostOf(mesh, 1);
    deploy(mesh, host, { ...spec({ RestartPolicy: { Condition: 'on-failure' } }), EndpointSpec: {} });
    runFor(mesh, 30_000);
    crash(mesh, host, 120_000, 1);
    expect(host.engine.started).toHaveLength(2);
  });
});

it('a task whose container was removed gets a new one at once', () => {
  const { mesh, host, first } = serving({});
  takeAway(host.engine, first);
  runFor(mesh, 10_000);
  expect([startsOn(host, first), leftBehind(host)]).toEqual(['new', []]);
});
