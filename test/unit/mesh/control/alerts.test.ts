/** Alerts in virtual time: what is told, when, and how often (rules U1 to U8). */

import { expect, it } from 'vitest';
import type { AlertTarget } from '../../../../protocol/base/contract/notify.ts';
import type { ServiceSpec, TaskTemplate } from '../../../../protocol/base/contract/spec.ts';
import { DOMAINS_LABEL, SCHEDULE_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { FLAPPING_MS } from '../../../../protocol/control/duties/alerts/delays.ts';
import { hostOfDuty } from '../../../../protocol/control/duties/host.ts';
import { alertsDuty } from '../../../../protocol/control/duties/types/alerts.ts';
import { alertDeliveryStatus } from '../../../../protocol/control/duties/types/delivery.ts';
import { writeRow } from '../../../../protocol/rows/records/write.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { MESH_SUBJECT } from '../../../../protocol/views/problems/targets.ts';
import { boot, cutPower, type Host, killAgent, startAgent, stopAgent } from '../../../../sim/machine/host.ts';
import {
  alive,
  commandOk,
  deploy,
  heal,
  type Mesh,
  type MeshOptions,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { releaseMesh, service } from '../releases.ts';
import { atRest, hostOf, runningOn } from '../scenario.ts';

const urlOf = (name: string): string => `https://${name}.test/secret`;

function addTarget(mesh: Mesh, name: string, more: Partial<AlertTarget> = {}): void {
  const value = { kind: 'webhook', url: urlOf(name), ...more };
  commandOk(mesh, alive(mesh)[0]!, { command: 'putObject', type: 'target', name, value });
}

function watchedMesh(services: ServiceSpec[] = [], options: Partial<MeshOptions> = {}): Mesh {
  const mesh = releaseMesh(options.hosts, options);
  if (services.length > 0) deploy(mesh, hostOf(mesh, 1), ...services);
  addTarget(mesh, 'ops');
  runFor(mesh, 6_000);
  return mesh;
}

const received = ({ world }: Mesh, name = 'ops') =>
  world.outside.received.filter(({ target }) => target.url === urlOf(name));
/** one line for each message: its state and its cause */
const told = (mesh: Mesh, name = 'ops'): string[] =>
  received(mesh, name).map(({ message: { items } }) => `${items[0]?.state}: ${items[0]?.text}`);
const awaitTold = (mesh: Mesh, count: number, limitMs: number): number =>
  runUntilTrue(
    mesh,
    limitMs,
    () => told(mesh).length >= count,
    () => told(mesh).join('; '),
  );

const tellerOf = (mesh: Mesh): Host =>
  mesh.hosts.find(({ id }) => id === hostOfDuty(stateOf(alive(mesh)[0]!), alertsDuty, MESH_SUBJECT))!;
const dutyRows = (host: Host) => [...stateOf(host).table.rows.values()].filter(({ kind }) => kind === 'duty');
const withTask = (spec: ServiceSpec, more: Partial<TaskTemplate>): ServiceSpec => ({
  ...spec,
  TaskTemplate: { ...spec.TaskTemplate, ...more },
});

const FAILED = ['firing: h3 has failed', 'resolved: h3 has failed'];
const DB = withTask(service('db:1'), {
  ContainerSpec: { Image: 'db:1', Mounts: [{ Type: 'volume', Source: 'rows', Target: '/data' }] },
});

it('each dead host is told once within 10 s, also the one that was to tell, and once more when it is back', () => {
  const mesh = watchedMesh([serviceSpec('web', 3)]);
  const expected: string[] = [];
  for (const host of new Set([tellerOf(mesh), ...mesh.hosts])) {
    cutPower(host);
    awaitTold(mesh, expected.length + 1, 10_000);
    runFor(mesh, 40_000);
    boot(host);
    runFor(mesh, 40_000);
    expected.push(`firing: ${host.name} has failed`, `resolved: ${host.name} has failed`);
    expect(told(mesh)).toEqual(expected);
  }
});

it('a dead host and the database that waits for it are one incident, which another host ends', () => {
  const mesh = watchedMesh([DB, serviceSpec('web', 3)], { hosts: 4 });
  const home = mesh.hosts.find(({ engine }) =>
    [...engine.containers.keys()].some((name) => name.includes('db')),
  )!;
  expect(runningOn(home)).not.toEqual([]);
  cutPower(home);
  runFor(mesh, 90_000);
  expect(received(mesh).map(({ message }) => message.items)).toMatchObject([
    [
      {
        text: `${home.name} has failed`,
        cause: expect.stringContaining('no heartbeats'),
        done: expect.stringContaining('task'),
        command: `shoal events --host ${home.name}`,
      },
      { text: 'db.1 is waiting for its data', command: 'shoal why db', fixes: [{ command: null }] },
    ],
  ]);
  const teller = tellerOf(mesh);
  killAgent(teller);
  runFor(mesh, 2_000);
  startAgent(teller);
  boot(home);
  runFor(mesh, 60_000);
  expect(told(mesh)).toEqual([`firing: ${home.name} has failed`, `resolved: ${home.name} has failed`]);
});

function flap(mesh: Mesh, upMs: number): void {
  for (let count = 0; count < 10; count++) {
    cutPower(hostOf(mesh, 3));
    runFor(mesh, 9_000);
    boot(hostOf(mesh, 3));
    runFor(mesh, upMs);
  }
}

it('ten quick flaps make two messages', () => {
  const mesh = watchedMesh([serviceSpec('web', 3)]);
  flap(mesh, 8_000);
  runFor(mesh, 40_000);
  expect(told(mesh)).toEqual(FAILED);
});

it('ten flaps make two messages also if a database needs longer to start than its host stays', () => {
  const { ContainerSpec } = service('db:slow-40').TaskTemplate;
  const { Mounts } = DB.TaskTemplate.ContainerSpec;
  const Placement = { Constraints: ['node.hostname==h3'] };
  const mesh = watchedMesh([withTask(DB, { ContainerSpec: { ...ContainerSpec, Mounts }, Placement })]);
  runFor(mesh, 45_000);
  flap(mesh, 30_000);
  runFor(mesh, 50_000);
  expect(told(mesh)).toEqual(FAILED);
});

it('ten slow flaps make three messages, and a long calm ends the incident', () => {
  const mesh = watchedMesh();
  flap(mesh, 30_000);
  runFor(mesh, FLAPPING_MS - 60_000);
  expect(told(mesh)).toEqual([...FAILED, FAILED[0]]);
  expect(received(mesh)[2]?.message.items[0]?.done).toContain('keeps coming back');
  runFor(mesh, 60_000);
  expect(told(mesh)).toEqual([...FAILED, ...FAILED]);
});

it('a receiver that is down gets its messages later and in order, and holds up no other', () => {
  const mesh = watchedMesh();
  addTarget(mesh, 'chat');
  mesh.world.outside.downUntil.set(urlOf('chat'), mesh.world.now + 150_000);
  cutPower(hostOf(mesh, 3));
  awaitTold(mesh, 1, 10_000);
  boot(hostOf(mesh, 3));
  runFor(mesh, 130_000);
  const fails = 'messages are not reaching the alert target chat';
  expect(told(mesh)).toEqual([...FAILED, `firing: ${fails}`]);
  const status = alertDeliveryStatus(stateOf(hostOf(mesh, 1)), 'chat');
  expect(status).toMatchObject({ error: 'connection refused', waiting: 2, lastSentAt: null });
  expect(status?.tries).toBeLessThan(9);
  runFor(mesh, 100_000);
  expect(told(mesh, 'chat')).toEqual(FAILED);
  expect(told(mesh).at(-1)).toBe(`resolved: ${fails}`);
  expect(dutyRows(hostOf(mesh, 1)).length).toBeLessThanOrEqual(9);
});

it('messages outlive all agents, and go out by the only host that reaches the receiver', () => {
  const mesh = watchedMesh([], { hosts: 4 });
  for (const host of mesh.hosts) mesh.world.outside.offline.add(host);
  cutPower(hostOf(mesh, 3));
  runFor(mesh, 10_000);
  for (const host of mesh.hosts) cutPower(host);
  mesh.world.outside.offline.delete(hostOf(mesh, 4));
  for (const host of mesh.hosts) boot(host);
  runFor(mesh, 200_000);
  expect(told(mesh)).toEqual(FAILED);
  expect(received(mesh).map(({ host }) => host.name)).toEqual(['h4', 'h4']);
});

it('a message whose sender dies before it has noted it comes again with the same id', () => {
  const mesh = watchedMesh([], { hosts: 4 });
  mesh.world.outside.answerMs = 1_000;
  cutPower(hostOf(mesh, 3));
  awaitTold(mesh, 1, 10_000);
  runFor(mesh, 200);
  cutPower(received(mesh)[0]!.host);
  awaitTold(mesh, 2, 10_000);
  expect(received(mesh)[1]?.message).toEqual(received(mesh)[0]?.message);
});

it('after a pause, and when it is new, a target gets what is still wrong and the end of what it was told', () => {
  const mesh = watchedMesh([], { hosts: 5 });
  cutPower(hostOf(mesh, 3));
  awaitTold(mesh, 1, 10_000);
  const value = { until: Math.floor(stateOf(hostOf(mesh, 1)).wall) + 90_000 };
  commandOk(mesh, hostOf(mesh, 1), { command: 'putObject', type: 'alert-pause', name: 'ops', value });
  cutPower(hostOf(mesh, 4));
  runFor(mesh, 15_000);
  for (const index of [3, 4]) boot(hostOf(mesh, index));
  runFor(mesh, 40_000);
  cutPower(hostOf(mesh, 5));
  runFor(mesh, 30_000);
  expect(told(mesh)).toEqual([FAILED[0]]);
  addTarget(mesh, 'chat');
  runFor(mesh, 15_000);
  expect(told(mesh)).toEqual([...FAILED, 'firing: h5 has failed']);
  expect(told(mesh, 'chat')).toEqual(['firing: h5 has failed']);
});

it.each([
  ['reaches the receiver', false, ['firing: h1 has failed', 'resolved: h1 has failed']],
  ['reaches nothing', true, []],
])('each side of a partition tells once, if the smaller one %s', (_, isOffline, ofSmaller) => {
  const mesh = watchedMesh();
  const cut = hostOf(mesh, 3);
  if (isOffline) mesh.world.outside.offline.add(cut);
  split(mesh, mesh.hosts.slice(0, 2), [cut]);
  runFor(mesh, 50_000);
  heal(mesh);
  mesh.world.outside.offline.clear();
  runFor(mesh, 120_000);
  const all = received(mesh).flatMap(({ message }) => [
    ...new Set(message.items.map(({ state, text }) => `${state}: ${text.replace('h2', 'h1')}`)),
  ]);
  expect(all.sort()).toEqual([...FAILED, ...ofSmaller].sort());
  atRest(mesh, 10_000);
});

it('a watcher is called once in each period while any host lives, and the calls write nothing', () => {
  const mesh = watchedMesh();
  addTarget(mesh, 'pulse', { kind: 'watcher', everyMs: 10_000 });
  runFor(mesh, 60_000);
  expect(received(mesh, 'pulse').length).toBe(6);
  expect(dutyRows(hostOf(mesh, 1))).toEqual([]);
  for (let count = 0; count < 2; count++) {
    cutPower(received(mesh, 'pulse').at(-1)!.host);
    runFor(mesh, 40_000);
  }
  const times = [...received(mesh, 'pulse').map(({ at }) => at), mesh.world.now];
  expect(Math.max(...times.slice(1).map((at, index) => at - times[index]!))).toBeLessThan(20_000);
  expect(received(mesh, 'pulse').flatMap(({ message }) => message.items)).toEqual([]);
});

it('a deploy, an update and the restart of an agent are not told, but an agent that stays away is', () => {
  const mesh = watchedMesh([service('app:slow-3', 3)]);
  deploy(mesh, hostOf(mesh, 1), service('app:slow-4', 3));
  runFor(mesh, 40_000);
  stopAgent(hostOf(mesh, 3));
  runFor(mesh, 20_000);
  startAgent(hostOf(mesh, 3));
  runFor(mesh, 20_000);
  expect(told(mesh)).toEqual([]);
  killAgent(hostOf(mesh, 3));
  awaitTold(mesh, 1, 10_000);
  cutPower(hostOf(mesh, 3));
  runFor(mesh, 100_000);
  expect(told(mesh)).toEqual(['firing: h3 is not responding', FAILED[0], FAILED[0]]);
  const [, atFirst, settled] = received(mesh).map(({ message }) => message.items[0]?.done);
  expect([atFirst, settled]).toEqual([
    'its task is not running anywhere else yet',
    'its task is running on another host',
  ]);
});

const NOWHERE = { Placement: { Constraints: ['node.labels.disk==ssd'] } };
const failing = (FailureAction: 'pause' | 'rollback'): ServiceSpec => ({
  ...service('app:fail-1', 2),
  UpdateConfig: { FailureAction },
});

it.each<[string, ServiceSpec]>([
  ['other keeps crashing', service('other:fail-2')],
  ['other runs 0 of 1 task', withTask(service('other:1'), NOWHERE)],
  ['migrate.1 has failed', service('migrate:fail-1')],
  ['the update of app has stopped', failing('pause')],
  ['the update of app has failed', failing('rollback')],
])('"%s" is told once, and ends with the service', (text, spec) => {
  const mesh = watchedMesh([service('app:1', 2)]);
  runFor(mesh, 10_000);
  deploy(mesh, hostOf(mesh, 1), spec);
  runFor(mesh, 100_000);
  const texts = received(mesh).map(({ message }) => message.items.map((item) => item.text));
  expect(texts).toEqual([expect.arrayContaining([text])]);
  commandOk(mesh, hostOf(mesh, 1), { command: 'removeServices', services: [spec.Name] });
  awaitTold(mesh, 2, 30_000);
  expect(received(mesh)[1]?.message.items[0]).toMatchObject({
    state: 'resolved',
    done: `${spec.Name} was removed`,
  });
});

it('each update that is rolled back is told, and only a good one ends the incident', () => {
  const mesh = watchedMesh([service('app:1')]);
  for (const tag of ['fail-1', 'fail-2', '2']) {
    runFor(mesh, 40_000);
    deploy(mesh, hostOf(mesh, 1), { ...service(`app:${tag}`), UpdateConfig: { FailureAction: 'rollback' } });
  }
  awaitTold(mesh, 3, 60_000);
  expect(told(mesh)).toEqual(
    ['firing', 'firing', 'resolved'].map((state) => `${state}: the update of app has failed`),
  );
});

it('a job that fails at each tick is told once, and is over when a run succeeds, however busy it is', () => {
  const job = (Image: string): ServiceSpec => ({
    Name: 'report',
    TaskTemplate: { ContainerSpec: { Image, Labels: { [SCHEDULE_LABEL]: '*/10 * * * * *' } } },
    Mode: { ReplicatedJob: { TotalCompletions: 1 } },
  });
  const mesh = watchedMesh([job('report:fail-2')]);
  runFor(mesh, 60_000);
  deploy(mesh, hostOf(mesh, 1), job('report:ok-7'));
  runFor(mesh, 60_000);
  expect(told(mesh)).toEqual(['firing: the job report has failed', 'resolved: the job report has failed']);
});

it('a domain without a certificate is told', () => {
  const mesh = watchedMesh([{ ...service('app:1'), Labels: { [DOMAINS_LABEL]: '*.a.test:80' } }]);
  runFor(mesh, 20_000);
  expect(told(mesh)).toEqual(['firing: *.a.test has no valid certificate']);
});

it('a nearly full disk is not called well when its host dies', () => {
  const mesh = watchedMesh();
  const disks = [{ usedBytes: 92, freeBytes: 8 }];
  hostOf(mesh, 3).agent?.loop.post({ kind: 'load', cpuMille: 0, memoryMille: 0, disks });
  awaitTold(mesh, 1, 30_000);
  cutPower(hostOf(mesh, 3));
  runFor(mesh, 60_000);
  expect(told(mesh)).toEqual(['firing: the disk of h3 is 92 % full', FAILED[0]]);
});

it('a disk that has flapped around the limit is told again when it is full', () => {
  const mesh = watchedMesh();
  for (const usedBytes of [90, 89, 90, 99]) {
    const disks = [{ usedBytes, freeBytes: 100 - usedBytes }];
    hostOf(mesh, 3).agent?.loop.post({ kind: 'load', cpuMille: 0, memoryMille: 0, disks });
    runFor(mesh, 30_000);
  }
  expect(told(mesh).slice(2)).toEqual([90, 99].map((used) => `firing: the disk of h3 is ${used} % full`));
});

it('a task that would find no room after the loss of a host is told, but not one that is pinned', () => {
  const big = (replicas: number) =>
    withTask(service('big:1', replicas), { Resources: { Reservations: { MemoryBytes: 600e6 } } });
  const pinned = withTask(service('pin:1'), { Placement: { Constraints: ['node.hostname==h1'] } });
  const mesh = watchedMesh([big(3), pinned], { memoryBytes: 1e9 });
  runFor(mesh, 40_000);
  expect(listProblems(stateOf(hostOf(mesh, 2)))).toMatchObject([
    { kind: 'no-room', subject: { name: 'big' } },
  ]);
  deploy(mesh, hostOf(mesh, 1), big(2));
  runFor(mesh, 60_000);
  expect(told(mesh).map((line) => line.replace(/\d/g, 'N'))).toEqual([
    'firing: big.N would find no host to run on if hN failed',
    'resolved: big.N would find no host to run on if hN failed',
  ]);
});

it('many problems at once make one message, and the row stays within its limit', () => {
  const many = Array.from({ length: 90 }, (_, at) => service(`${'x'.repeat(50)}${at}:1`));
  const mesh = watchedMesh([], { hosts: 1 });
  deploy(mesh, hostOf(mesh, 1), ...many.map((spec) => withTask(spec, NOWHERE)));
  runFor(mesh, 45_000);
  expect(received(mesh).map(({ message }) => message.items.at(-1)?.text)).toEqual([
    expect.stringMatching(/and \d+ more$/),
  ]);
  expect(hostOf(mesh, 1).agent?.process.logs.filter(({ level }) => level === 'error')).toEqual([]);
});

it('workers do no duty and hold the same rows, and a worker cannot silence alerts', () => {
  const mesh = watchedMesh([], { hosts: 4, workers: ['h4'] });
  const failure = { tries: 1, error: '', at: Math.floor(stateOf(hostOf(mesh, 4)).wall), pauseMs: 1e9 };
  const { id } = [...stateOf(hostOf(mesh, 1)).table.rows.values()].find(({ group }) => group === 'Object')!;
  writeRow(stateOf(hostOf(mesh, 4)), 'duty', 'delivery ops', 'turn', {
    of: id,
    turn: 99,
    seen: {},
    memory: null,
    failure,
  });
  runFor(mesh, 3_000);
  expect(dutyRows(hostOf(mesh, 1)).length).toBe(1);
  cutPower(hostOf(mesh, 3));
  awaitTold(mesh, 1, 10_000);
  boot(hostOf(mesh, 3));
  awaitTold(mesh, 2, 40_000);
  expect(told(mesh)).toEqual(FAILED);
  atRest(mesh, 10_000);
});

it('a mesh without a target does no duty', () => {
  const mesh = releaseMesh();
  cutPower(hostOf(mesh, 3));
  runFor(mesh, 30_000);
  expect(alive(mesh).flatMap((host) => [...dutyRows(host), ...stateOf(host).duties.held])).toEqual([]);
});
