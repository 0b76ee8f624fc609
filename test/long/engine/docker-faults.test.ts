// The engine's driver with a real dockerd that answers late, hangs, stalls or restarts.
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { delay } from '../../../agent/base/waiting.ts';
import { connectDocker } from '../../../agent/drivers/engine/docker/connection.ts';
import { assertEngineAnswers } from '../../../agent/drivers/engine/docker/leaving.ts';
import { type Engine, openEngine } from '../../../agent/drivers/engine/engine.ts';
import { ENGINE_TIMING, type EngineTiming } from '../../../agent/drivers/engine/timing.ts';
import type { ContainerPlan } from '../../../protocol/base/engine.ts';
import { HOST, MESH, plan, QUICK } from '../../engine/beds.ts';
import {
  eventually,
  raiseDockerd,
  TEST_IMAGE,
  type TestDockerd,
  untilReady,
  whyNoDockerd,
} from '../../engine/dockerd.ts';
import { type FaultyProxy, faultyProxy } from '../../engine/proxy.ts';
import {
  changed,
  gone,
  isDown,
  isInventory,
  isPulled,
  isPullFailed,
  isUp,
  outagesOnce,
  type Recorder,
  record,
  started,
  startFailed,
} from '../../engine/record.ts';

const without = whyNoDockerd();

describe.skipIf(without)(`docker engine in trouble${without ? ` (skipped: ${without})` : ''}`, () => {
  let daemon: TestDockerd;
  let proxy: FaultyProxy;
  let engine: Engine;
  let seen: Recorder;

  beforeAll(async () => {
    daemon = await raiseDockerd();
    proxy = await faultyProxy(daemon.socket, `${daemon.socket}.proxy`);
  });

  afterAll(async () => {
    await proxy?.close();
    await daemon?.close();
  });

  afterEach(async () => {
    proxy.rule(() => 'pass');
    await engine?.close();
    // Clear what a failed test has left, so that it does not break the next ones.
    await daemon.clear();
  });

  async function connect(timing: Partial<EngineTiming> = {}, mesh: () => string | null = () => MESH) {
    engine = openEngine(proxy.url, { mesh, host: HOST }, { timing: { ...QUICK, ...timing } });
    seen = record(engine);
    return (await seen.until('inventory', isInventory)).containers;
  }

  async function start(container: ContainerPlan) {
    const from = seen.mark();
    engine.perform({ op: 'start', container });
    return (await seen.until(`start of ${container.name}`, started(container.name), { from })).container;
  }

  async function stop(name: string) {
    const from = seen.mark();
    engine.perform({ op: 'stop', name, claim: `${name}|1`, graceMs: 0 });
    await seen.until(`end of ${name}`, gone(name), { from });
  }

  const kindsFrom = (from: number) =>
    seen.events
      .slice(from)
      .filter(outagesOnce())
      .map(({ event }) => event);

  test("reports an image's own health check with its times, and what a plan changes of it", async () => {
    const image = 'shoal/checked:test';
    await connect();
    await start(plan('base.1', 'sleep 1000'));
    const changes = 'HEALTHCHECK --interval=7s --start-period=90s CMD true';
    await daemon.docker.getContainer('base.1').commit({ repo: 'shoal/checked', tag: 'test', changes });
    const own = await start(plan('own.1', 'sleep 1000', { image }));
    expect(own).toMatchObject({ health: 'starting', healthcheck: { Interval: 7e9, StartPeriod: 90e9 } });
    const changed = await start(
      plan('changed.1', 'sleep 1000', { image, options: { Healthcheck: { Interval: 5e9 } } }),
    );
    expect(changed.healthcheck).toMatchObject({ Interval: 5e9, StartPeriod: 90e9 });
    for (const name of ['base.1', 'own.1', 'changed.1']) await stop(name);
  });

  test("an empty entrypoint resets that of the image, and the image's command stays unless the plan has one", async () => {
    const image = 'shoal/entry:test';
    await connect();
    await start(plan('base.1', 'sleep 1000'));
    const changes = 'ENTRYPOINT ["/bin/false"]\nCMD ["sleep", "1001"]';
    await daemon.docker.getContainer('base.1').commit({ repo: 'shoal/entry', tag: 'test', changes });
    const commandOf = async (name: string, args?: string[]): Promise<string> => {
      await start(plan(name, '', { image, command: [], ...(args && { args }) }));
      const { Path, Args } = await daemon.docker.getContainer(name).inspect();
      return [Path, ...Args].join(' ');
    };
    expect(await commandOf('own.1')).toBe('sleep 1001');
    expect(await commandOf('other.1', ['sleep', '1002'])).toBe('sleep 1002');
    for (const name of ['base.1', 'own.1', 'other.1']) await stop(name);
  });

  test('a copy of our container is not ours, a renamed one still is', async () => {
    await connect();
    await start(plan('base.1', 'sleep 1000'));
    await daemon.docker.getContainer('base.1').commit({ repo: 'shoal/copy', tag: 'test' });
    const copy = await daemon.docker.createContainer({ name: 'copy', Image: 'shoal/copy:test' });
    await copy.start();
    await start(plan('next.1', 'sleep 1000', { image: 'shoal/copy:test', claim: 'base.1|1' }));
    await daemon.docker.getContainer('base.1').rename({ name: 'mine' });
    const from = seen.mark();
    engine.perform({ op: 'inventory' });
    const { containers } = await seen.until('inventory', isInventory, { from });
    expect(containers.map(({ name }) => name).sort()).toEqual(['mine', 'next.1']);
    engine.perform({ op: 'stop', name: 'copy', claim: 'base.1|1', graceMs: 0 });
    await seen.until('answer', gone('copy'), { from });
    expect((await copy.inspect()).State.Running).toBe(true);
    await copy.remove({ force: true });
    for (const name of ['mine', 'next.1']) {
      engine.perform({ op: 'stop', name, claim: 'base.1|1', graceMs: 0 });
      await seen.until('end', gone(name), { from });
    }
  });

  test('uses an engine behind a port, whatever DOCKER_HOST says', async () => {
    const behindPort = await faultyProxy(daemon.socket, 0);
    vi.stubEnv('DOCKER_HOST', 'tcp://127.0.0.1:9');
    engine = openEngine(behindPort.url, { mesh: () => MESH, host: HOST }, { timing: QUICK });
    seen = record(engine);
    await seen.until('inventory', isInventory);
    await start(plan('far.1', 'sleep 1000'));
    await stop('far.1');
    await engine.close();
    vi.unstubAllEnvs();
    await behindPort.close();
  });

  test('pulls only missing images, and reports why a pull failed', async () => {
    await connect();
    const fail = async (image: string) => {
      const from = seen.mark();
      engine.perform({ op: 'pull', image });
      return (await seen.until('failure', isPullFailed, { from })).reason;
    };
    // Nothing listens on the port of this registry.
    expect(await fail('127.0.0.1:9/nothing/here:1')).toMatch(/connection refused/);
    for (const image of [`sha256:${'0'.repeat(64)}`, '../containers']) await fail(image);
    const { Id } = await daemon.docker.getImage(TEST_IMAGE).inspect();
    engine.perform({ op: 'pull', image: Id });
    await seen.until('pulled', isPulled);
  });

  test('makes a container with all its options', async () => {
    await connect();
    const Healthcheck = { Test: ['NONE'] };
    const Ulimits = [{ Name: 'nofile', Soft: 100, Hard: 200 }];
    const options = {
      HostConfig: { NanoCpus: 5e8, Memory: 64 * 1024 * 1024, Init: true, Ulimits },
      Hostname: 'box',
      WorkingDir: '/tmp',
      Healthcheck,
    };
    const names = { dns: ['169.254.7.7'], dnsSearch: ['shoal.internal'] };
    await start(plan('made.1', 'sleep 1000', { options, ...names, labels: { tier: 'web' } }));
    const { Config, HostConfig } = await daemon.docker.getContainer('made.1').inspect();
    const labels = { tier: 'web', 'shoal.mesh': MESH, 'shoal.host': HOST, 'shoal.claim': 'made.1|1' };
    expect(Config).toMatchObject({
      Labels: labels,
      Hostname: 'box',
      WorkingDir: '/tmp',
      Healthcheck,
    });
    expect(HostConfig).toMatchObject({
      RestartPolicy: { Name: 'no' },
      NanoCpus: 5e8,
      Memory: 64 * 1024 * 1024,
      Init: true,
      Ulimits,
      Dns: ['169.254.7.7'],
      DnsSearch: ['shoal.internal'],
      DnsOptions: ['ndots:2'],
    });
    await stop('made.1');
  });

  test('reports that a container ran out of memory', async () => {
    await connect();
    const options = { HostConfig: { Memory: 16 * 1024 * 1024 } };
    await start(plan('fat.1', 'exec tail /dev/zero', { options }));
    await seen.until('death', changed('fat.1', { state: 'exited', exitCode: 137, oomKilled: true }));
    await stop('fat.1');
  });

  test('starts nothing on a host that belongs to no mesh', async () => {
    await connect({}, () => null);
    engine.perform({ op: 'start', container: plan('lost.1', 'sleep 1000') });
    await seen.until('failure', startFailed('lost.1|1'));
    expect(await daemon.docker.listContainers({ all: true })).toEqual([]);
  });

  test('adopts a container whose creation was not answered in time', async () => {
    await connect({ createMs: 5_000 });
    // After a first start, the probe for the engine's log settings has ended.
    await start(plan('first.1', 'sleep 1000'));
    await stop('first.1');
    const hits = proxy.hits();
    proxy.rule((_, path) => (path.includes('/containers/create') ? 'hideAnswer' : 'pass'));
    const container = await start(plan('slow.1', 'sleep 1000'));
    expect(proxy.hits()).toBe(hits + 1);
    expect(container).toMatchObject({ claim: 'slow.1|1', state: 'running' });
    await stop('slow.1');
  });

  test('adopts a container whose start was answered too late, and removes one that never started', async () => {
    await connect({ startMs: 10_000 });
    proxy.rule((method, path) => (method === 'POST' && path.includes('/start') ? 'hideAnswer' : 'pass'));
    expect(await start(plan('late.1', 'sleep 1000'))).toMatchObject({ state: 'running' });
    proxy.rule((method, path) => (method === 'POST' && path.includes('/start') ? 'swallow' : 'pass'));
    engine.perform({ op: 'start', container: plan('late.2', 'sleep 1000') });
    const { reason } = await seen.until('failure', startFailed('late.2|1'));
    expect(reason).toContain('late.2');
    expect((await daemon.docker.listContainers({ all: true })).map(({ Names }) => Names[0])).toEqual([
      '/late.1',
    ]);
    await stop('late.1');
  });

  test('one stuck container delays no other, and is removed in the end', async () => {
    await connect({ removeMs: 300, turnMs: 500 });
    const { id } = await start(plan('stuck.1', 'sleep 1000'));
    proxy.rule((method, path) => (method !== 'GET' && path.includes(id) ? 'swallow' : 'pass'));
    const from = seen.mark();
    engine.perform({ op: 'stop', name: 'stuck.1', claim: 'stuck.1|1', graceMs: 0 });
    await start(plan('free.1', 'sleep 1000'));
    await stop('free.1');
    engine.perform({ op: 'start', container: plan('stuck.1', 'sleep 1000', { claim: 'stuck.1|2' }) });
    const { reason } = await seen.until('failure', startFailed('stuck.1|2'));
    expect(reason).toContain('stuck.1');
    expect(seen.events.slice(from).filter(gone('stuck.1'))).toEqual([]);
    proxy.rule(() => 'pass');
    await seen.until('end', gone('stuck.1'), { from });
    expect(await daemon.docker.listContainers({ all: true })).toEqual([]);
  });

  test('one container that cannot be inspected does not hide the others', async () => {
    await connect({ callMs: 2_000 });
    const ports = [{ protocol: 'tcp' as const, target: 80, published: 0 }];
    const locked = await start(plan('locked.1', 'sleep 1000', { ports }));
    const fine = await start(plan('fine.1', 'exit 4'));
    proxy.rule((_, path) => (path.includes('/containers/locked.1/json') ? 'swallow' : 'pass'));
    const from = seen.mark();
    engine.perform({ op: 'inventory' });
    const { containers } = await seen.until('inventory', isInventory, { from });
    // Docker's list has no hostnames.
    expect(containers.find(({ id }) => id === locked.id)).toEqual({ ...locked, hostname: undefined });
    expect(containers.find(({ id }) => id === fine.id)).toMatchObject({ name: 'fine.1' });
    proxy.rule(() => 'pass');
    await stop('locked.1');
    await stop('fine.1');
  });

  test('reports everything again after a gap in the event stream, which is no outage', async () => {
    await connect();
    await start(plan('gap.1', 'sleep 1000'));
    const from = seen.mark();
    // The stream breaks, and the next one opens only after the container's death.
    let dead = false;
    proxy.rule((_, path) => (path.includes('/events') && !dead ? 'swallow' : 'pass'));
    proxy.cut();
    await daemon.docker.getContainer('gap.1').kill();
    dead = true;
    proxy.cut();
    const { containers } = await seen.until('inventory', isInventory, { from });
    expect(containers).toMatchObject([{ name: 'gap.1', state: 'exited', exitCode: 137 }]);
    await stop('gap.1');
  });

  test('an engine that hangs counts as down, and comes up again with all containers when it continues', async () => {
    await connect({ pingEveryMs: 200, pingDeadlineMs: 5_000, callMs: 5_000 });
    await start(plan('hang.1', 'sleep 1000'));
    const from = seen.mark();
    await daemon.freeze();
    await seen.until('down', isDown, { from });
    engine.perform({ op: 'stop', name: 'hang.1', claim: 'hang.1|1', graceMs: 0 });
    daemon.thaw();
    await seen.until('up', isUp, { from });
    await seen.until('inventory', isInventory, { from });
    await seen.until('end', gone('hang.1'), { from });
    expect(kindsFrom(from).filter((kind) => kind === 'down')).toHaveLength(1);
  });

  test('an engine that stalls for moments, as on a host that swaps, is never taken for one that is ending', async () => {
    const connection = connectDocker({ url: daemon.url, socketPath: daemon.socket });
    onTestFinished(() => connection.close());
    const faults: string[] = [];
    for (let round = 0; round < 10; round += 1) {
      await connection.call('answer', 60_000, { path: '/_ping' });
      await daemon.freeze();
      const asking = assertEngineAnswers(connection, ENGINE_TIMING).catch(({ message }) =>
        faults.push(message),
      );
      await delay(1_500);
      daemon.thaw();
      await asking;
    }
    expect(faults).toEqual([]);
  });

  test('a restart of the engine changes its start id, and reports what happened to the containers', async () => {
    await connect();
    const before = seen.events.find(isUp)?.info.startId;
    // The next daemon ends the containers of the last one, with a grace, so this one must react to TERM.
    await start(plan('old.1', 'trap exit TERM; touch /ready; while :; do sleep 0.1; done'));
    await untilReady(daemon.docker, 'old.1');
    const from = seen.mark();
    await daemon.kill();
    await seen.until('down', isDown, { from });
    await daemon.start();
    const up = await seen.until('up', isUp, { from });
    expect(up.info.startId).not.toBe(before);
    const { containers } = await seen.until('inventory', isInventory, { from });
    expect(containers).toMatchObject([{ name: 'old.1', claim: 'old.1|1', state: 'exited' }]);
    expect(kindsFrom(from)).toEqual(['down', 'up', 'inventory']);
    expect((await start(plan('old.1', 'sleep 1000'))).state).toBe('running');
    await stop('old.1');
  });

  test('containers that an engine ends when it stops have not ended by themselves', async () => {
    // Connect without the proxy, which opens a connection for each request: the engine still answers open
    // ones.
    engine = openEngine(daemon.url, { mesh: () => MESH, host: HOST }, { timing: QUICK });
    seen = record(engine);
    await seen.until('inventory', isInventory);
    const onTerm = (last: string) => `trap "${last}" TERM; touch /ready; while :; do sleep 0.1; done`;
    await start(plan('quick.1', onTerm('exit 0')));
    // The engine's events come for as long as this container takes to end.
    await start(plan('slow.1', onTerm('sleep 2; exit 0')));
    for (const name of ['quick.1', 'slow.1']) await untilReady(daemon.docker, name);
    const from = seen.mark();
    await daemon.stop();
    // Any call may meet the end first, but later ones find no engine.
    await eventually('the latest reason', 180_000, () =>
      (seen.events.findLast(isDown)?.reason ?? '').includes(daemon.url),
    );
    await daemon.start();
    const { containers } = await seen.until('inventory', isInventory, { from });
    expect(kindsFrom(from)).toEqual(['down', 'up', 'inventory']);
    expect(containers).toMatchObject([
      { state: 'exited', exitCode: 0 },
      { state: 'exited', exitCode: 0 },
    ]);
    for (const name of ['quick.1', 'slow.1']) await stop(name);
  });
});
