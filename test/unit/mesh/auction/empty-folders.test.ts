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

function setAvailability(mesh: Mesh, availability: 'drain' | 'active'): void {
  commandOk(mesh, hostOf(mesh, 2), { command: 'setAvailability', host: 'h1', availability });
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
