/** A failed switch of volumes never completes by itself, on whatever host it was tried (rules D8, D20). */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { SAME_HOST_LABEL } from '../../protocol/base/formats/labels.ts';
import { overallStatus } from '../../protocol/views/overview/status.ts';
import { cutPower } from '../../sim/machine/host.ts';
import { runFor, stateOf } from '../../sim/mesh/mesh.ts';
import { releaseMesh } from '../unit/mesh/releases.ts';
import { containersOf, deployFile, reboot } from '../unit/mesh/whole/stack.ts';
import {
  answerTo,
  CONFIRMED,
  db,
  deploy,
  deployConfirmed,
  homeOf,
  image,
  mountedIn,
  POLICIES,
  said,
} from './switches.ts';

function release(tag: string, source: string, more: Partial<ServiceSpec>): ServiceSpec {
  const spec = db(tag, source, more);
  if (tag === 'sick') spec.TaskTemplate.ContainerSpec['Healthcheck'] = { Test: ['CMD', 'true'] };
  return spec;
}

/** The service runs on `old`, and another host has `new`. All images work once the fault is over. */
function beforeSwitch(first: ServiceSpec) {
  const fault = { isOver: false };
  const mesh = releaseMesh(2, { image: (name) => (fault.isOver ? {} : image(name)) });
  deploy(mesh, [first]);
  mesh.hosts.findLast((host) => host !== homeOf(mesh, 'old'))!.engine.volumes.set('new', 0);
  return { mesh, fault };
}

const CASES = ['crashes', 'refused', 'sick'].flatMap((tag) =>
  Object.entries(POLICIES).map(([name, more]) => [tag, name, more] as const),
);

it.each(CASES)('db:%s on another host leaves the old volume in use, if the update %s', (tag, _, more) => {
  const { mesh, fault } = beforeSwitch(db('good', 'old', more));
  expect(deployFile(mesh, [release(tag, 'new', more)], CONFIRMED)).toBe(false);
  runFor(mesh, 30_000);
  expect(mountedIn(mesh)).toEqual(['old']);
  expect(JSON.stringify(overallStatus(stateOf(mesh.hosts[0]!)))).toContain(
    more === POLICIES.pauses ? 'still in old' : 'any writes to new stay on disk',
  );
  fault.isOver = true;
  runFor(mesh, 120_000);
  expect(mountedIn(mesh)).toEqual(['old']);
  reboot(mesh);
  expect(mountedIn(mesh)).toEqual(['old']);
  expect(deploy(mesh, [db('mended', 'new', more)])).toContain('`shoal stop s_db`');
  said(mesh, { command: 'stop', names: ['s_db'] });
  deploy(mesh, [db('mended', 'new', more)]);
  expect(mountedIn(mesh)).toEqual(['new']);
});

it('a switch to another host that works is not taken back by a later crash', () => {
  const mesh = releaseMesh(2, { image: (name) => (name === 'db:2' ? { exitMs: 100_000, exitCode: 1 } : {}) });
  deploy(mesh, [db('good', 'old')]);
  mesh.hosts.find((host) => host !== homeOf(mesh, 'old'))!.engine.volumes.set('new', 0);
  expect(deployFile(mesh, [db('2', 'new')], CONFIRMED)).toBe(true);
  runFor(mesh, 150_000);
  expect(mountedIn(mesh)).toEqual(['new']);
});

it.each([
  [60, 'running', 'new'],
  [400, 'running', 'old'],
  [400, 'stopped', 'new'],
])('a start of %i s on another host leaves a %s service on %s', (seconds, before, volume) => {
  const mesh = releaseMesh(2, {
    image: (name) => (name === 'db:sick' ? { healthyMs: seconds * 1_000 } : {}),
  });
  deploy(mesh, [db('good', 'old')]);
  mesh.hosts.find((host) => host !== homeOf(mesh, 'old'))!.engine.volumes.set('new', 0);
  if (before === 'stopped') said(mesh, { command: 'stop', names: ['s_db'] });
  deployConfirmed(mesh, [release('sick', 'new', {})]);
  runFor(mesh, 900_000);
  expect(mountedIn(mesh)).toEqual([volume]);
});

it.each(['crashes', 'sick'])('db:%s keeps trying if the host of the old volume is lost', (tag) => {
  const { mesh, fault } = beforeSwitch(db('good', 'old'));
  cutPower(homeOf(mesh, 'old'));
  runFor(mesh, 60_000);
  deployFile(mesh, [release(tag, 'new', {})], CONFIRMED);
  fault.isOver = true;
  runFor(mesh, 120_000);
  expect(mountedIn(mesh)).toEqual(['new']);
});

function sharing(tag: string, source: string): ServiceSpec {
  const spec = db(tag, source, { Mode: { Replicated: { Replicas: 2 } } });
  const [mount] = [spec.TaskTemplate.ContainerSpec.Mounts].flat();
  Object.assign(mount!, { VolumeOptions: { Labels: { [SAME_HOST_LABEL]: 'true' } } });
  return spec;
}

it.each([
  ['global', (tag: string, source: string) => db(tag, source, { Mode: { Global: {} } })],
  ['shared', sharing],
])('a reboot gives no task of a failed %s switch the new volume', (_, file) => {
  const { mesh, fault } = beforeSwitch(file('good', 'old'));
  for (const { engine } of mesh.hosts) if (file !== sharing) engine.volumes.set('new', 0);
  deployConfirmed(mesh, [file('crashes', 'new')]);
  fault.isOver = true;
  reboot(mesh);
  expect(containersOf(mesh).map(({ plan }) => plan.image)).toEqual(['db:good', 'db:good']);
});

it('a running service switches only once its user knows that a failure leaves writes behind', () => {
  const mesh = releaseMesh(2, { image });
  deploy(mesh, [db('good', 'old')]);
  homeOf(mesh, 'old').engine.volumes.set('new', 0);
  const answer = answerTo(mesh, { command: 'deploy', stack: 's', services: [db('2', 'new')] });
  expect(answer).toContain('it may go back without its new writes');
  expect(mountedIn(mesh)).toEqual(['old']);
});
