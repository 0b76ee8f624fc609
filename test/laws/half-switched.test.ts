/** A switch of volumes fails after one task has switched. Both copies then have later writes (rule D20). */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { overallStatus } from '../../protocol/views/overview/status.ts';
import { listProblems } from '../../protocol/views/problems/index.ts';
import { die, running } from '../../sim/engine/engine.ts';
import { type Host, killAgent } from '../../sim/machine/host.ts';
import { type Mesh, runFor, stateOf } from '../../sim/mesh/mesh.ts';
import { releaseMesh } from '../unit/mesh/releases.ts';
import { begin, containersOf, reboot } from '../unit/mesh/whole/stack.ts';
import {
  CONFIRMED,
  db,
  deploy,
  deployConfirmed,
  image,
  mountedIn,
  POLICIES,
  said,
  TWO_REPLICAS,
  withOwnVolumes,
} from './switches.ts';

const MODES = [TWO_REPLICAS, { Mode: { Global: {} } }];
const FAULTS = ['refused', 'crashes'];

/** The first task switches to `new`. Then the other host begins to have this fault with the new image. */
function halfSwitched(more: Partial<ServiceSpec>, fault: string): Mesh {
  const mesh = releaseMesh(2, { image });
  if (more.Mode === TWO_REPLICAS.Mode) withOwnVolumes(mesh);
  deploy(mesh, [db('good', 'old', more)]);
  for (const { engine } of mesh.hosts)
    for (const volume of [...engine.volumes.keys()]) engine.volumes.set(volume.replace('old', 'new'), 0);
  begin(mesh, [db('2', 'new', more)], CONFIRMED);
  const hasSwitched = ({ engine }: Host): boolean =>
    [...engine.containers.values()].some(({ plan }) => plan.image === 'db:2');
  while (!mesh.hosts.some(hasSwitched)) runFor(mesh, 100);
  const { engine } = mesh.hosts.find((host) => !hasSwitched(host))!;
  engine.world = { ...engine.world, image: (name) => image(name.replace(':2', `:${fault}`)) };
  runFor(mesh, 120_000);
  return mesh;
}

const casesOf = (...policies: Partial<ServiceSpec>[]) =>
  MODES.flatMap((mode) =>
    policies.flatMap((policy) => FAULTS.map((fault) => [fault, { ...mode, ...policy }] as const)),
  );
/** No policy undoes a release that has written data. */
const CASES = casesOf(...Object.values(POLICIES));

const copiesIn = (mesh: Mesh): string[] =>
  mountedIn(mesh)
    .map((volume) => volume.slice(0, 3))
    .sort();

it.each(CASES)('a retry needs a stop, and spares the task that has switched: %s, %j', (fault, more) => {
  const mesh = halfSwitched(more, fault);
  expect(deploy(mesh, [db('3', 'new', more)])).toMatch(/except for s_db\.\w+, whose data is already there/);
  expect(copiesIn(mesh)).toEqual(['new', 'old']);
  said(mesh, { command: 'stop', names: ['s_db'] });
  deploy(mesh, [db('3', 'new', more)]);
  expect(copiesIn(mesh)).toEqual(['new', 'new']);
});

it.each(CASES)('the previous file needs consent: %s, %j', (fault, more) => {
  const mesh = halfSwitched(more, fault);
  const refusal = deploy(mesh, [db('good', 'old', more)]);
  expect(refusal).toContain('lacks the later writes to new');
  expect(refusal).toContain('save any writes that are only in old');
  expect(refusal).toMatch(/except for s_db\.\w+, whose data is already there/);
  expect(copiesIn(mesh)).toEqual(['new', 'old']);
  deployConfirmed(mesh, [db('good', 'old', more)]);
  expect(copiesIn(mesh)).toEqual(['old', 'old']);
});

it('the offer of a rollback names the volume of each replica', () => {
  const mesh = halfSwitched({ ...TWO_REPLICAS, ...POLICIES.pauses }, 'crashes');
  expect(JSON.stringify(overallStatus(stateOf(mesh.hosts[0]!)))).toContain('the writes to new, new.2,');
});

it.each(CASES)('both copies count while the host of the switched task is away: %s, %j', (fault, more) => {
  const mesh = halfSwitched(more, fault);
  const hasSwitched = ({ engine }: Host): boolean =>
    running(engine).some(({ name }) => engine.containers.get(name)!.plan.image === 'db:2');
  mesh.hosts.sort((a, b) => Number(hasSwitched(a)) - Number(hasSwitched(b)));
  killAgent(mesh.hosts[1]!);
  runFor(mesh, 120_000);
  expect(deploy(mesh, [db('3', 'new', more)])).toMatch(/except for s_db\.\w+, whose data is already there/);
  expect(deploy(mesh, [db('good', 'old', more)])).toContain('lacks the later writes to new');
  const status = JSON.stringify(listProblems(stateOf(mesh.hosts[0]!)));
  expect(status).toContain('the writes to new');
  expect(status).toContain('some of its data is still in old');
});

it.each(CASES)('each task returns to its copy after a reboot and after a stop: %s, %j', (fault, more) => {
  const mesh = halfSwitched(more, fault);
  const before = mountedIn(mesh);
  reboot(mesh);
  expect(mountedIn(mesh)).toEqual(before);
  said(mesh, { command: 'stop', names: ['s_db'] });
  runFor(mesh, 900_000);
  said(mesh, { command: 'start', names: ['s_db'] });
  runFor(mesh, 60_000);
  expect(mountedIn(mesh)).toEqual(before);
  expect(deploy(mesh, [db('3', 'new', more)])).toContain('whose data is already there');
});

/** Two replicas run on `old`, and their host has the copies. */
function beforeSwitch(): Mesh {
  const mesh = withOwnVolumes(releaseMesh(1, { image }));
  deploy(mesh, [db('good', 'old', TWO_REPLICAS)]);
  for (const volume of ['new', 'new.2']) mesh.hosts[0]!.engine.volumes.set(volume, 0);
  return mesh;
}

it('a stop during a switch that has not failed lets all tasks switch', () => {
  const mesh = beforeSwitch();
  deploy(mesh, [db('2', 'new', { ...TWO_REPLICAS, UpdateConfig: { Parallelism: 1, Delay: 300e9 } })]);
  expect(copiesIn(mesh)).toEqual(['new', 'old']);
  said(mesh, { command: 'stop', names: ['s_db'] });
  said(mesh, { command: 'start', names: ['s_db'] });
  expect(copiesIn(mesh)).toEqual(['new', 'new']);
});

it.each(FAULTS)('a replica that the failed release adds has not switched: %s', (fault) => {
  const mesh = beforeSwitch();
  const three = { Mode: { Replicated: { Replicas: 3 } } };
  deployConfirmed(mesh, [db(fault, 'new', three)]);
  runFor(mesh, 400_000);
  expect(deploy(mesh, [db('3', 'new', three)])).toContain('old may have later writes');
  expect(deploy(mesh, [db('good', 'old', TWO_REPLICAS)])).not.toContain('shoal stop');
  expect(mountedIn(mesh).sort()).toEqual(['old', 'old.2']);
});

/** Two replicas share `old`. In a confirmed switch the first gets `new`, and the second has this fault. */
function halfSwitchedShared(more: Partial<ServiceSpec>, fault: string): Mesh {
  const mesh = releaseMesh(1, { image });
  const { engine } = mesh.hosts[0]!;
  deploy(mesh, [db('good', 'old', more)]);
  engine.volumes.set('new', 0);
  begin(mesh, [db('2', 'new', more)], CONFIRMED);
  while (!mountedIn(mesh).includes('new')) runFor(mesh, 100);
  engine.world = { ...engine.world, image: (name) => image(name.replace(':2', `:${fault}`)) };
  runFor(mesh, 120_000);
  return mesh;
}

const SHARED_CASES = CASES.filter(([, { Mode }]) => Mode === TWO_REPLICAS.Mode);

it.each(SHARED_CASES)('no way out hides the writes to either shared volume: %s, %j', (fault, more) => {
  const mesh = halfSwitchedShared(more, fault);
  const status = JSON.stringify(listProblems(stateOf(mesh.hosts[0]!)));
  expect(status).toContain('the writes to new');
  expect(status).toContain('some of its data is still in old');
  const retry = deploy(mesh, [db('3', 'new', more)]);
  expect(retry).toContain('save any writes that are only in new');
  expect(retry).toMatch(/bring new up to date from old, and keep what s_db\.\d has written to new/);
  const back = deploy(mesh, [db('good', 'old', more)]);
  expect(back).toContain('lacks the later writes to new');
  expect(back).toMatch(/bring old up to date from new, and keep what s_db\.\d has written to old/);
  expect(retry + back).not.toContain('already there');
  expect(mountedIn(mesh).sort()).toEqual(['new', 'old']);
  said(mesh, { command: 'stop', names: ['s_db'] });
  deploy(mesh, [db('3', 'new', more)]);
  expect(mountedIn(mesh)).toEqual(['new', 'new']);
});

it.each(SHARED_CASES)('after a stop, no replica leaves the shared copy alone: %s, %j', (fault, more) => {
  const mesh = releaseMesh(1, { image });
  const { engine } = mesh.hosts[0]!;
  deploy(mesh, [db('good', 'old', more)]);
  said(mesh, { command: 'stop', names: ['s_db'] });
  engine.volumes.set('new', 0);
  begin(mesh, [db('2', 'new', more)], CONFIRMED);
  while (containersOf(mesh).length < 2) runFor(mesh, 100);
  engine.world = { ...engine.world, image: (name) => image(name.replace(':2', `:${fault}`)) };
  die(engine, running(engine)[1]!.name, 1);
  for (let second = 0; second < 200; second++) {
    runFor(mesh, 1_000);
    expect(mountedIn(mesh)).not.toContain('old');
  }
  expect(deploy(mesh, [db('good', 'old', more)])).toContain('`shoal stop s_db`');
  expect(mountedIn(mesh)).toContain('new');
  expect(mountedIn(mesh)).not.toContain('old');
});
