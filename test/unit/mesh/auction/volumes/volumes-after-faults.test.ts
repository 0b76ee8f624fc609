/** A task finds its data after a partition, a move, a leave, or a failed update (rules D23, D8). */
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../../protocol/base/contract/spec.ts';
import { hostState } from '../../../../../protocol/membership/verdict/view.ts';
import { halt, running } from '../../../../../sim/engine/engine.ts';
import { cutPower, type Host } from '../../../../../sim/machine/host.ts';
import {
  commandOk,
  deploy,
  heal,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../../../sim/mesh/mesh.ts';
import { BROKEN, imageModel } from '../../../../../sim/workload/images.ts';
import { atRest, hostOf, readyMesh } from '../../scenario.ts';

const db = (name = 'db', Image = 'web:1'): ServiceSpec =>
  serviceSpec(name, 1, {
    TaskTemplate: { ContainerSpec: { Image, Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] } },
  });

const runners = (mesh: Mesh): Host[] => mesh.hosts.filter(({ engine }) => running(engine).length > 0);
const namesOf = (hosts: Host[]): string[] => hosts.map(({ name }) => name);

/** Moves the volume to another one of these hosts, and returns that host. */
function move(mesh: Mesh, among: Host[]): Host {
  const from = among.find(({ engine }) => engine.volumes.has('data'))!;
  const to = among.find((host) => host !== from)!;
  from.engine.frozen.add('data');
  for (const { name } of running(from.engine)) halt(from.engine, name);
  to.engine.volumes.set('data', mesh.world.now);
  commandOk(mesh, from, { command: 'moveVolumes', moved: ['data'], host: to.id });
  runFor(mesh, 5_000);
  from.engine.frozen.clear();
  return to;
}

it('a deploy on a host that is cut off does not undo a move on the other side', () => {
  const mesh = readyMesh(3);
  const [alone, most] = [hostOf(mesh, 1), mesh.hosts.slice(1)];
  split(mesh, [alone], most);
  runFor(mesh, 15_000);
  deploy(mesh, hostOf(mesh, 2), db());
  runFor(mesh, 3_000);
  const to = move(mesh, most);
  deploy(mesh, alone, db('tool'));
  heal(mesh);
  atRest(mesh, 60_000);
  expect(namesOf(runners(mesh))).toEqual([to.name]);
});

/** Lets the home of a new volume leave while its task starts, which takes a second there. */
function leaveWhileStarting(): { mesh: Mesh; home: Host; other: Host } {
  const mesh = readyMesh(2, { image: () => ({ startMs: 1_000 }) });
  deploy(mesh, hostOf(mesh, 1), db());
  const isStarting = ({ engine }: Host): boolean => engine.busy.size > 0;
  runUntilTrue(mesh, 5_000, () => mesh.hosts.some(isStarting));
  const home = mesh.hosts.find(isStarting)!;
  const other = mesh.hosts.find((host) => host !== home)!;
  other.engine.images.add('web:1');
  commandOk(mesh, home, { command: 'leave', force: true });
  return { mesh, home, other };
}

it('a volume that its home creates while it leaves is not created a second time', () => {
  const { mesh, home } = leaveWhileStarting();
  runFor(mesh, 20_000);
  expect(namesOf(mesh.hosts.filter(({ engine }) => engine.volumes.has('data')))).toEqual([home.name]);
});

it('another host creates the volume if its home has left without it', () => {
  const { mesh, home, other } = leaveWhileStarting();
  runUntilTrue(mesh, 200, () => hostState(stateOf(other), home.id) === 'left');
  cutPower(home);
  runFor(mesh, 20_000);
  expect(namesOf(runners(mesh))).toEqual([other.name]);
});

it('a task that has rolled back after a failed update follows its volume to another host', () => {
  const mesh = readyMesh(3, { image: imageModel });
  deploy(mesh, hostOf(mesh, 1), db());
  atRest(mesh, 8_000);
  deploy(mesh, hostOf(mesh, 1), db('db', BROKEN));
  runFor(mesh, 15_000);
  const to = move(mesh, mesh.hosts);
  runFor(mesh, 10_000);
  expect(namesOf(runners(mesh))).toEqual([to.name]);
  expect([...to.engine.containers.values()].map(({ plan }) => plan.image)).toEqual(['web:1']);
});
