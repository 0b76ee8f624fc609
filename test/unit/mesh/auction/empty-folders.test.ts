/** A task does not get an empty folder in place of the files that it has read on another host (rule D25). */
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { boot, cutPower } from '../../../../sim/machine/host.ts';
import { commandOk, deploy, type Mesh, runFor, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { fixesText } from '../advice.ts';
import { hostOf, readyMesh } from '../scenario.ts';

const MEDIA = 'path:/srv/media';
const Mounts = [{ Type: 'bind', Source: '/srv/media', Target: '/srv', ReadOnly: true }];
const reader = (name: string, ...Constraints: string[]): ServiceSpec =>
  serviceSpec(name, 1, {
    TaskTemplate: { ContainerSpec: { Image: 'web:1', Mounts }, Placement: { Constraints } },
  });
const counts = (mesh: Mesh): number[] => mesh.hosts.map(({ engine }) => running(engine).length);
const problemOf = (mesh: Mesh) =>
  listProblems(stateOf(hostOf(mesh, 2))).find(({ kind }) => kind === 'tasks-missing');

const setAvailabilityOf = (mesh: Mesh, host: string, availability: 'drain' | 'pause' | 'active') =>
  commandOk(mesh, hostOf(mesh, 2), { command: 'setAvailability', host, availability });

function setAvailability(mesh: Mesh, availability: 'drain' | 'active'): void {
  setAvailabilityOf(mesh, 'h1', availability);
  runFor(mesh, 70_000);
}

/** The task runs on h1, which has files. Then h2 gets an empty folder, unless it is to lack the path. */
function serving(onSecond: 'empty' | 'missing' = 'empty'): Mesh {
  const mesh = readyMesh(2);
  const { engine } = hostOf(mesh, 2);
  engine.lacks.add(MEDIA);
  deploy(mesh, hostOf(mesh, 1), reader('files'));
  runFor(mesh, 5_000);
  if (onSecond === 'empty') {
    engine.lacks.clear();
    engine.emptyFolders.add(MEDIA);
  }
  runFor(mesh, 15_000);
  return mesh;
}

it.each(['empty', 'missing'] as const)('a drain leaves the task waiting if the folder is %s', (onSecond) => {
  const mesh = serving(onSecond);
  setAvailability(mesh, 'drain');
  expect(counts(mesh)).toEqual([0, 0]);
  expect(problemOf(mesh)?.fixes?.[0]?.command).toBe('shoal host activate h1');
  expect(fixesText(problemOf(mesh))).not.toContain('mkdir');
  setAvailability(mesh, 'active');
  expect(counts(mesh)).toEqual([1, 0]);
});

it('the task waits for a host that has lost power, and returns to it', () => {
  const mesh = serving();
  cutPower(hostOf(mesh, 1));
  runFor(mesh, 70_000);
  expect(counts(mesh)[1]).toBe(0);
  expect(problemOf(mesh)?.cause).toContain('/srv/media is empty, but has files on h1');
  expect(fixesText(problemOf(mesh))).toMatch(/bring h1 back.*copy the files of \/srv\/media to h2/);
  boot(hostOf(mesh, 1));
  runFor(mesh, 30_000);
  expect(counts(mesh)).toEqual([1, 0]);
});

it.each([
  ['the files are copied', (mesh: Mesh) => hostOf(mesh, 2).engine.emptyFolders.clear()],
  ['both folders are empty', (mesh: Mesh) => hostOf(mesh, 1).engine.emptyFolders.add(MEDIA)],
])('the waiting task starts once %s', (_, change) => {
  const mesh = serving();
  setAvailability(mesh, 'drain');
  change(mesh);
  runFor(mesh, 20_000);
  expect(counts(mesh)).toEqual([0, 1]);
});

it.each([
  ['a global service', { ...reader('each'), Mode: { Global: {} } }],
  ['a service that may not run on the host with the files', reader('other', 'node.hostname==h2')],
])('%s starts on the empty folder', (_, spec) => {
  const mesh = serving();
  deploy(mesh, hostOf(mesh, 1), spec);
  runFor(mesh, 15_000);
  expect(counts(mesh)[1]).toBe(1);
});

const mounting = (name: string, replicas: number, mount: object): ServiceSpec =>
  serviceSpec(name, replicas, { TaskTemplate: { ContainerSpec: { Image: 'web:1', Mounts: [mount] } } });
const onEachHost = (spec: ServiceSpec): ServiceSpec => ({ ...spec, Mode: { Global: {} } });

/** h2 has an empty folder from the start. */
function withEmptySecond(...specs: ServiceSpec[]): Mesh {
  const mesh = readyMesh(2);
  hostOf(mesh, 2).engine.emptyFolders.add(MEDIA);
  setAvailabilityOf(mesh, 'h2', 'pause');
  for (const spec of specs) deploy(mesh, hostOf(mesh, 1), spec);
  runFor(mesh, 25_000);
  setAvailabilityOf(mesh, 'h2', 'active');
  runFor(mesh, 15_000);
  return mesh;
}

it('a reader heals on the empty folder if a global service writes it', () => {
  const writer = onEachHost(mounting('writer', 1, { ...Mounts[0], ReadOnly: false }));
  const mesh = withEmptySecond(writer, reader('files'));
  expect(counts(mesh)).toEqual([2, 1]);
  cutPower(hostOf(mesh, 1));
  runFor(mesh, 70_000);
  expect(counts(mesh)[1]).toBe(2);
});

it("a global service's files on a lost host keep no other service waiting", () => {
  const mesh = withEmptySecond(onEachHost(reader('each')));
  cutPower(hostOf(mesh, 1));
  runFor(mesh, 70_000);
  deploy(mesh, hostOf(mesh, 2), reader('files'));
  runFor(mesh, 15_000);
  expect(counts(mesh)[1]).toBe(2);
});

it('a volume that binds a folder may begin in an empty one', () => {
  const DriverConfig = { Name: 'local', Options: { type: 'none', o: 'bind', device: '/srv/media' } };
  const mount = { Type: 'volume', Source: 'rows', Target: '/data', VolumeOptions: { DriverConfig } };
  const mesh = withEmptySecond(mounting('db', 1, mount));
  expect(counts(mesh)).toEqual([1, 0]);
  cutPower(hostOf(mesh, 1));
  runFor(mesh, 70_000);
  commandOk(mesh, hostOf(mesh, 2), { command: 'forgetVolume', volume: 'rows', host: 'h1' });
  runFor(mesh, 30_000);
  expect(counts(mesh)[1]).toBe(1);
});

it('the waiting task starts once the lost host is removed', () => {
  const mesh = serving();
  cutPower(hostOf(mesh, 1));
  runFor(mesh, 70_000);
  commandOk(mesh, hostOf(mesh, 2), { command: 'removeHost', host: 'h1' });
  runFor(mesh, 30_000);
  expect(counts(mesh)[1]).toBe(1);
});
