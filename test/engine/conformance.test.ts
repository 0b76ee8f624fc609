import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import type { Engine, EngineLogLine, LogReadOptions } from '../../agent/drivers/engine/engine.ts';
import type { ContainerPlan } from '../../protocol/base/engine.ts';
import { type Bed, KINDS, plan } from './beds.ts';
import { eventually } from './dockerd.ts';
import {
  changed,
  gone,
  isInventory,
  isPulled,
  isUp,
  type Recorder,
  record,
  shown,
  started,
  startFailed,
} from './record.ts';

for (const { kind, without } of KINDS) {
  if (without) test.skip(`${kind} engine: ${without}`, () => undefined);
}

describe.each(KINDS.filter(({ without }) => !without))('$kind engine', ({ kind, raise }) => {
  let bed: Bed;
  let engine: Engine;
  let seen: Recorder;

  beforeAll(async () => {
    bed = await raise();
    engine = bed.open();
    seen = record(engine);
    await seen.until('inventory', isInventory);
  });

  afterAll(async () => {
    await engine?.close();
    await bed?.close();
  });

  // Clear what a failed test has left, so that it does not break the next ones.
  afterEach(async () => {
    for (const { name, claim } of await inventory()) await stop(name, 0, claim);
  });

  async function start(container: ContainerPlan) {
    const from = seen.mark();
    engine.perform({ op: 'start', container });
    return (await seen.until(`start of ${container.name}`, started(container.name), { from })).container;
  }

  async function failure(container: ContainerPlan) {
    const from = seen.mark();
    engine.perform({ op: 'start', container });
    const failed = await seen.until(`failure of ${container.name}`, startFailed(container.claim), { from });
    return failed.reason;
  }

  async function stop(name: string, graceMs = 0, claim = `${name}|1`) {
    const from = seen.mark();
    engine.perform({ op: 'stop', name, claim, graceMs });
    return seen.until(`end of ${name}`, gone(name), { from });
  }

  async function inventory(recorder = seen, of = engine) {
    const from = recorder.mark();
    of.perform({ op: 'inventory' });
    return (await recorder.until('inventory', isInventory, { from })).containers;
  }

  const collect = async (
    name: string,
    options: Partial<LogReadOptions> = {},
    most = 1000,
    lines: EngineLogLine[] = [],
  ) => {
    const signal = options.signal ?? new AbortController().signal;
    for await (const line of engine.logs(name, { follow: false, ...options, signal })) {
      lines.push(line);
      if (lines.length === most) break;
    }
    return lines;
  };

  test('comes up once and describes itself', () => {
    const ups = seen.events.filter(isUp);
    expect(ups).toHaveLength(1);
    expect(seen.events[0]).toBe(ups[0]);
    expect(ups[0]?.info).toMatchObject({ kind, os: 'linux' });
    expect(ups[0]?.info.startId).not.toBe('');
    expect(ups[0]?.info.memoryBytes).toBeGreaterThan(1e8);
    expect(ups[0]?.info.nanoCpus).toBeGreaterThanOrEqual(1e9);
  });

  test('needs no registry for an image that is here', async () => {
    engine.perform({ op: 'pull', image: plan('x', '').image });
    await seen.until('pulled', isPulled);
  });

  test('starts a container with its claim, lists it, and adopts it when asked again', async () => {
    const web = plan('web.1', 'sleep 1000', { env: ['GREETING=hello'], labels: { 'shoal.mesh': 'forged' } });
    const first = await start(web);
    expect(first).toMatchObject({ name: 'web.1', claim: 'web.1|1', state: 'running', health: 'none' });
    expect(await inventory()).toEqual([first]);
    expect((await start(web)).id).toBe(first.id);
    await stop('web.1');
    expect(await inventory()).toEqual([]);
  });

  test('does not take a running container of another claim for the requested one', async () => {
    await start(plan('gen.1', 'sleep 1000'));
    expect(await failure(plan('gen.1', 'sleep 1000', { claim: 'gen.1|2' }))).toMatch(
      /another task \(gen\.1\|1\)/,
    );
    await stop('gen.1', 0, 'gen.1|2');
    expect(await bed.isRunning('gen.1')).toBe(true);
    await stop('gen.1');
  });

  test('reports exit codes, and starts a new container in place of an ended one', async () => {
    const { id } = await start(plan('job.1', 'exit 7'));
    await seen.until('exit', changed('job.1', { state: 'exited', exitCode: 7 }));
    const again = await start(plan('job.1', 'sleep 1000', { claim: 'job.1|2' }));
    expect(again.id).not.toBe(id);
    expect(again).toMatchObject({ claim: 'job.1|2', state: 'running' });
    await stop('job.1', 0, 'job.1|2');
  });

  test('reports a container that was killed from outside', async () => {
    await start(plan('victim.1', 'sleep 1000'));
    await bed.signal('victim.1', 'SIGKILL');
    await seen.until('death', changed('victim.1', { state: 'exited', exitCode: 137 }));
    await stop('victim.1');
  });

  test('reports the last line of an ended container, to this agent and the next', async () => {
    await start(plan('last.1', 'echo one; sleep 0.3; printf "\\033[31mtwo\\033[0m\\n" >&2; echo; exit 5'));
    const ended = changed('last.1', { state: 'exited', exitCode: 5, lastLine: 'two' });
    const { container } = await seen.until('end', ended);
    expect(Math.abs(Date.now() - (container.endedAt ?? 0))).toBeLessThan(180_000);
    const next = bed.open();
    expect((await record(next).until('inventory', isInventory)).containers).toEqual([container]);
    await next.close();
    await stop('last.1');
  });

  test('keeps a stopped container if asked to, and removes it later', async () => {
    await start(plan('kept.1', 'echo one; exec sleep 1000'));
    await eventually('its output', 180_000, async () => (await collect('kept.1')).length === 1);
    engine.perform({ op: 'stop', name: 'kept.1', claim: 'kept.1|1', graceMs: 0, keep: true });
    const { container } = await seen.until('end', changed('kept.1', { state: 'exited', lastLine: 'one' }));
    expect(await inventory()).toEqual([container]);
    expect(await collect('kept.1')).toMatchObject([{ line: 'one' }]);
    await stop('kept.1');
    expect(await inventory()).toEqual([]);
  });

  test('reports the output of a failing health check', async () => {
    const healthcheck = {
      Test: ['CMD-SHELL', 'echo no; echo database; exit 1'],
      Interval: 2e8,
      Timeout: 1e10,
      Retries: 1,
    };
    await start(plan('ill.1', 'sleep 1000', { options: { Healthcheck: healthcheck } }));
    await seen.until('unhealthy', shown('ill.1', { health: 'unhealthy', probe: 'no database' }));
    await stop('ill.1');
  });

  test('passes environment and arguments', async () => {
    const args = { command: ['sh'], args: ['-c', 'echo "$GREETING from $0"', 'here'] };
    await start(plan('env.1', '', { ...args, env: ['GREETING=a=b c'] }));
    await seen.until('exit', changed('env.1', { state: 'exited', exitCode: 0 }));
    expect(await collect('env.1')).toMatchObject([{ stream: 'stdout', line: 'a=b c from here' }]);
    await stop('env.1');
  });

  test('runs health checks', async () => {
    // The first check waits, so that the container is still starting when it is looked at.
    const check = 'until [ -f decided ]; do sleep 0.1; done; [ -f ok ]';
    const healthcheck = { Test: ['CMD-SHELL', check], Interval: 2e8, Timeout: 6e11, Retries: 1 };
    const container = await start(plan('sick.1', 'sleep 1000', { options: { Healthcheck: healthcheck } }));
    const run = async (script: string): Promise<number> => {
      const options = { command: ['sh', '-c', script], env: [], tty: false, input: false };
      return (await engine.exec('sick.1', options)).exitCode();
    };
    expect(container.health).toBe('starting');
    expect(await run('touch ok decided')).toBe(0);
    await seen.until('healthy', changed('sick.1', { health: 'healthy' }));
    expect(await run('rm ok')).toBe(0);
    await seen.until('unhealthy', changed('sick.1', { health: 'unhealthy' }));
    await stop('sick.1');
  });

  test('marks a container unhealthy if its check never succeeds', async () => {
    const healthcheck = { Test: ['CMD', 'test', '-f', '/nowhere'], Interval: 1e8, Timeout: 2e9, Retries: 2 };
    await start(plan('ill.2', 'sleep 1000', { options: { Healthcheck: healthcheck } }));
    await seen.until('unhealthy', shown('ill.2', { state: 'running', health: 'unhealthy' }));
    await stop('ill.2');
  });

  test('stops a container gently first', async () => {
    await start(plan('kind.1', 'trap "echo bye; exit 3" TERM; echo ready; while :; do sleep 0.1; done'));
    const lines = collect('kind.1', { follow: true });
    await eventually('its first line', 180_000, async () => (await collect('kind.1')).length === 1);
    // The grace is far longer than the test may take: the stop ends with the container.
    await stop('kind.1', 3_600_000);
    const out = (await lines).filter(({ stream }) => stream === 'stdout').map(({ line }) => line);
    expect(out).toEqual(['ready', 'bye']);
  });

  test('kills a container that ignores the stop, with all its children', async () => {
    await start(plan('deaf.1', 'trap "" TERM; echo ready; sleep 1000 & sleep 1001'));
    await eventually('its first line', 180_000, async () => (await collect('deaf.1')).length === 1);
    const before = performance.now();
    await stop('deaf.1', 1_000);
    expect(performance.now() - before).toBeGreaterThan(900);
    expect(await bed.isRunning('deaf.1')).toBe(false);
  });

  test('has nothing to do for a container that never was, and a stop overtakes a start', async () => {
    await stop('never.1');
    const from = seen.mark();
    engine.perform({ op: 'start', container: plan('brief.1', 'sleep 1000') });
    engine.perform({ op: 'stop', name: 'brief.1', claim: 'brief.1|1', graceMs: 0 });
    engine.perform({ op: 'stop', name: 'brief.1', claim: 'brief.1|1', graceMs: 0 });
    await seen.until('end', gone('brief.1'), { from });
    expect(await bed.isRunning('brief.1')).toBe(false);
    expect(seen.events.slice(from).filter(gone('brief.1'))).toHaveLength(1);
  });

  test('leaves containers alone that shoal did not make', async () => {
    await bed.makeForeign('mine');
    expect(await failure(plan('mine', 'sleep 1000'))).toMatch(
      /name mine is taken by a container that is not shoal's/,
    );
    await stop('mine');
    expect(await bed.isRunning('mine')).toBe(true);
    expect(await inventory()).toEqual([]);
    await expect(collect('mine')).rejects.toThrow(/no container mine/);
  });

  test('keeps the containers of two agents apart', async () => {
    await start(plan('shared.1', 'sleep 1000'));
    const other = bed.open('host-2');
    const theirs = record(other);
    expect((await theirs.until('inventory', isInventory)).containers).toEqual([]);
    other.perform({ op: 'start', container: plan('shared.1', 'sleep 1000') });
    const failed = await theirs.until('failure', startFailed('shared.1|1'));
    expect(failed.reason).toMatch(/taken by a container that is not shoal's/);
    other.perform({ op: 'stop', name: 'shared.1', claim: 'shared.1|1', graceMs: 0 });
    await theirs.until('gone', gone('shared.1'));
    expect(await bed.isRunning('shared.1')).toBe(true);
    await bed.signal('shared.1', 'SIGKILL');
    await seen.until('death', changed('shared.1', { state: 'exited' }));
    await inventory(theirs, other);
    expect(theirs.events.filter(({ event }) => event === 'changed')).toEqual([]);
    await other.close();
    await stop('shared.1');
  });

  test('measures what containers use', async () => {
    await start(plan('busy.1', 'while :; do :; done'));
    await start(plan('idle.1', 'sleep 1000'));
    await eventually('figures of both', 180_000, async () => {
      const used = new Map((await engine.containerUsage()).map((one) => [one.container, one]));
      const [busy, idle] = [used.get('busy.1'), used.get('idle.1')];
      return (busy?.cpuMille ?? 0) > 100 && idle?.cpuMille === 0 && idle.memoryBytes > 0;
    });
  });

  test('publishes ports, chooses free ones, and names a taken one', async () => {
    const free = { protocol: 'tcp' as const, target: 80, published: 0 };
    const { ports } = await start(plan('port.1', 'echo "port $PORT"; sleep 1000', { ports: [free] }));
    expect(ports).toHaveLength(1);
    expect(ports[0]).toMatchObject({ protocol: 'tcp', target: 80 });
    const published = ports[0]?.published ?? 0;
    expect(published).toBeGreaterThan(1023);
    const reason = await failure(plan('port.2', 'sleep 1000', { ports: [{ ...free, published }] }));
    const holder = kind === 'docker' ? 'container port.1' : 'another container';
    expect(reason).toBe(`port ${published}/tcp is taken by ${holder}`);
    expect((await inventory()).map(({ name }) => name)).toEqual(['port.1']);
    if (kind === 'process') {
      await eventually(
        'its output',
        180_000,
        async () => (await collect('port.1'))[0]?.line === `port ${published}`,
      );
    }
    await stop('port.1');
    const again = await start(plan('port.2', 'sleep 1000', { ports: [{ ...free, published }] }));
    expect(again.ports).toEqual([{ ...free, published }]);
    await stop('port.2');
  });

  test('reports why a container cannot start, and leaves nothing of it', async () => {
    expect(await failure(plan('bad.1', '', { command: ['no-such-program'] }))).toMatch(/no-such-program/);
    expect(await failure(plan('../bad', 'true'))).toMatch(/not a valid container name/);
    if (kind === 'process') {
      expect(await failure(plan('bad.2', '', { command: undefined }))).toMatch(/cannot run images/);
    } else {
      expect(await failure(plan('bad.2', 'true', { image: 'not/here:1' }))).toMatch(
        /No such image: not\/here:1/,
      );
    }
    expect(await inventory()).toEqual([]);
  });

  test('gives logs: both streams, tail, since, follow', async () => {
    const early = 'for i in 1 2 3 4 5; do echo "out $i"; done; echo err >&2';
    const pause = 'while [ -z "$go" ]; do sleep 0.05; done 2>/dev/null; sleep 0.1';
    await start(plan('log.1', `trap go=1 USR1; ${early}; ${pause}; echo late; printf rest; sleep 0.2`));
    const all: EngineLogLine[] = [];
    const followed = collect('log.1', { follow: true }, 1000, all);
    await eventually('its first lines', 180_000, () => all.length === 6);
    const sinceMs = Date.now() + 1;
    await bed.signal('log.1', 'SIGUSR1');
    await seen.until('exit', changed('log.1', { state: 'exited' }));
    await followed;
    const complete = [...[1, 2, 3, 4, 5].map((i) => `out ${i}`), 'late'];
    // Engines differ in whether a follower gets a last line without a line end.
    const out = all
      .filter(({ stream, line }) => stream === 'stdout' && line !== 'rest')
      .map(({ line }) => line);
    expect(out).toEqual(complete);
    expect(all.filter(({ stream }) => stream === 'stderr')).toMatchObject([
      { stream: 'stderr', line: 'err' },
    ]);
    const written = all.filter(({ stream }) => stream === 'stdout').map(({ at }) => Date.parse(at));
    expect(written).toEqual(written.toSorted((a, b) => a - b));
    expect(Date.now() - (written[0] ?? 0)).toBeLessThan(60_000);
    expect((await collect('log.1', { tail: 2 })).map(({ line }) => line)).toEqual(['late', 'rest']);
    expect(await collect('log.1', { tail: 0 })).toEqual([]);
    expect((await collect('log.1', { sinceMs })).map(({ line }) => line)).toEqual(['late', 'rest']);
    await stop('log.1');
    await expect(collect('log.1')).rejects.toThrow(/no container log\.1/);
  });

  test('ends a followed log when asked to', async () => {
    await start(plan('tail.1', 'while :; do echo tick; sleep 0.1; done'));
    expect(await collect('tail.1', { follow: true }, 3)).toHaveLength(3);
    const abort = new AbortController();
    let lines = 0;
    for await (const _ of engine.logs('tail.1', { follow: true, signal: abort.signal })) {
      lines += 1;
      if (lines === 5) abort.abort();
    }
    expect(lines).toBeGreaterThanOrEqual(5);
    await stop('tail.1');
  });

  test('leaves containers running when its agent ends, and the next agent adopts them', async () => {
    const first = bed.open('host-3');
    const before = record(first);
    await before.until('inventory', isInventory);
    const healthcheck = { Test: ['CMD', 'true'], Interval: 1e8, Timeout: 6e11 };
    for (const container of [
      plan('stay.1', 'echo one; while [ ! -f go ]; do sleep 0.1; done; echo two; sleep 1000', {
        options: { Healthcheck: healthcheck, StopTimeout: 3 },
      }),
      plan('leave.1', 'sleep 1; exit 5'),
      plan('die.1', 'sleep 1000'),
    ]) {
      first.perform({ op: 'start', container });
      await before.until('start', started(container.name));
    }
    await before.until('healthy', shown('stay.1', { health: 'healthy' }));
    await first.close();
    await bed.signal('die.1', 'SIGKILL');
    await eventually('its end', 180_000, async () => !(await bed.isRunning('leave.1')));
    expect(await bed.isRunning('stay.1')).toBe(true);

    const second = bed.open('host-3');
    const after = record(second);
    const { containers } = await after.until('inventory', isInventory);
    const found = (name: string) => containers.find((container) => container.name === name);
    const stays = { state: 'running', health: 'healthy', claim: 'stay.1|1', stopGraceMs: 3_000 };
    expect(found('stay.1')).toMatchObject(stays);
    expect(found('leave.1')).toMatchObject({ state: 'exited', exitCode: 5 });
    expect(found('die.1')).toMatchObject({ state: 'exited', exitCode: 137 });
    expect(after.events.find(isUp)?.info.startId).toBe(before.events.find(isUp)?.info.startId);

    second.perform({ op: 'start', container: plan('stay.1', 'never run') });
    await after.until('adoption', started('stay.1'));
    await bed.signal('stay.1', 'SIGKILL');
    await after.until('death', changed('stay.1', { state: 'exited', exitCode: 137 }));
    for (const name of ['stay.1', 'leave.1', 'die.1']) {
      second.perform({ op: 'stop', name, claim: `${name}|1`, graceMs: 0 });
      await after.until('end', gone(name));
    }
    await second.close();
  });

  test('measures how loaded the host is', async () => {
    const { cpuMille, memoryMille } = await engine.usage();
    expect(cpuMille).toBeGreaterThanOrEqual(0);
    expect(cpuMille).toBeLessThanOrEqual(1000);
    expect(memoryMille).toBeGreaterThan(0);
    expect(memoryMille).toBeLessThan(1000);
  });
});
