/** Containers that fail their health check: which are stopped, and which serve (rules C53 to C55). */
import { describe, expect, it } from 'vitest';
import { slotViewsOf } from '../../../../protocol/auction/updates/watch.ts';
import { parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { DOMAINS_LABEL, UNHEALTHY_POLICY_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { vipTranslationOf } from '../../../../protocol/network/dns/addresses.ts';
import { endpointsToDrain } from '../../../../protocol/network/domains/drain.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { listServices } from '../../../../protocol/views/queries/services.ts';
import { serviceTasks } from '../../../../protocol/views/queries/tasks.ts';
import { swarmUpdateStatus } from '../../../../protocol/views/swarm/update-status.ts';
import { observe } from '../../../../sim/engine/driver.ts';
import { cure, die, running, sicken } from '../../../../sim/engine/engine.ts';
import { boot, cutPower, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import { commandOk, deploy, type Mesh, runFor, runUntilTrue, stateOf } from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, idsOf, readyMesh, starts } from '../scenario.ts';

const SECOND = 1e9;
const CHECK = { Test: ['CMD', 'true'], Interval: 3 * SECOND, Timeout: 2 * SECOND };
const NAMED = { Type: 'volume', Source: 'data', Target: '/data' };
const ANONYMOUS = { Type: 'volume', Target: '/data' };

interface Options extends Partial<ServiceSpec> {
  mount?: object;
  setting?: string | undefined;
}

const app = (Image: string, Replicas: number, { mount, setting, ...over }: Options = {}): ServiceSpec => ({
  Name: 'app',
  Labels: { [DOMAINS_LABEL]: 'http://a.test', ...(setting && { [UNHEALTHY_POLICY_LABEL]: setting }) },
  Mode: { Replicated: { Replicas } },
  TaskTemplate: { ContainerSpec: { Image, Healthcheck: CHECK, ...(mount && { Mounts: [mount] }) } },
  EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8080 }] },
  ...over,
});

/** The check of the image `sick` fails 3 s after each start, until the container is cured. */
function meshWith(spec: ServiceSpec): Mesh {
  const image = (name: string) => (name === 'sick' ? { healthyMs: null } : {});
  const mesh = readyMesh(2, { image, range: parseAddressRange('10.208.0.0/12')! });
  deploy(mesh, hostOf(mesh, 1), spec);
  runFor(mesh, 20_000);
  return mesh;
}

/** The running containers, in the order of their replicas. */
const containersOf = (mesh: Mesh) =>
  mesh.hosts
    .flatMap(({ engine }) =>
      running(engine).map(({ name, claim, address }) => ({ engine, name, claim, address })),
    )
    .sort((a, b) => a.claim.localeCompare(b.claim));

function change(mesh: Mesh, act: typeof sicken, ...replicas: number[]): void {
  const all = containersOf(mesh);
  for (const replica of replicas) act(all[replica - 1]!.engine, all[replica - 1]!.name);
}

function tasks(mesh: Mesh) {
  const state = stateOf(hostOf(mesh, 2));
  return [...state.services.values()].flatMap((service) => serviceTasks(state, service));
}

const statesOf = (mesh: Mesh): string =>
  tasks(mesh)
    .map(({ state }) => state)
    .join();
const problemsOf = (mesh: Mesh) => listProblems(stateOf(hostOf(mesh, 2)));

/** Expects that on every host DNS, the virtual IP, the port and the proxy lead to exactly these replicas. */
function expectInService(mesh: Mesh, ...replicas: number[]): void {
  const addresses = replicas.map((replica) => containersOf(mesh)[replica - 1]?.address).sort();
  for (const { agent } of mesh.hosts) {
    const { zone, ports } = agent!.process;
    const [service] = zone.services.values();
    expect(service?.tasks.map(({ containerAddress }) => containerAddress).sort()).toEqual(addresses);
    expect(vipTranslationOf(service!)?.to.toSorted()).toEqual(addresses);
    expect(ports?.entries?.flatMap(({ to }) => to)).toEqual(addresses);
    expect(ports?.backends?.flatMap(({ to }) => to.map((one) => one.split(':')[0])).sort()).toEqual(
      addresses,
    );
  }
}

it('gRPC connections are ended only to unhealthy replicas that are out of service (rule E26)', () => {
  const mesh = meshWith(app('web', 2, { setting: 'keep' }));
  const [first, second] = containersOf(mesh).map(({ address }) => address);
  const steps = [
    [sicken, 1, [first]],
    [sicken, 2, undefined],
    [cure, 1, [second]],
    [cure, 2, undefined],
  ] as const;
  for (const [act, replica, ended] of steps) {
    change(mesh, act, replica);
    runFor(mesh, 5_000);
    for (const { agent } of mesh.hosts) expect(agent?.process.ports?.backends?.[0]?.unhealthy).toEqual(ended);
  }
});

it('a replica that is stopped for its check does not wait for the connections of proxies (rule E26)', () => {
  const mesh = meshWith(app('web', 2, { setting: 'restart' }));
  const { engine, name } = containersOf(mesh)[0]!;
  const state = stateOf(mesh.hosts.find((host) => host.engine === engine)!);
  sicken(engine, name);
  runUntilTrue(mesh, 30_000, () => {
    expect(endpointsToDrain(state, name)).toBeNull();
    return running(engine).every((container) => container.name !== name);
  });
  expect(running(engine).map((container) => container.name)).not.toContain(name);
});

describe('a task with a writable volume', () => {
  it.each([NAMED, ANONYMOUS])('comes up after a recovery that outlasts its check: %j', (mount) => {
    const mesh = meshWith(app('db', 1, { mount }));
    for (const { engine } of mesh.hosts) engine.world.image = () => ({ healthyMs: null });
    change(mesh, (engine, name) => die(engine, name, 137), 1);
    runFor(mesh, 600_000);
    expect([starts(mesh), statesOf(mesh)]).toEqual([2, 'unhealthy']);
    expect(problemsOf(mesh)).toContainEqual(
      expect.objectContaining({
        kind: 'unhealthy',
        severity: 'critical',
        done: expect.stringContaining('volume'),
      }),
    );
    // It has never been healthy, so it gets no visitors.
    expect(hostOf(mesh, 2).agent?.process.ports?.backends?.flatMap(({ to }) => to)).toEqual([]);
    change(mesh, cure, 1);
    atRest(mesh, 10_000);
    expect([starts(mesh), statesOf(mesh), problemsOf(mesh)]).toEqual([2, 'running', []]);
  });

  it('is not stopped if its check never decides', () => {
    const mesh = readyMesh(2, { image: () => ({ healthyMs: 1e9 }) });
    deploy(mesh, hostOf(mesh, 1), app('db', 1, { mount: NAMED }));
    runFor(mesh, 100_000);
    expect(statesOf(mesh)).toBe('starting');
    runFor(mesh, 200_000);
    expect([starts(mesh), statesOf(mesh)]).toEqual([1, 'unhealthy']);
  });

  it('leaves service beside a healthy replica, and keeps running', () => {
    const mesh = meshWith(app('db', 2, { mount: NAMED }));
    change(mesh, sicken, 1);
    runFor(mesh, 120_000);
    expect([starts(mesh), statesOf(mesh)]).toEqual([2, 'unhealthy,running']);
    expectInService(mesh, 2);
  });

  it('comes back if it has turned unhealthy and its fix crashes', () => {
    const mesh = meshWith(app('db', 1, { mount: NAMED }));
    change(mesh, sicken, 1);
    runFor(mesh, 5_000);
    const crash = { healthyMs: 1e9, exitMs: 500, exitCode: 1 };
    for (const { engine } of mesh.hosts) engine.world.image = (name) => (name === 'fix' ? crash : {});
    deploy(mesh, hostOf(mesh, 1), app('fix', 1, { mount: NAMED }));
    runFor(mesh, 60_000);
    expect(tasks(mesh)).toContainEqual(expect.objectContaining({ image: 'db', state: 'running' }));
  });

  it('is replaced by `shoal restart`', () => {
    const mesh = meshWith(app('db', 1, { mount: NAMED }));
    change(mesh, sicken, 1);
    runFor(mesh, 5_000);
    const [{ hostId, serviceId }] = tasks(mesh) as [ReturnType<typeof tasks>[number]];
    const holder = mesh.hosts.find(({ id }) => id === hostId)!;
    commandOk(mesh, holder, { command: 'restartTask', slot: `${serviceId}.1` });
    atRest(mesh, 30_000);
    expect([starts(mesh), statesOf(mesh)]).toEqual([2, 'running']);
  });

  it('raises an alert, which ends when it is healthy again', () => {
    const mesh = meshWith(app('db', 1, { mount: NAMED, Labels: {} }));
    const value = { kind: 'webhook', url: 'https://ops.test/hook' };
    commandOk(mesh, hostOf(mesh, 1), { command: 'putObject', type: 'target', name: 'ops', value });
    const told = () =>
      mesh.world.outside.received.map(({ message: { items } }) => `${items[0]?.state}: ${items[0]?.text}`);
    change(mesh, sicken, 1);
    runFor(mesh, 20_000);
    expect(told()).toEqual([]);
    runFor(mesh, 40_000);
    expect(told()).toEqual(['firing: app.1 is failing its health check']);
    change(mesh, cure, 1);
    runFor(mesh, 40_000);
    expect(told().slice(1)).toEqual(['resolved: app.1 is failing its health check']);
  });
});

describe('an update whose new task has a volume and fails its check', () => {
  const ROLLBACK: Options = { UpdateConfig: { FailureAction: 'rollback' } };
  const infoOf = (mesh: Mesh) => listServices(stateOf(hostOf(mesh, 2)))[0];
  const shown = (mesh: Mesh): string[] => tasks(mesh).map(({ image, state }) => `${image} ${state}`);

  function updated(options: Options): Mesh {
    const mesh = meshWith(app('db', 2, { mount: NAMED, ...options }));
    deploy(mesh, hostOf(mesh, 1), app('sick', 2, { mount: NAMED, ...options }));
    runFor(mesh, 15_000);
    return mesh;
  }

  it.each<Options>([
    {},
    ROLLBACK,
    { UpdateConfig: { FailureAction: 'pause' } },
    { UpdateConfig: { FailureAction: 'continue' } },
    { ...ROLLBACK, mount: ANONYMOUS },
  ])('leaves it running, and completes once it is healthy: %j', (options) => {
    const mesh = updated(options);
    const progress = expect.stringMatching(
      /^the update continues once app\.1 on h\d is healthy: .*start_period/,
    );
    expect(infoOf(mesh)).toMatchObject({ update: 'paused', progress });
    expect(tasks(mesh)[0]?.isLeftRunning).toBe(true);
    // A repeated deploy changes nothing.
    deploy(mesh, hostOf(mesh, 2), app('sick', 2, { mount: NAMED, ...options }));
    runFor(mesh, 300_000);
    expect([starts(mesh), shown(mesh)]).toEqual([3, ['sick unhealthy', 'db running']]);
    expect(problemsOf(mesh).map(({ kind }) => kind)).toContain('unhealthy');
    for (const { engine } of mesh.hosts) engine.world.image = () => ({});
    change(mesh, cure, 1);
    runFor(mesh, 60_000);
    expect([starts(mesh), shown(mesh)]).toEqual([4, ['sick running', 'sick running']]);
    expect([infoOf(mesh)?.update, problemsOf(mesh)]).toEqual([null, []]);
  });

  it('says that it fails requests once its agent has found that', () => {
    const mesh = updated({});
    expect(tasks(mesh)[0]?.failsRequests).toBeUndefined();
    const { engine, name } = containersOf(mesh)[0]!;
    Object.assign(engine.containers.get(name)!.seen, { probe: 'status 500', failsRequests: true });
    observe(engine, name);
    runFor(mesh, 3_000);
    expect(tasks(mesh)[0]).toMatchObject({ isLeftRunning: true, failsRequests: true });
  });

  it('counts as paused for the docker command, which would wait for a rollback', () => {
    const state = stateOf(hostOf(updated(ROLLBACK), 2));
    const [service] = state.services.values();
    expect(swarmUpdateStatus(state, service!, slotViewsOf(state, service!))?.State).toBe('paused');
  });

  it('does not roll back after a reboot of its host', () => {
    const mesh = updated(ROLLBACK);
    const host = mesh.hosts.find(({ id }) => id === tasks(mesh)[0]?.hostId)!;
    cutPower(host);
    boot(host);
    runFor(mesh, 120_000);
    expect([shown(mesh)[0], infoOf(mesh)?.wentBack]).toEqual(['sick unhealthy', false]);
  });

  it.each([{}, ROLLBACK])('ends with `shoal rollback`: %j', (options) => {
    const mesh = updated(options);
    commandOk(mesh, hostOf(mesh, 2), { command: 'rollback', service: 'app' });
    runFor(mesh, 40_000);
    expect([starts(mesh), shown(mesh)]).toEqual([4, ['db running', 'db running']]);
    expect([infoOf(mesh)?.update, problemsOf(mesh)]).toEqual([null, []]);
  });

  it.each([{}, ROLLBACK])('brings the old version back if the task then crashes: %j', (options) => {
    const mesh = updated(options);
    change(mesh, (engine, name) => die(engine, name, 1), 1);
    runFor(mesh, 40_000);
    expect(shown(mesh)).toEqual(['db running', 'db running']);
    expect(infoOf(mesh)).toMatchObject({ update: null, wentBack: true });
  });

  it('brings the old version back with `unhealthy: restart`', () => {
    const mesh = updated({ setting: 'restart' });
    expect([shown(mesh), infoOf(mesh)?.wentBack]).toEqual([['db running', 'db running'], true]);
  });
});

describe('replicas without volumes', () => {
  it('are replaced one at a time, and get no requests until then', () => {
    const mesh = meshWith(app('web', 4));
    change(mesh, sicken, 1, 2, 3);
    runFor(mesh, 1_000);
    expectInService(mesh, 4);
    const seen: string[] = [];
    runUntilTrue(mesh, 60_000, () => {
      const states = statesOf(mesh).replace(/failed|pulling/g, 'starting');
      if (states !== seen.at(-1)) seen.push(states);
      return states === 'running,running,running,running';
    });
    expect(seen).toEqual([
      'unhealthy,unhealthy,unhealthy,running',
      'starting,unhealthy,unhealthy,running',
      'running,unhealthy,unhealthy,running',
      'running,starting,unhealthy,running',
      'running,running,unhealthy,running',
      'running,running,starting,running',
      'running,running,running,running',
    ]);
  });

  it('wait while a replacement does not become healthy', () => {
    const mesh = meshWith(app('web', 3));
    for (const { engine } of mesh.hosts) engine.world.image = () => ({ healthyMs: null });
    const second = containersOf(mesh)[1]?.name;
    change(mesh, sicken, 1, 2);
    runFor(mesh, 120_000);
    expect(starts(mesh)).toBeGreaterThan(4);
    expect(containersOf(mesh).map(({ name }) => name)).toContain(second);
  });

  it('all stay in service while their database is away, although they notice it at different times', () => {
    const mesh = meshWith(app('web', 2));
    const before = idsOf(mesh);
    change(mesh, sicken, 1);
    runFor(mesh, 3_000);
    change(mesh, sicken, 2);
    runFor(mesh, 60_000);
    killAgent(hostOf(mesh, 1));
    startAgent(hostOf(mesh, 1));
    runFor(mesh, 300_000);
    expectInService(mesh, 1, 2);
    expect(problemsOf(mesh)).toMatchObject([
      { kind: 'unhealthy', text: '2 tasks of app are failing their health check' },
    ]);
    change(mesh, cure, 2);
    runFor(mesh, 3_000);
    expectInService(mesh, 2);
    change(mesh, cure, 1);
    atRest(mesh, 10_000);
    expect([idsOf(mesh), problemsOf(mesh)]).toEqual([before, []]);
  });

  it('stay in service during an update whose new tasks are not healthy either', () => {
    const mesh = meshWith(app('web', 1));
    const [old] = containersOf(mesh);
    change(mesh, sicken, 1);
    deploy(mesh, hostOf(mesh, 1), app('sick', 1));
    for (let second = 0; second < 30; second++) {
      runFor(mesh, 1_000);
      expect(hostOf(mesh, 2).agent?.process.ports?.entries?.[0]?.to).toEqual([old?.address]);
    }
  });

  it('are kept if their restart policy would not start them again', () => {
    const spec = app('web', 2);
    spec.TaskTemplate.RestartPolicy = { Condition: 'none' };
    const mesh = meshWith(spec);
    change(mesh, sicken, 1);
    runFor(mesh, 60_000);
    expect(statesOf(mesh)).toBe('unhealthy,running');
  });

  it('get twice the time after each start that ran out of it, also on another host', () => {
    const mesh = meshWith(app('sick', 1));
    const allowed = new Set<number>();
    runUntilTrue(mesh, 600_000, () => {
      const seconds = /within (\d+) s \(raise start_period/.exec(tasks(mesh)[0]?.message ?? '')?.[1];
      if (seconds) allowed.add(Number(seconds));
      return allowed.size === 5;
    });
    const times = [...allowed];
    for (const [at, seconds] of times.slice(1).entries()) expect(seconds / times[at]!).toBeCloseTo(2, 0);
    expect(mesh.hosts.filter(({ engine }) => engine.started.length > 0)).toHaveLength(2);
    runFor(mesh, 90_000);
    change(mesh, cure, 1);
    atRest(mesh, 10_000);
    expect(statesOf(mesh)).toBe('running');
  });
});

describe('x-shoal: {unhealthy}', () => {
  it('restart replaces the only replica, even with a volume', () => {
    const mesh = meshWith(app('db', 1, { mount: NAMED, setting: 'restart' }));
    change(mesh, sicken, 1);
    runFor(mesh, 10_000);
    expect([starts(mesh), statesOf(mesh)]).toEqual([2, 'running']);
  });

  it('keep replaces nothing, until the setting is removed', () => {
    const mesh = meshWith(app('web', 2, { setting: 'keep' }));
    change(mesh, sicken, 1);
    runFor(mesh, 120_000);
    expect([starts(mesh), statesOf(mesh)]).toEqual([2, 'unhealthy,running']);
    deploy(mesh, hostOf(mesh, 1), app('web', 2));
    runFor(mesh, 20_000);
    expect([starts(mesh), statesOf(mesh)]).toEqual([3, 'running,running']);
  });

  it('keep leaves a new task running in spite of failure_action: rollback', () => {
    const options: Options = { setting: 'keep', UpdateConfig: { FailureAction: 'rollback' } };
    const mesh = meshWith(app('web', 1, options));
    deploy(mesh, hostOf(mesh, 1), app('sick', 1, options));
    runFor(mesh, 60_000);
    expect(statesOf(mesh)).toBe('running,unhealthy');
  });

  it('is refused with another value', () => {
    const mesh = readyMesh(2);
    const deploying = (setting?: string) => () => deploy(mesh, hostOf(mesh, 1), app('web', 1, { setting }));
    expect(deploying('never')).toThrow("expected restart or keep, found 'never'");
    expect(deploying()).not.toThrow();
  });
});
