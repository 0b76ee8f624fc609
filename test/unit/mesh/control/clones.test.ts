/** Clones and drills in virtual time. test/long/data/clones.test.ts has real data and real firewalls. */

import { describe, expect, it } from 'vitest';
import { parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import type { CloneOptions } from '../../../../protocol/base/contract/clones.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { type DomainRoute, readDomainRoutes } from '../../../../protocol/base/formats/route.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import { drillStackName, listDrills } from '../../../../protocol/views/clone/drills.ts';
import { cloneIsolationBreaches } from '../../../../protocol/views/clone/isolation.ts';
import { type ClonePlan, planClone } from '../../../../protocol/views/clone/plan.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { cutPower } from '../../../../sim/machine/host.ts';
import { alive, command, commandOk, runFor, runUntilTrue, stateOf } from '../../../../sim/mesh/mesh.ts';
import { ofKind, told } from '../findings.ts';
import { atRest, hostOf, readyMesh, runningOn } from '../scenario.ts';

const service = (name: string, container: object = {}, more: Partial<ServiceSpec> = {}): ServiceSpec => ({
  Name: `shop_${name}`,
  TaskTemplate: { ContainerSpec: { Image: name, ...container } },
  ...more,
});
const volume = (Source: string, more = {}) => ({ Type: 'volume', Source, Target: `/${Source}`, ...more });
const bind = (Source: string, ReadOnly = false) => ({ Type: 'bind', Source, Target: Source, ReadOnly });

const BACKUP = JSON.stringify([
  { volume: 'shop_data', to: '/mnt/b', schedule: '0 0 29 2 *', password: 'pass' },
]);
const DB = service(
  'db',
  { Mounts: [volume('shop_data')] },
  { Mode: { Replicated: { Replicas: 2 } }, Labels: { 'shoal.backup': BACKUP } },
);
DB.TaskTemplate.Placement = { MaxReplicas: 1 };
const APP = service(
  'app',
  {
    Mounts: [volume('data'), bind('/srv/uploads'), bind('/etc/localtime')],
    Labels: { 'traefik.enable': 'true', 'shoal.host': 'shop.test:3000', 'shoal.check': '/up' },
  },
  {
    Labels: { 'shoal.depends-on': 'shop_db:service_started', 'traefik.enable': 'true' },
    Networks: [{ Target: 'shop_default' }, { Target: 'proxy', Aliases: ['www'] }],
    EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8080, PublishMode: 'host' }] },
  },
);

function shop(services: ServiceSpec[]) {
  const image = (name: string) => (name === 'seed' ? { exitMs: 500, exitCode: 0 } : {});
  const mesh = readyMesh(2, { image, range: parseAddressRange('10.200.0.0/16')! });
  const state = () => stateOf(alive(mesh)[0]!);
  const give = (order: Command) => commandOk(mesh, alive(mesh)[0]!, order);
  const refusalOf = (order: Command): string | undefined => {
    const answer = command(mesh, alive(mesh)[0]!, order);
    runFor(mesh, 500);
    return answer.result?.ok === false ? told(answer.result) : undefined;
  };
  const plan = (choice: CloneOptions = { from: 'live' }, as = 'try') =>
    planClone(state(), 'shop', as, choice);
  const files = [{ kind: 'secret' as const, name: 'pass', bytes: new Uint8Array(1), isFolder: false }];
  give({ command: 'deploy', stack: 'shop', services, files });
  runFor(mesh, 10_000);
  return { mesh, state, give, refusalOf, plan };
}

const refusal = (text: string) => ({ message: expect.stringContaining(text) });

it.each([
  [[], 0],
  [['data'], 1],
])('a clone with the empty volumes %j runs a seed with `runs: once` %i times', (empty, runs) => {
  const Labels = { 'shoal.runs': 'once', 'shoal.depends-on': 'shop_db:service_started' };
  const { mesh, give, plan } = shop([DB, service('seed', {}, { Labels })]);
  const { specs, succeededAt } = plan({ from: 'live', empty }) as ClonePlan;
  give({ command: 'deploy', stack: 'try', services: specs, succeededAt, exact: true });
  runFor(mesh, 30_000);
  const started = mesh.hosts.flatMap(({ engine }) => engine.started);
  expect(started.filter(({ name }) => name.includes('try_seed'))).toHaveLength(runs);
});

describe('a clone', () => {
  it('has new volumes and networks, inherits nothing that leads out, and stays so', () => {
    const job = service('mail', { Labels: { 'shoal.schedule': '@daily' } }, { Mode: { ReplicatedJob: {} } });
    const { give, refusalOf, plan } = shop([DB, APP, job]);
    const { specs, copies, notes } = plan() as ClonePlan;
    const names = Object.fromEntries(copies.map((one) => [one.volume, one.as]));
    expect(names).toMatchObject({
      shop_data: 'try_data',
      'shop_data.2': 'try_data.2',
      '/srv/uploads': 'try_srv-uploads',
    });
    expect(new Set(Object.values(names)).size).toBe(4);
    expect(notes).toEqual([
      'shop_mail is omitted, since it has a schedule',
      '/etc/localtime of the host is mounted read-only',
    ]);
    expect(specs.map((spec) => cloneIsolationBreaches(spec, 'try'))).toEqual([[], []]);
    // All are listed, since a breach that a clone has already would otherwise hide a new one.
    const open = { ...specs[0]!, EndpointSpec: APP.EndpointSpec, Networks: [{ Target: 'shop_default' }] };
    expect(cloneIsolationBreaches(open, 'try')).toEqual([
      'publishes a port',
      'is on the network shop_default',
    ]);
    // The check asks the clone's own container by the original's name, since an application may refuse any
    // other.
    const origins = '"shoal.check-origins":"https://shop.test"';
    const text = JSON.stringify(specs);
    expect(text).toContain(origins);
    expect(text.replace(origins, '')).not.toMatch(/traefik|shop\.test|8080|shoal\.backup/);
    const app = specs.find(({ Name }) => Name === 'try_app')!;
    expect(app.TaskTemplate.ContainerSpec.Labels?.['shoal.check']).toBe('3000/up');
    expect(app.Labels?.['shoal.depends-on']).toBe('try_db:service_started');
    give({ command: 'deploy', stack: 'try', services: specs, exact: true });
    expect(plan()).toMatchObject(refusal('`shoal stack rm try`'));
    expect(plan({ from: 'live' }, 'Shop')).toMatchObject({
      message: 'the stack shop exists: give the clone another name',
    });

    const deploy = (spec: ServiceSpec) => refusalOf({ command: 'deploy', stack: 'try', services: [spec] });
    const container = (more: object): ServiceSpec => ({
      ...app,
      TaskTemplate: { ContainerSpec: { ...app.TaskTemplate.ContainerSpec, ...more } },
    });
    expect(deploy({ ...APP, Name: 'try_app' })).toMatch(ofKind('isolation', 'shoal stack rm try'));
    expect(deploy({ ...service('new'), Name: 'try_new' })).toMatch(ofKind('isolation', 'shoal stack rm try'));
    expect(deploy({ ...app, EndpointSpec: APP.EndpointSpec })).toContain('publishes a port');
    expect(deploy({ ...app, Networks: [{ Target: 'shop_default' }] })).toMatch(
      ofKind('isolation', 'shop_default'),
    );
    expect(deploy(container({ Mounts: [volume('shop_data')] }))).toContain('mounts shop_data');
    expect(deploy(container({ Mounts: [bind('/srv/uploads')] }))).toContain('mounts /srv/uploads');
    const routes = readDomainRoutes('try.example.test') as DomainRoute[];
    expect(refusalOf({ command: 'expose', service: 'try_app', routes })).toMatch(
      ofKind('isolation', 'domain'),
    );
    expect(deploy(container({ Env: ['A=1'] }))).toBeUndefined();
  });

  it('is refused for a service that reaches its host, and for data without a source', () => {
    const risky = {
      'network_mode: host': { Labels: { 'shoal.network': 'host' } },
      privileged: { Labels: { 'shoal.privileged': 'true' } },
      "Docker's socket": { Mounts: [bind('/var/run/docker.sock', true)] },
      'mounts /run of': { Mounts: [bind('/run', true)] },
      NET_ADMIN: { CapabilityAdd: ['CAP_NET_ADMIN'] },
    };
    const { plan } = shop([DB, APP, ...Object.values(risky).map((one, at) => service(`x${at}`, one))]);
    const without = Object.keys(risky).map((_, at) => `x${at}`);
    for (const [at, text] of Object.keys(risky).entries())
      expect(plan({ from: 'live', without: without.toSpliced(at, 1) })).toMatchObject(refusal(text));
    expect(plan({ from: 'live', without: ['dv'] })).toMatchObject(refusal('no service named dv'));
    expect(plan({ without })).toMatchObject(
      refusal('data cannot be copied: it has no backup and no standby'),
    );
    const choice = { without: [...without, 'app'] };
    expect(plan(choice)).toMatchObject({ copies: [{ from: 'backup' }, { from: 'backup' }] });
    expect(plan({ ...choice, from: 'standby' })).toMatchObject(refusal('no volume of shop has a standby'));
    expect(plan({ ...choice, empty: ['shop_data'] })).toMatchObject(
      refusal('no volume of shop has a backup'),
    );
  });

  it('keeps off a host whose kernel has refused the firewall', () => {
    const { mesh, give, plan } = shop([service('web', {}, { Mode: { Replicated: { Replicas: 4 } } })]);
    const fail = (index: number) => {
      hostOf(mesh, index).agent!.loop.post({ kind: 'network', up: null, failure: 'nft has failed' });
      runFor(mesh, 5_000);
    };
    fail(2);
    const before = runningOn(hostOf(mesh, 1)).length;
    give({ command: 'deploy', stack: 'try', services: (plan() as ClonePlan).specs, exact: true });
    runFor(mesh, 10_000);
    expect(runningOn(hostOf(mesh, 1))).toHaveLength(before + 4);
    fail(1);
    expect(plan({ from: 'live' }, 'more')).toMatchObject(
      refusal('needs a host that has the overlay network'),
    );
  });

  it("is refused for a global service's anonymous volume, and for a network with a plain container", () => {
    const Mounts = [{ Type: 'volume', Target: '/data' }];
    const { mesh, give, plan } = shop([service('cache', { Mounts }, { Mode: { Global: {} } })]);
    expect(plan()).toMatchObject(refusal('the global service shop_cache has different data on each host'));
    const choice: CloneOptions = { from: 'live', empty: ['cache:/data'] };
    expect(plan(choice)).toMatchObject({ copies: [], volumes: ['try_cache-data'] });
    const guest = { networks: ['try_default'], names: ['tool'], resolvers: [], isEnclosed: false };
    give({ command: 'setGuest', address: null, guest });
    runFor(mesh, 1_000);
    expect(plan(choice)).toMatchObject(refusal('a container is already on a network named try_default'));
  });
});

describe('a drill', () => {
  const excluding = (...exclude: string[]) => ({
    'shoal.backup': JSON.stringify([{ to: '/mnt/b', schedule: '0 0 29 2 *', password: 'pass', exclude }]),
  });
  const user = (name: string, Labels: Record<string, string>) =>
    service(name, { Mounts: [volume(`shop_${name}`)] }, { Labels });

  it('starts a volume empty only if its own stack saves it in no way', () => {
    const Labels = excluding('shop_cache', 'shop_queue');
    const { mesh, give, plan } = shop([
      ...['db', 'cache'].map((name) => user(name, Labels)),
      user('queue', { ...Labels, 'shoal.copies': 'shop_queue:copies=1' }),
    ]);
    const standbyHost = (plan({}) as ClonePlan).copies.find(({ from }) => from === 'standby')?.host;
    const host = mesh.hosts.find((one) => stateOf(one).self === standbyHost)!;
    cutPower(host);
    runFor(mesh, 30_000);
    expect(plan({})).toMatchObject(
      refusal('shop_queue cannot be copied: no live host has a complete standby'),
    );
    expect(plan({ without: ['queue'] })).toMatchObject({
      notes: ['shop_cache starts empty, since backups exclude it'],
    });
    give({ command: 'removeServices', services: ['shop_queue'] });
    const other = { ...user('cache', excluding('shop_cache')), Name: 'other_cache' };
    give({ command: 'deploy', stack: 'other', services: [other] });
    give({ command: 'deploy', stack: 'shop', services: [DB, user('cache', {})], confirm: 'all' });
    runFor(mesh, 10_000);
    expect(plan({})).toMatchObject(refusal('shop_cache cannot be copied: it has no backup and no standby'));
  });

  it('is refused if no task would read the data', () => {
    const { give, plan } = shop([DB]);
    give({ command: 'scale', service: 'shop_db', replicas: 0 });
    expect(plan({}, 'drill-0123abcd')).toMatchObject(refusal('db has 0 replicas'));
    expect(plan({})).toMatchObject({ copies: [{ from: 'backup' }] });
  });
});

it('drills come once for each tick, and a failed one is an alert until one succeeds', () => {
  const drill = (settings: object) =>
    service('db', {}, { Labels: { 'shoal.drill': JSON.stringify(settings) } });
  const { mesh, state, give, refusalOf } = shop([drill({})]);
  const ticks: number[] = [];
  mesh.world.outside.acts['drill'] = () => {
    ticks.push(Math.floor(state().wall / 20_000));
    return { ok: true, result: null };
  };
  const deploy = (settings: object): Command => ({
    command: 'deploy',
    stack: 'shop',
    services: [drill(settings)],
  });
  expect(refusalOf(deploy({ schedule: 'daily' }))).toMatch(ofKind('drills', 'cron'));
  expect(refusalOf(deploy({ chek: {} }))).toMatch(ofKind('drills', 'drill setting'));
  atRest(mesh, 30_000);
  give(deploy({ schedule: '*/20 * * * * *' }));
  runUntilTrue(
    mesh,
    90_000,
    () => ticks.length === 3,
    () => String(ticks),
  );
  expect(ticks.map((tick) => tick - ticks[0]!)).toEqual([0, 1, 2]);
  const end = (error: string | null) => {
    const figures = error ? null : { recoveredMs: 1, dataAgeMs: 2, checks: 1 };
    give({
      command: 'putObject',
      type: 'drill-result',
      name: 'shop',
      value: { at: Math.ceil(state().wall), figures, error },
    });
    return listProblems(state());
  };
  expect(end('no rows')).toMatchObject([
    { kind: 'drill-failed', cause: 'no rows', command: 'shoal drill shop' },
  ]);
  expect(end(null)).toEqual([]);
  expect(listDrills(state())).toMatchObject([{ stack: 'shop', last: { figures: { checks: 1 } } }]);
});

it('what a drill has left is removed once all hosts are alive, also if only a volume is left', () => {
  const { mesh, state, give, plan } = shop([DB]);
  const asked: unknown[] = [];
  mesh.world.outside.acts['drill-remains'] = (_, action) => {
    asked.push(action);
    return { ok: true, result: null };
  };
  const askedWithin = (ms: number): unknown[] => {
    asked.length = 0;
    runFor(mesh, ms);
    return asked.slice(0, 1);
  };
  const copy = (stack: string) =>
    give({ command: 'deploy', stack, services: (plan({ from: 'live' }, stack) as ClonePlan).specs });
  copy('try');
  expect(askedWithin(70_000)).toEqual([]);
  const stack = drillStackName(state().identity.mesh, 'shop');
  copy(stack);
  expect(askedWithin(70_000)).toEqual([{ stack: 'shop' }]);
  give({ command: 'removeStack', stack });
  expect(askedWithin(70_000)).toEqual([{ stack: 'shop' }]);
  cutPower(alive(mesh)[1]!);
  runFor(mesh, 15_000);
  expect(askedWithin(70_000)).toEqual([]);
});

it('the services of a drill are removed also if their original is gone', () => {
  const { mesh, state, give, plan } = shop([DB]);
  let asked: unknown;
  mesh.world.outside.acts['drill-remains'] = (_, action) => {
    asked = action;
    return { ok: true, result: null };
  };
  const stack = drillStackName(state().identity.mesh, 'shop');
  give({ command: 'deploy', stack, services: (plan({ from: 'live' }, stack) as ClonePlan).specs });
  give({ command: 'removeStack', stack: 'shop' });
  runFor(mesh, 70_000);
  expect(asked).toEqual({ stack: 'shop' });
});
