/**
 * Law: a task is ready once its check has passed and, in an update, it answers where its predecessor did
 * (rules C57, C89).
 */

import * as fc from 'fast-check';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { delay } from '../../agent/base/waiting.ts';
import { ENGINE_SOCKET_LABEL } from '../../protocol/base/formats/labels.ts';
import { die } from '../../sim/engine/hands.ts';
import { boot, cutPower, killAgent, startAgent } from '../../sim/machine/host.ts';
import { alive } from '../../sim/mesh/mesh.ts';
import { infoOf } from '../unit/mesh/releases.ts';
import { draw } from './projects.ts';
import {
  answering,
  BAD_STATES,
  begin,
  deploy,
  enter,
  eventsOf,
  isServed,
  type Release,
  running,
  settle,
  specOf,
  TIMES,
  wait,
  works,
  world,
} from './ready/operator.ts';
import {
  ageOf,
  CHECKS,
  type CheckKind,
  healthyUnderDockerMs,
  openPorts,
  type Program,
  type Run,
  runAt,
  runUntil,
  STEP_MS,
  UNNOTICED_MS,
} from './ready/programs.ts';

const isUndone = (): boolean => infoOf(world.mesh, 'web')?.wentBack === true;

const isOpen = (address: string | undefined, port: number): boolean => {
  const run = runAt(world, address);
  return run !== undefined && openPorts(world, run).includes(port);
};

vi.mock('../../agent/drivers/mesh/probe.ts', () => ({
  probeTcp: async (address: string, port: number) => (isOpen(address, port) ? 'open' : 'refused'),
}));
vi.mock('../../agent/features/domains/probe.ts', () => ({
  async probeHttp(endpoint: string, _: unknown, ms: number) {
    const [address, port] = endpoint.split(':');
    if (!isOpen(address, Number(port))) return { status: 0, error: 'connection refused' };
    const { pageMs = 0 } = runAt(world, address)!.program;
    if (pageMs > 0) await delay(Math.min(pageMs, ms));
    return pageMs < ms ? { status: 200 } : { status: 0, error: 'no answer', isTimedOut: true };
  },
}));

afterEach(() => {
  for (const host of alive(world.mesh)) killAgent(host);
  vi.useRealTimers();
});

const seeds = (count: number) =>
  Array.from({ length: Number(process.env['LAW_RUNS'] ?? count) }, (_, at) => at + 1);

/** Each makes the service start a container. */
const STARTS = {
  crash: async () => die(running()[0]!.host.engine, running()[0]!.container.seen.name, 137),
  reboot: async () => {
    const { host } = running()[0]!;
    cutPower(host);
    boot(host);
  },
  restart: (release: Release) => {
    const spec = specOf(release);
    return deploy({ ...spec, TaskTemplate: { ...spec.TaskTemplate, ForceUpdate: 1 } });
  },
  update: (release: Release) => deploy(specOf({ ...release, program: { ...release.program } })),
};

const stories = (kinds: CheckKind[]) =>
  fc
    .record({
      kind: fc.constantFrom(...kinds),
      times: TIMES,
      opensMs: fc.constantFrom(0, 1_000, 4_000, 20_000, 60_000),
      laterMs: fc.constantFrom(0, 500, 3_000, 20_000),
      stopMs: fc.constantFrom(0, UNNOTICED_MS, 2_000, 8_000),
      listensWhileStopping: fc.boolean(),
      hasVolume: fc.boolean(),
      hasUnusedPort: fc.boolean(),
      start: fc.constantFrom('first', ...(Object.keys(STARTS) as (keyof typeof STARTS)[])),
      badState: BAD_STATES,
    })
    .map(({ kind, times, opensMs, laterMs, stopMs, listensWhileStopping, hasVolume, ...story }) => {
      const program = { opensMs: { 80: opensMs }, worksMs: opensMs + laterMs, stopMs, listensWhileStopping };
      const check = { ...times, Test: CHECKS[kind] };
      const addresses = { 'port 8080': 80, ...(story.hasUnusedPort && { 'port 8443': 443 }) };
      const dockerMs = healthyUnderDockerMs(program, check);
      return { ...story, opensMs, laterMs, dockerMs, release: { program, check, addresses, hasVolume } };
    })
    .filter(({ dockerMs }) => dockerMs !== null);
type Story = ReturnType<typeof stories> extends fc.Arbitrary<infer T> ? T : never;

/** Returns the container that serves after the story's start, and all that were started for it. */
async function play({ release, start, badState }: Story, seed: number) {
  begin(2, seed);
  if (start !== 'first') await settle(release);
  if (start !== 'first') await enter(badState, release);
  const before = { runs: world.runs.length, failures: eventsOf('task.failed').length };
  await (start === 'first' ? deploy(specOf(release)) : STARTS[start](release));
  const isNew = (run: Run | undefined) => works(run) && world.runs.indexOf(run!) >= before.runs;
  expect(await runUntil(world, 700_000, () => answering('port 8080').some(isNew))).toBe(true);
  const failures = eventsOf('task.failed').length - before.failures - (start === 'crash' ? 1 : 0);
  return { serving: answering('port 8080').find(isNew)!, started: world.runs.slice(before.runs), failures };
}

it.each(seeds(16))('whatever becomes ready under Docker alone becomes ready, with seed %i', async (seed) => {
  const story = await draw(stories(Object.keys(CHECKS) as CheckKind[]), seed);
  const { serving, started, failures } = await play(story, seed);
  expect(failures, JSON.stringify(story)).toBeLessThanOrEqual(0);
  expect(ageOf(world, serving)).toBeLessThanOrEqual(
    Math.max(story.dockerMs!, serving.program.worksMs) + 2_000,
  );
  for (const { killedAtMs, openExecs } of started) {
    expect(openExecs).toBeLessThanOrEqual(1);
    // A database may still run its init script.
    if (story.release.hasVolume) expect(killedAtMs ?? story.opensMs).toBeGreaterThanOrEqual(story.opensMs);
  }
  const killed = started.filter(({ killedAtMs }) => killedAtMs !== undefined);
  expect(killed.length).toBeLessThanOrEqual(story.release.check.Test === CHECKS.hiddenKilling ? 2 : 0);
});

it.each(seeds(12))('an honest check passes as soon as the program works, with seed %i', async (seed) => {
  const known = stories(['honest', 'hanging']).filter(
    ({ start, hasUnusedPort }) => start !== 'first' || !hasUnusedPort,
  );
  const story = await draw(known, seed);
  const { serving } = await play(story, seed);
  const lateMs = ageOf(world, serving) - serving.program.worksMs;
  expect(lateMs, JSON.stringify(story)).toBeLessThanOrEqual(story.laterMs <= 500 ? 1_000 : 5_000);
});

const OLD: Program = { opensMs: { 80: 0, 9000: 0 }, worksMs: 0 };
const ADDRESSES = { 'port 8080': 80, 'port 9000': 9_000, 'port 8443': 443, 'a.test': 80 };
const { 'port 9000': _, ...WITHOUT_SECOND } = ADDRESSES;
const MOVED = { ...ADDRESSES, 'port 8080': 8_000, 'a.test': 8_000 };

/** New releases after `OLD`, whose port 443 has never been open. */
const GOOD: Record<string, Partial<Program> & Partial<Release>> = {
  'is the same': {},
  'opens its ports after 100 s': { opensMs: { 80: 25_000, 9000: 100_000 } },
  'moves to another container port': { opensMs: { 8000: 3_000, 9000: 0 }, addresses: MOVED },
  'removes a port from its file': { opensMs: { 80: 0 }, addresses: WITHOUT_SECOND },
  'adds a port that it does not use': { addresses: { ...ADDRESSES, 'port 7000': 7_000 } },
  'has a slow front page': { pageMs: 12_000 },
};
const BAD: typeof GOOD = {
  'leads a port nowhere': { addresses: { ...ADDRESSES, 'port 8080': 8_000 } },
  'leads a domain nowhere': { addresses: { ...ADDRESSES, 'a.test': 8_000 } },
  'no longer opens a port': { opensMs: { 80: 0 } },
  'hangs at its front page': { pageMs: 1e9 },
};

const updates = fc.record({
  kind: fc.constantFrom<CheckKind | undefined>('honest', 'weak', undefined),
  times: TIMES,
  replicas: fc.constantFrom(1, 2),
  badState: BAD_STATES,
});

/** Deploys the release while a client asks at each address that has worked and is still in the file. */
async function update({ addresses = ADDRESSES, ...change }: (typeof GOOD)[string], seed: number) {
  const { kind, times, replicas, badState } = await draw(updates, seed);
  begin(2, seed);
  const old = {
    program: OLD,
    addresses: ADDRESSES,
    check: kind && { ...times, Test: CHECKS[kind] },
    replicas,
  };
  await settle(old);
  await enter(badState, old);
  await wait(10_000);
  const asked = Object.keys(addresses).filter(isServed);
  const program = { ...OLD, ...change };
  expect(await deploy(specOf({ ...old, program, addresses }))).toMatchObject({ ok: true });
  const isDone = () => running().every((run) => run.program === program);
  await runUntil(world, 600_000, () => {
    if (world.mesh.world.now % 1_000 >= STEP_MS) return false;
    expect(
      asked.filter((address) => !isServed(address)),
      `${kind} check, ${badState}`,
    ).toEqual([]);
    return isDone() || isUndone();
  });
  return isDone() ? 'passed' : isUndone() && 'undone';
}

describe.each(seeds(2))('with seed %i, no address stops answering, and a release', (seed) => {
  it.each(Object.keys(GOOD).map((name, at) => [name, at] as const))('that %s passes', async (name, at) =>
    expect(await update(GOOD[name]!, seed * 100 + at)).toBe('passed'),
  );
  it.each(Object.keys(BAD).map((name, at) => [name, at] as const))('that %s fails', async (name, at) =>
    expect(await update(BAD[name]!, seed * 200 + at)).toBe('undone'),
  );
});

it('a hanging release fails although the old version is slow for a while', async () => {
  begin(1, 1);
  const old = { program: { ...OLD }, addresses: ADDRESSES };
  await settle(old);
  old.program.pageMs = 6_000;
  await deploy(specOf({ ...old, program: { ...OLD, pageMs: 1e9 } }));
  expect(await runUntil(world, 300_000, isUndone)).toBe(true);
});

describe('a change of only an address', () => {
  const old = { program: OLD, addresses: ADDRESSES };

  it.each(['port 8080', 'a.test'])('is refused if it leads %s nowhere', async (address) => {
    begin(2, 1);
    await settle(old);
    const result = await deploy(specOf({ ...old, addresses: { ...ADDRESSES, [address]: 8_000 } }));
    expect(result).toMatchObject({ failure: { message: expect.stringMatching(/8000.*only on 80, 9000/) } });
    await wait(3_000);
    expect(isServed(address)).toBe(true);
  });

  it.each([
    ['leads to another open port', { 'port 8080': 9_000 }],
    ['has never worked', { 'port 8443': 444 }],
    ['is new', { 'port 7000': 7_000 }],
  ])('is accepted if it %s', async (_name, change) => {
    begin(1, 1);
    await settle(old);
    expect(await deploy(specOf({ ...old, addresses: { ...ADDRESSES, ...change } }))).toMatchObject({
      ok: true,
    });
  });
});

describe('the early check', () => {
  const check = { Test: CHECKS.honest, Interval: 300e9 };
  const web = { program: { opensMs: { 80: 0 }, worksMs: 0 }, addresses: { 'port 8080': 80 }, check };

  it('runs once, and its pass outlasts a restart of the agent', async () => {
    begin(1, 1);
    await settle(web);
    killAgent(world.mesh.hosts[0]!);
    startAgent(world.mesh.hosts[0]!);
    await wait(10_000);
    expect(isServed('port 8080')).toBe(true);
    expect(world.runs.map(({ execs }) => execs)).toEqual([1]);
  });

  it.each([
    ['with a start_interval', { ContainerSpec: { Healthcheck: { ...check, StartInterval: 20e9 } } }],
    ['for a task that may not restart', { RestartPolicy: { Condition: 'none' } }],
  ])('does not run %s', async (_name, { ContainerSpec, ...task }: Record<string, object>) => {
    begin(1, 1);
    const spec = specOf(web);
    Object.assign(spec.TaskTemplate, task);
    Object.assign(spec.TaskTemplate.ContainerSpec, ContainerSpec);
    await deploy(spec);
    await wait(60_000);
    expect(world.runs.map(({ execs }) => execs)).toEqual([0]);
  });

  it('updates a worker without a port within seconds', async () => {
    begin(1, 1);
    const worker = () => specOf({ program: { opensMs: {}, worksMs: 0 }, addresses: {}, check });
    await deploy(worker());
    await wait(60_000);
    await deploy(worker());
    expect(await runUntil(world, 5_000, () => eventsOf('task.healthy').length === 2)).toBe(true);
  });

  it('does not make a task run twice that finishes by itself', async () => {
    begin(1, 1);
    for (const _ of [1, 2]) {
      const spec = specOf({
        program: { opensMs: {}, worksMs: 0, endsMs: 35_000, exitCode: 0 },
        addresses: {},
        check,
      });
      await deploy({
        ...spec,
        TaskTemplate: { ...spec.TaskTemplate, RestartPolicy: { Condition: 'on-failure' } },
      });
      await wait(50_000);
    }
    expect(world.runs).toHaveLength(2);
  });

  it.each([
    [
      'a database that has only opened another port',
      { opensMs: { 9187: 2_000, 80: 60_000 }, worksMs: 60_000 },
      true,
    ],
    ['a new server that names no port', { opensMs: { 80: 10_000 }, worksMs: 10_000 }, false],
  ])('does not interrupt %s', async (_name, program: Program, hasVolume) => {
    begin(1, 1);
    const addresses = hasVolume ? web.addresses : {};
    await deploy(specOf({ program, addresses, hasVolume, check: { ...check, Test: CHECKS.hiddenKilling } }));
    await wait(65_000);
    expect(eventsOf('task.healthy')).toHaveLength(1);
    expect(world.runs).toHaveLength(1);
  });

  it('does not pass once the process has gone', async () => {
    begin(1, 1);
    const program = { ...web.program, worksMs: 3_000, stopMs: UNNOTICED_MS };
    await deploy(specOf({ ...web, program, check: { Test: CHECKS.hiddenKilling } }));
    await wait(10_000);
    expect(eventsOf('task.healthy')).toEqual([]);
  });

  it('names start_interval once it has ended a container', async () => {
    begin(1, 1);
    await settle({
      ...web,
      program: { ...web.program, worksMs: 3_000 },
      check: { Test: CHECKS.hiddenKilling },
    });
    expect(eventsOf('task.checked-too-early')).toMatchObject([
      { cause: expect.stringContaining('start_interval') },
    ]);
    expect(world.runs.map(({ execs }) => execs)).toEqual([1, 0]);
  });

  it('still runs after a restart that came right after it', async () => {
    begin(1, 1);
    await deploy(specOf(web));
    await runUntil(world, 5_000, () => isServed('port 8080'));
    await STARTS.restart(web);
    await wait(20_000);
    expect(eventsOf('task.checked-too-early')).toEqual([]);
    expect(world.runs.map(({ execs }) => execs)).toEqual([1, 1]);
  });

  it.each([
    [0, 137],
    [55_000, 143],
  ])('is not blamed for an end %i ms after its pass, with code %i', async (afterMs, code) => {
    begin(1, 1);
    await deploy(specOf({ ...web, check: { Test: CHECKS.honest, Interval: 300e9 } }));
    await runUntil(world, 5_000, () => isServed('port 8080'));
    await wait(afterMs);
    die(running()[0]!.host.engine, running()[0]!.container.seen.name, code);
    await wait(3_000);
    expect([isServed('port 8080'), eventsOf('task.checked-too-early')]).toEqual([true, []]);
  });

  it('gives way to Docker if a program ends long after it', async () => {
    begin(1, 1);
    const program = { ...web.program, worksMs: 9_000, stopMs: 12_000, listensWhileStopping: true };
    await deploy(specOf({ ...web, program, check: { Test: CHECKS.hiddenKilling } }));
    expect(await runUntil(world, 200_000, () => isServed('port 8080'))).toBe(true);
  });

  it('lets a release fail that crashes right after it', async () => {
    begin(1, 1);
    await settle(web);
    await deploy(specOf({ ...web, program: { ...web.program, endsMs: 3_000 } }));
    expect(await runUntil(world, 30_000, isUndone)).toBe(true);
    expect(answering('port 8080')).toEqual([world.runs[0]]);
  });

  it.each([
    ["Docker's socket", { [ENGINE_SOCKET_LABEL]: 'true' }, {}, 0],
    ["shoal's socket, if the containers have labels", {}, { 'traefik.enable': 'true' }, 0],
    ["shoal's socket, unless it can only follow tasks", {}, {}, 1],
    ["Docker's socket, unless the old container has stopped", { [ENGINE_SOCKET_LABEL]: 'true' }, {}, 1, true],
  ])(
    'leaves an update to Docker beside a proxy on %s',
    async (_name, ofProxy, Labels, execs, hasVolume = false) => {
      begin(1, 1);
      const proxy = specOf({ program: { opensMs: {}, worksMs: 0 }, addresses: {} }, 'proxy');
      const Mounts = [{ Type: 'bind', Source: '/var/run/docker.sock', Target: '/var/run/docker.sock' }];
      Object.assign(proxy.TaskTemplate.ContainerSpec, { Mounts, Labels: ofProxy });
      await deploy(proxy);
      await settle({ ...web, hasVolume });
      const next = specOf({ ...web, hasVolume, program: { ...web.program } });
      Object.assign(next.TaskTemplate.ContainerSpec, { Labels });
      await deploy(next);
      await wait(20_000);
      expect(world.runs.slice(1).map((run) => run.execs)).toEqual([1, execs]);
    },
  );
});
