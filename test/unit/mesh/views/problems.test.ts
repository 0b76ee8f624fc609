/** Each way in which a mesh breaks is a problem with its cause, and the problem ends with it. */

import { expect, it } from 'vitest';
import { parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import type { Problem, ProblemKind } from '../../../../protocol/base/contract/problems.ts';
import type { ServiceSpec, TaskTemplate } from '../../../../protocol/base/contract/spec.ts';
import { DOMAINS_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { loadOf } from '../../../../protocol/membership/verdict/view.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { startEngine, stopEngine } from '../../../../sim/engine/engine.ts';
import { boot, cutPower, killAgent } from '../../../../sim/machine/host.ts';
import {
  alive,
  command,
  commandOk,
  createMesh,
  deploy,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { fixesText } from '../advice.ts';
import { releaseMesh, service } from '../releases.ts';
import { atRest, hostOf, readyMesh, runningOn } from '../scenario.ts';

const problems = (mesh: Mesh): Problem[] => listProblems(stateOf(alive(mesh)[0]!));
const told = (mesh: Mesh) => (): string => JSON.stringify(problems(mesh));

function awaited(mesh: Mesh, kind: ProblemKind, limitMs = 30_000): Problem {
  const find = () => problems(mesh).find((one) => one.kind === kind);
  runUntilTrue(mesh, limitMs, () => find() !== undefined, told(mesh));
  return find()!;
}

const awaitNone = (mesh: Mesh) => runUntilTrue(mesh, 60_000, () => problems(mesh).length === 0, told(mesh));

const withTask = (spec: ServiceSpec, more: Partial<TaskTemplate>): ServiceSpec => ({
  ...spec,
  TaskTemplate: { ...spec.TaskTemplate, ...more },
});

function meshWith(...services: ServiceSpec[]): Mesh {
  const mesh = releaseMesh();
  if (services.length > 0) deploy(mesh, hostOf(mesh, 1), ...services);
  return mesh;
}

it('a deploy with a migration and an update that go well are no problem at any moment', () => {
  const mesh = meshWith();
  for (const tag of ['slow-3', 'slow-4']) {
    deploy(
      mesh,
      hostOf(mesh, 1),
      service('migrate:ok-2'),
      service(`app:${tag}`, 3, 'migrate:service_completed_successfully'),
    );
    for (let ms = 0; ms < 40_000; ms += 100) {
      runFor(mesh, 100);
      expect(problems(mesh)).toEqual([]);
    }
  }
});

it('a proxy that fails on another host is a problem until it runs', () => {
  const mesh = meshWith();
  const { loop } = hostOf(mesh, 2).agent!;
  loop.post({ kind: 'proxy', fault: 'no image' });
  expect(awaited(mesh, 'proxy-fault')).toMatchObject({ subject: { name: 'h2' }, command: 'shoal domain ls' });
  loop.post({ kind: 'proxy', fault: null });
  awaitNone(mesh);
});

it('a nearly full disk is a problem also on hosts that its heartbeats do not reach', () => {
  const mesh = createMesh({ hosts: 8, tunables: { observers: 1 } });
  const fill = (usedBytes: number): string[] => {
    const disks = [{ usedBytes, freeBytes: 100 - usedBytes }];
    hostOf(mesh, 2).agent?.loop.post({ kind: 'load', cpuMille: 0, memoryMille: 0, disks });
    runFor(mesh, 3_000);
    return mesh.hosts.flatMap((host) => listProblems(stateOf(host)).map(({ text }) => text));
  };
  atRest(mesh, 60_000);
  expect(fill(92)).toEqual(mesh.hosts.map(() => 'the disk of h2 is 92 % full'));
  expect(mesh.hosts.some((host) => !loadOf(stateOf(host), hostOf(mesh, 2).id)?.disk)).toBe(true);
  expect(fill(80)).toEqual([]);
});

it('a blocked path of the overlay network is a problem, and so is a missing network', () => {
  const mesh = readyMesh(3, { range: parseAddressRange('10.208.0.0/21')! });
  const own = hostOf(mesh, 1);
  const up = stateOf(own).network.up!;
  const report = (now: typeof up | null, failure: string | null) =>
    own.agent!.loop.post({ kind: 'network', up: now, failure });
  report({ ...up, lost: [hostOf(mesh, 3).net.block!] }, null);
  expect(awaited(mesh, 'overlay-fault').text).toBe('h1 cannot reach the containers of h3');
  report(up, null);
  awaitNone(mesh);
  report(null, 'nft is missing');
  expect(awaited(mesh, 'overlay-fault')).toMatchObject({ cause: 'nft is missing' });
  runFor(mesh, 1_000);
  expect(listProblems(stateOf(hostOf(mesh, 2)))).toMatchObject([{ text: 'h1 has no overlay network' }]);
  report(up, null);
  runFor(mesh, 1_000);
  expect(listProblems(stateOf(hostOf(mesh, 2)))).toEqual([]);
});

it('a failed host says where its tasks are, and a task waits for its data until the host is back', () => {
  const Mounts = [{ Type: 'volume', Source: 'rows', Target: '/data' }];
  const mesh = meshWith(
    withTask(service('db:1'), { ContainerSpec: { Image: 'db:1', Mounts } }),
    serviceSpec('web', 3),
  );
  atRest(mesh, 10_000);
  const home = mesh.hosts.find((host) => runningOn(host).length === 2)!;
  cutPower(home);
  expect(awaited(mesh, 'waits-for-data')).toMatchObject({
    severity: 'critical',
    cause: `db.1: waiting for ${home.name}, which has its data`,
    command: 'shoal why db',
  });
  runFor(mesh, 5_000);
  expect(awaited(mesh, 'host-failed').done).toBe(
    'other hosts are running 1 of its 2 tasks; no other host can run the tasks that need its data: db.1',
  );
  expect(new Set(alive(mesh).map((host) => JSON.stringify(listProblems(stateOf(host))))).size).toBe(1);
  boot(home);
  awaitNone(mesh);
});

it('a silent host that then fails stays one problem', () => {
  const mesh = meshWith();
  killAgent(hostOf(mesh, 3));
  const { key } = awaited(mesh, 'host-silent');
  cutPower(hostOf(mesh, 3));
  expect(awaited(mesh, 'host-failed', 90_000).key).toBe(key);
});

it('a service that crashes stays a problem while it runs between two crashes', () => {
  const mesh = meshWith(service('app:fail-2'));
  expect(awaited(mesh, 'crashing', 60_000).cause).toContain('app:fail-2 says why');
  for (let ms = 0; ms < 20_000; ms += 200) {
    runFor(mesh, 200);
    expect(problems(mesh).map(({ kind }) => kind)).toEqual(['crashing']);
  }
  commandOk(mesh, hostOf(mesh, 1), { command: 'update', service: 'app', change: { image: 'app:2' } });
  awaitNone(mesh);
});

const NOWHERE = { Placement: { Constraints: ['node.labels.disk==ssd'] } };

it.each<[string, ServiceSpec, ProblemKind, string]>([
  ['a task that no host takes', withTask(service('app:1'), NOWHERE), 'tasks-missing', 'disk=ssd'],
  [
    'a global service without a host',
    { ...withTask(service('app:1'), NOWHERE), Mode: { Global: {} } },
    'tasks-missing',
    'constraints',
  ],
  ['a task that does not get healthy', service('app:slow-900'), 'tasks-missing', 'app.1'],
  ['a job that fails', service('migrate:fail-1'), 'job-failed', 'exited with code 1'],
  [
    'a wildcard without a certificate',
    { ...service('app:1'), Labels: { [DOMAINS_LABEL]: '*.a.test:80' } },
    'certificate',
    'wildcard',
  ],
  [
    'a domain without tasks',
    { ...service('app:1', 0), Labels: { [DOMAINS_LABEL]: 'http://a.test:80' } },
    'domain-fault',
    'no task of app',
  ],
])('%s is a critical problem', (_, spec, kind, cause) => {
  const found = awaited(meshWith(spec), kind, 70_000);
  expect(found).toMatchObject({ severity: 'critical', cause: expect.stringContaining(cause) });
});

it.each<[string, ServiceSpec, ProblemKind, string]>([
  [
    'pauses',
    { ...service('app:fail-1', 2), UpdateConfig: { FailureAction: 'pause' } },
    'update-stopped',
    'says why',
  ],
  [
    'is rolled back',
    { ...service('app:fail-1', 2), UpdateConfig: { FailureAction: 'rollback' } },
    'rolled-back',
    'says why',
  ],
  ['finds no host', withTask(service('app:2', 2), NOWHERE), 'update-stopped', 'disk=ssd'],
])('an update that %s is a problem until the next deploy', (_, spec, kind, cause) => {
  const mesh = meshWith(service('app:1', 2));
  atRest(mesh, 10_000);
  deploy(mesh, hostOf(mesh, 1), spec);
  runFor(mesh, 20_000);
  expect(awaited(mesh, kind).cause).toContain(cause);
  expect(fixesText(awaited(mesh, kind))).toMatch(/deploy again$/);
  deploy(mesh, hostOf(mesh, 1), service('app:3', 2));
  awaitNone(mesh);
});

it.each([
  ['has paused', { ...service('app:fail-1', 2), UpdateConfig: { FailureAction: 'pause' } }],
  ['finds no host', withTask(service('app:2', 2), NOWHERE)],
] as const)('an update that %s names the command that ends the problem', (_, spec) => {
  const mesh = meshWith(service('app:1', 2));
  atRest(mesh, 10_000);
  deploy(mesh, hostOf(mesh, 1), spec);
  runFor(mesh, 20_000);
  expect(fixesText(awaited(mesh, 'update-stopped'))).toContain('`shoal rollback app`');
  commandOk(mesh, hostOf(mesh, 1), { command: 'rollback', service: 'app' });
  awaitNone(mesh);
});

it('a release that crashes only after its watch gets a rollback offered, but never to a version that crashed too', () => {
  const mesh = meshWith(service('app:fail-20'));
  expect(fixesText(awaited(mesh, 'crashing', 300_000))).not.toContain('rollback');
  deploy(mesh, hostOf(mesh, 1), service('app:2'));
  runFor(mesh, 30_000);
  deploy(mesh, hostOf(mesh, 1), service('app:fail-21'));
  awaitNone(mesh);
  expect(fixesText(awaited(mesh, 'crashing', 300_000))).toContain('`shoal rollback app`');
  commandOk(mesh, hostOf(mesh, 1), { command: 'rollback', service: 'app', to: 1 });
  runFor(mesh, 30_000);
  expect(fixesText(awaited(mesh, 'crashing', 300_000))).toContain('`shoal rollback app --to 2`');
});

it('an engine that is down, a nearly full disk and a store that refuses are problems of their hosts', () => {
  const mesh = meshWith();
  const [own, other] = [hostOf(mesh, 1), hostOf(mesh, 2)];
  stopEngine(other.engine, 'stopped');
  expect(awaited(mesh, 'engine-down').subject).toEqual({ type: 'host', name: 'h2' });
  startEngine(other.engine);
  awaitNone(mesh);
  const disks = [{ usedBytes: 92, freeBytes: 8 }];
  other.agent?.loop.post({ kind: 'load', cpuMille: 0, memoryMille: 0, disks });
  expect(awaited(mesh, 'disk-full').text).toBe('the disk of h2 is 92 % full');
  own.disk.isFull = true;
  command(mesh, own, { command: 'setHostLabels', host: 'h1', set: { a: 'b' }, remove: [] });
  expect(awaited(mesh, 'host-fault').cause).toContain('read-only');
});

it('failed starts are no problem once the task runs', () => {
  const mesh = releaseMesh(1);
  const { trouble } = hostOf(mesh, 1).engine;
  trouble.registryDown = true;
  deploy(mesh, hostOf(mesh, 1), service('db:1'));
  expect(awaited(mesh, 'crashing', 120_000).text).toBe('db keeps failing to start');
  trouble.registryDown = false;
  runUntilTrue(mesh, 90_000, () => runningOn(hostOf(mesh, 1)).length > 0, told(mesh));
  runFor(mesh, 2_000);
  expect(problems(mesh)).toEqual([]);
});

it('a crash loop names the time by which its problem ends', () => {
  const mesh = meshWith(service('app:fail-2'));
  const [, time] = /clears by (\d\d:\d\d) UTC/.exec(awaited(mesh, 'crashing', 60_000).done ?? '') ?? [];
  const inMinutes = (minutes: number) =>
    new Date(stateOf(hostOf(mesh, 1)).wall + minutes * 60_000).toISOString().slice(11, 16);
  expect([inMinutes(1), inMinutes(2)]).toContain(time);
});
