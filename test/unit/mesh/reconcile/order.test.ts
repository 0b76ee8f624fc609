/** Services start in the order of `depends_on`, over all hosts (rule C25). */

import { expect, it } from 'vitest';
import { refreshDependencyStatus } from '../../../../protocol/auction/start-order/dependency-status.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { listServices } from '../../../../protocol/views/queries/services.ts';
import { serviceTasks } from '../../../../protocol/views/queries/tasks.ts';
import { placementInfo } from '../../../../protocol/views/queries/why.ts';
import { running as containers, die } from '../../../../sim/engine/engine.ts';
import { boot, cutPower, type Host, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import {
  command,
  commandOk,
  deploy,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { finding } from '../findings.ts';
import { hostOf, readyMesh } from '../scenario.ts';

const IMAGES: Record<string, object> = {
  'db:1': { healthyMs: 10_000 },
  'db:2': { healthyMs: 5_000 },
  'sick:1': { healthyMs: null },
  'seed:1': { exitMs: 3_000, exitCode: 0 },
  'web:1': { healthyMs: 0 },
};
const image = (name: string): object => IMAGES[name] ?? {};

/** A service that waits for others, as in `db:service_healthy`. */
const after = (name: string, dependsOn: string, over: Partial<ServiceSpec> = {}): ServiceSpec => ({
  ...serviceSpec(name, 1, over),
  Labels: { 'shoal.depends-on': dependsOn },
});

const running = (name: string, imageName: string, host: string, over: object = {}): ServiceSpec =>
  serviceSpec(name, 1, {
    TaskTemplate: {
      ContainerSpec: { Image: imageName, Healthcheck: { Test: ['CMD', 'ask'] } },
      Placement: { Constraints: [`node.hostname==${host}`] },
      ...over,
    },
  });

/** Lists the tasks as `db.1 running`, with their message. */
const tasks = (host: Host): string[] =>
  [...stateOf(host).services.values()]
    .flatMap((service) => serviceTasks(stateOf(host), service))
    .map(({ name, state, message }) => `${name} ${state}${message ? `: ${message}` : ''}`)
    .sort();

const startsOf = (mesh: Mesh, service: string): number =>
  mesh.hosts.flatMap(({ engine }) => engine.started).filter(({ name }) => name.startsWith(`${service}.`))
    .length;

const seed = (host: string): ServiceSpec =>
  running('seed', 'seed:1', host, { RestartPolicy: { Condition: 'none' } });

it('a service starts when another one is healthy and a third one has finished', () => {
  const mesh = readyMesh(3, { image });
  const [h1] = mesh.hosts as [Host];
  deploy(
    mesh,
    h1,
    after('web', 'seed:service_completed_successfully,db:service_healthy'),
    after('proxy', 'web:service_started'),
    seed('h2'),
    running('db', 'db:1', 'h3'),
  );
  runFor(mesh, 1_000);
  expect(tasks(h1)).toEqual([
    'db.1 starting: started, not healthy yet',
    'proxy.1 pending: waiting for web to start',
    'seed.1 running',
    'web.1 pending: waiting for seed to complete',
  ]);
  runFor(mesh, 3_000);
  expect(tasks(h1)).toContain('web.1 pending: waiting for db to become healthy');
  expect(startsOf(mesh, 'web')).toBe(0);
  runUntilTrue(mesh, 20_000, () => tasks(h1).includes('proxy.1 running'));
  expect(tasks(h1)).toEqual([
    'db.1 running',
    'proxy.1 running',
    'seed.1 finished: exited with code 0',
    'web.1 running',
  ]);
});

it('services start in their order again after all hosts have lost power', () => {
  const mesh = readyMesh(3, { image });
  const [h1] = mesh.hosts as [Host];
  deploy(mesh, h1, running('db', 'db:1', 'h3'), after('web', 'db:service_healthy'));
  runUntilTrue(mesh, 20_000, () => tasks(h1).join() === 'db.1 running,web.1 running');
  for (const host of mesh.hosts) cutPower(host);
  runFor(mesh, 5_000);
  for (const host of mesh.hosts) boot(host);
  runUntilTrue(mesh, 20_000, () => tasks(h1).includes('web.1 pending: waiting for db to become healthy'));
  expect(startsOf(mesh, 'web')).toBe(1);
  const web = [...stateOf(h1).services.values()].find(({ name }) => name === 'web')!;
  expect(placementInfo(stateOf(h1), web, null)).toMatchObject([
    { message: 'waiting for db to become healthy' },
  ]);
  // A new agent keeps to the order too.
  for (const host of mesh.hosts) {
    killAgent(host);
    startAgent(host);
  }
  runUntilTrue(mesh, 20_000, () => startsOf(mesh, 'web') === 2);
  expect(tasks(h1)).toContain('db.1 running');
});

it('a service counts as healthy only once the record of its host is that of the present start', () => {
  const mesh = readyMesh(3, { image });
  const [h1, , h3] = mesh.hosts as [Host, Host, Host];
  deploy(mesh, h1, running('db', 'db:1', 'h3'), after('web', 'db:service_healthy'));
  runUntilTrue(mesh, 20_000, () => tasks(h1).join() === 'db.1 running,web.1 running');
  const state = stateOf(h1);
  const isHealthy = () => state.order.statuses.get('db')?.service_healthy;
  expect(isHealthy()).toBe(true);
  // The heartbeats of a new start arrive before its record.
  state.membership.peers.get(h3.id)!.heardIncarnation += 1;
  refreshDependencyStatus(state, 'db');
  expect(isHealthy()).toBe(false);
});

/** Makes a mesh where `web` runs on h2 or h3, and the host of its database is lost. */
function withoutDatabase(): { mesh: Mesh; web: Host; other: Host } {
  const mesh = readyMesh(4, { image });
  const [h1, h2, h3] = mesh.hosts as [Host, Host, Host];
  const task = { ContainerSpec: { Image: 'web:1' }, Placement: { Constraints: ['node.hostname!=h1'] } };
  deploy(mesh, h1, running('db', 'db:1', 'h1'), after('web', 'db:service_healthy', { TaskTemplate: task }));
  runUntilTrue(mesh, 20_000, () => tasks(h1).join() === 'db.1 running,web.1 running');
  cutPower(h1);
  runUntilTrue(mesh, 30_000, () => tasks(h2).some((task) => task.startsWith('db.1 pending')));
  const web = mesh.hosts.find((host) => containers(host.engine).some(({ name }) => name.startsWith('web.')))!;
  return { mesh, web, other: web === h2 ? h3 : h2 };
}

it('a lost task is replaced at once, even if what it depends on is lost as well', () => {
  const { mesh, web } = withoutDatabase();
  cutPower(web);
  runUntilTrue(mesh, 30_000, () => startsOf(mesh, 'web') === 2);
});

it('an update does not wait', () => {
  const { mesh, other } = withoutDatabase();
  commandOk(mesh, other, { command: 'update', service: 'web', change: { force: true } });
  runUntilTrue(mesh, 20_000, () => startsOf(mesh, 'web') === 2);
});

it('an operator can have a task start that waits after a loss of power', () => {
  const { mesh, web, other } = withoutDatabase();
  cutPower(web);
  boot(web);
  runUntilTrue(mesh, 30_000, () => tasks(other).includes('web.1 pending: waiting for db to become healthy'));
  commandOk(mesh, other, { command: 'update', service: 'web', change: { force: true } });
  runUntilTrue(mesh, 20_000, () => startsOf(mesh, 'web') === 2);
  runUntilTrue(mesh, 20_000, () => tasks(other).includes('web.1 running'));
});

it('a service that is scaled to 0 or removed keeps nobody waiting', () => {
  const mesh = readyMesh(2, { image });
  const [h1] = mesh.hosts as [Host];
  deploy(mesh, h1, running('db', 'sick:1', 'h1'), after('web', 'db:service_healthy'));
  deploy(mesh, h1, running('cache', 'sick:1', 'h1'), after('api', 'cache:service_healthy'));
  runFor(mesh, 5_000);
  expect(startsOf(mesh, 'web') + startsOf(mesh, 'api')).toBe(0);
  commandOk(mesh, h1, { command: 'scale', service: 'db', replicas: 0 });
  runUntilTrue(mesh, 10_000, () => startsOf(mesh, 'web') === 1);
  expect(startsOf(mesh, 'api')).toBe(0);
  commandOk(mesh, h1, { command: 'removeServices', services: ['cache'] });
  runUntilTrue(mesh, 10_000, () => startsOf(mesh, 'api') === 1);
});

it.each([
  [
    'an unknown service',
    ['web', 'base:service_healthy'],
    'service web depends on base, which does not exist',
  ],
  [
    'a circle',
    ['web', 'db:service_started', 'db', 'web:service_started'],
    'services depend on each other in a cycle: web -> db -> web',
  ],
  [
    'an unreadable label',
    ['web', 'db'],
    "service web: label shoal.depends-on: expected a list such as db:service_healthy, found 'db'",
  ],
])('a deploy with %s is refused', (_what, [web = '', onWhat = '', db, onWeb = ''], message) => {
  const mesh = readyMesh(1);
  const services = [after(web, onWhat), ...(db === undefined ? [] : [after(db, onWeb)])];
  const answer = command(mesh, hostOf(mesh, 1), { command: 'deploy', stack: null, services });
  runFor(mesh, 1_000);
  expect(answer.result).toMatchObject({ ok: false, failure: { message } });
});

it('services with restart: true restart after an update of the other one, and after no failure of it', () => {
  const mesh = readyMesh(3, { image });
  const [h1] = mesh.hosts as [Host];
  const services = (db: string): ServiceSpec[] => [
    after('proxy', 'web:service_started:restart'),
    after('web', 'db:service_healthy:restart'),
    after('other', 'db:service_healthy'),
    running('db', db, 'h1'),
  ];
  const counts = (): number[] => ['db', 'web', 'proxy', 'other'].map((name) => startsOf(mesh, name));
  deploy(mesh, h1, ...services('db:1'));
  runUntilTrue(mesh, 20_000, () => tasks(h1).every((task) => task.endsWith(' running')));
  die(h1.engine, containers(h1.engine).find(({ name }) => name.startsWith('db.'))!.name, 1);
  runUntilTrue(mesh, 20_000, () => startsOf(mesh, 'db') === 2);
  runUntilTrue(mesh, 20_000, () => tasks(h1).every((task) => task.endsWith(' running')));
  expect(counts()).toEqual([2, 1, 1, 1]);

  const { result } = deploy(mesh, h1, ...services('db:2'));
  expect(result).toMatchObject({
    data: [
      { service: 'proxy', changes: ['restart after web'] },
      { service: 'web', changes: ['restart after db'] },
      { service: 'other', result: 'unchanged' },
      { service: 'db' },
    ],
  });
  runFor(mesh, 4_000);
  expect(counts()).toEqual([3, 1, 1, 1]);
  const info = listServices(stateOf(h1)).find(({ name }) => name === 'web');
  expect(info).toMatchObject({
    update: 'updating',
    message: 'restarts when the update of db is complete',
  });
  runUntilTrue(mesh, 30_000, () => counts().join() === '3,2,2,1');
  runUntilTrue(mesh, 30_000, () => listServices(stateOf(h1)).every(({ update }) => update === null));
  runFor(mesh, 10_000);
  expect(counts()).toEqual([3, 2, 2, 1]);
});

it('a command about one service names those that restart after it', () => {
  const mesh = readyMesh(1, { image });
  const [h1] = mesh.hosts as [Host];
  deploy(mesh, h1, running('db', 'db:1', 'h1'), after('web', 'db:service_healthy:restart'));
  const { result } = commandOk(mesh, h1, { command: 'update', service: 'db', change: { force: true } });
  expect(result).toMatchObject({ data: { findings: [finding('restarted-dependant', /web.* db/)] } });
});

it('a service that needs another one only if that can be had starts when the other one fails', () => {
  const mesh = readyMesh(1, { image });
  const [h1] = mesh.hosts as [Host];
  deploy(mesh, h1, running('db', 'sick:1', 'h1'), after('web', 'db:service_healthy:optional'));
  runFor(mesh, 2_000);
  expect(startsOf(mesh, 'web')).toBe(0);
  runUntilTrue(mesh, 30_000, () => startsOf(mesh, 'web') === 1);
});

it('a service also waits for one with a volume, on the host that takes the command too', () => {
  const mesh = readyMesh(1);
  const [h1] = mesh.hosts as [Host];
  const Mounts = [{ Type: 'volume', Source: 'data', Target: '/data' }];
  const db = serviceSpec('db', 1, { TaskTemplate: { ContainerSpec: { Image: 'db', Mounts } } });
  deploy(mesh, h1, db, after('web', 'db:service_started'));
  runUntilTrue(mesh, 10_000, () => tasks(h1).join() === 'db.1 running,web.1 running');
});

it('a service that was removed keeps nobody waiting, even if no agent remembers it', () => {
  const mesh = readyMesh(1);
  const [h1] = mesh.hosts as [Host];
  deploy(mesh, h1, serviceSpec('db', 1), after('web', 'db:service_started'));
  runUntilTrue(mesh, 10_000, () => tasks(h1).join() === 'db.1 running,web.1 running');
  commandOk(mesh, h1, { command: 'removeServices', services: ['db'] });
  killAgent(h1);
  startAgent(h1);
  runFor(mesh, 10_000);
  commandOk(mesh, h1, { command: 'scale', service: 'web', replicas: 2 });
  runUntilTrue(mesh, 70_000, () => tasks(h1).join() === 'web.1 running,web.2 running');
});

it.each([
  ['first deploy', 0],
  ['update', 1],
])('a dependency without a health check is only healthy once it has stayed up: %s', (_, before) => {
  const images = (name: string) => (name === 'db:broken' ? { exitMs: 400, exitCode: 1 } : {});
  const mesh = readyMesh(1, { image: images });
  const release = (tag: string): void => {
    const db = serviceSpec('db', 1, { TaskTemplate: { ContainerSpec: { Image: `db:${tag}` } } });
    const web = after('web', 'db:service_healthy', {
      TaskTemplate: { ContainerSpec: { Image: `web:${tag}` } },
    });
    deploy(mesh, hostOf(mesh, 1), db, web);
    runFor(mesh, 20_000);
  };
  if (before > 0) release('1');
  release('broken');
  expect(startsOf(mesh, 'db')).toBeGreaterThan(before);
  expect(startsOf(mesh, 'web')).toBe(before);
  release('2');
  expect(startsOf(mesh, 'web')).toBe(before + 1);
});
