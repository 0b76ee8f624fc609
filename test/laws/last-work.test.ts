/** Law: a container has its networks and their names until it has ended, whatever ends it (rule L15). */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { INTERNAL_NETWORK_OPTION } from '../../protocol/base/formats/labels.ts';
import { alive, type Mesh, runFor } from '../../sim/mesh/mesh.ts';
import { begin, deployFile, on, order, overlayMesh, service } from '../unit/mesh/whole/stack.ts';
import { draw } from './projects.ts';
import { areConnected, reaches, type Task, tasksAround } from './whole/clients.ts';

const STEP_MS = 100;

const tasksOf = (mesh: Mesh, image: string): Task[] =>
  tasksAround(mesh, alive(mesh)[0]!).filter(({ plan }) => plan.image.startsWith(image));

function specOf(image: string, network: string, host: number, graceS = 10): ServiceSpec {
  const spec = service(image, undefined, on(network));
  spec.TaskTemplate.Placement = { Constraints: [`node.hostname==h${host}`] };
  spec.TaskTemplate.ContainerSpec.StopGracePeriod = graceS * 1e9;
  return spec;
}

/** Another stack has a `db` too, so the name depends on who asks. */
function started(services: ServiceSpec[], stopMs = 3_000, seed = 1): Mesh {
  const mesh = overlayMesh({ seed, image: (name) => (name.startsWith('app') ? { stopMs } : {}) });
  begin(mesh, [{ ...service('other:1'), Name: 'other_db' }], { stack: 'other' });
  expect(deployFile(mesh, services)).toBe(true);
  runFor(mesh, 5_000);
  return mesh;
}

const ENDS: Record<string, (mesh: Mesh, db: ServiceSpec, app: ServiceSpec) => unknown> = {
  'service rm': (mesh) => order(mesh, { command: 'removeServices', services: ['s_app'] }),
  'a prune': (mesh, db) => begin(mesh, [db]),
  stop: (mesh) => order(mesh, { command: 'stop', names: ['s_app'] }),
  'scaling to 0': (mesh, db, app) => begin(mesh, [db, { ...app, Mode: { Replicated: { Replicas: 0 } } }]),
  'a release on another network': (mesh, db) => begin(mesh, [db, specOf('app:2', 'front', 1, 1)]),
  'such a release, and then service rm': (mesh, db) => {
    begin(mesh, [db, specOf('app:2', 'front', 1, 1)]);
    runFor(mesh, 1_000);
    order(mesh, { command: 'removeServices', services: ['s_app'] });
  },
};

const stories = fc.record({
  dbHost: fc.constantFrom(1, 2),
  graceS: fc.constantFrom(5, 10, 40),
  // The last one is killed.
  stopMs: fc.constantFrom(1_000, 4_000, 1e9),
});

/** Calls `check` at each step while the task runs, and once more when it has just ended. */
function untilEnded(mesh: Mesh, task: Task, check: (isRunning: boolean) => void): void {
  const isRunning = () => tasksOf(mesh, 'app:1').some(({ seen }) => seen.id === task.seen.id);
  for (let ms = 0; isRunning(); ms += STEP_MS) {
    expect(ms).toBeLessThan(120_000);
    check(true);
    runFor(mesh, STEP_MS);
  }
  check(false);
}

const copyOf = (task: Task): Task => ({ ...task, seen: { ...task.seen } });
const isListed = (mesh: Mesh, { seen }: Task): boolean =>
  alive(mesh).some(({ net }) => net.plan?.circles.some(({ members }) => members.includes(seen.address!)));

describe.each([1, 2, 3, 4])('with seed %i, a container reaches its database until it has ended', (seed) => {
  it.each(Object.keys(ENDS).map((name, at) => [name, at] as const))('after %s', async (name, at) => {
    const { dbHost, graceS, stopMs } = await draw(stories, seed * 100 + at);
    const [db, app] = [specOf('db:1', 'back', dbHost), specOf('app:1', 'back', 1, graceS)];
    const mesh = started([db, app], stopMs, seed);
    const [task, server] = [copyOf(tasksOf(mesh, 'app')[0]!), tasksOf(mesh, 'db')[0]!];
    ENDS[name]!(mesh, db, app);
    untilEnded(mesh, task, (isRunning) => {
      if (isRunning) expect(reaches(mesh, task, 'db', 'db')).toBe(true);
      // Its last packets close its connections.
      else if (dbHost === 2) expect(isListed(mesh, task)).toBe(true);
    });
    runFor(mesh, 60_000);
    for (const next of tasksOf(mesh, 'app:2')) expect(areConnected(next, server)).toBe(false);
    expect(isListed(mesh, task)).toBe(false);
  });
});

it('lets the containers of a removed stack reach each other until they have ended', () => {
  const mesh = started([specOf('app:1', 'back', 1), { ...specOf('app:2', 'back', 1), Name: 's_peer' }]);
  const [task, peer] = ['app:1', 'app:2'].map((image) => copyOf(tasksOf(mesh, image)[0]!));
  order(mesh, { command: 'removeStack', stack: 's' });
  runFor(mesh, 1_000);
  expect(tasksOf(mesh, 'app')).toHaveLength(2);
  expect(areConnected(task!, peer!)).toBe(true);
});

it('takes a network away at once if the container is not replaced', () => {
  const db = specOf('db:1', 'back', 1);
  const mesh = started([db, specOf('app:1', 'back', 1)]);
  const [task, server] = [tasksOf(mesh, 'app')[0]!, tasksOf(mesh, 'db')[0]!];
  begin(mesh, [db, specOf('app:1', 'front', 1)]);
  runFor(mesh, 500);
  expect(tasksOf(mesh, 'app').map(({ seen }) => seen.id)).toEqual([task.seen.id]);
  expect(areConnected(task, server)).toBe(false);
});

it('never has a network that passes on in both services', () => {
  const mesh = started([specOf('app:1', 'back', 1, 60), specOf('db:1', 'side', 1)], 1e9);
  const check = (): void => {
    for (const db of tasksOf(mesh, 'db')) expect(areConnected(tasksOf(mesh, 'app:1')[0]!, db)).toBe(false);
  };
  deployFile(mesh, [specOf('app:2', 'front', 1), specOf('db:2', 'back', 1)], { eachLook: check });
  runFor(mesh, 5_000);
  check();
});

it('keeps the container of a removed service on an internal network from reaching out', () => {
  const Networks = [{ Target: 'back', DriverOpts: { [INTERNAL_NETWORK_OPTION]: 'true' } }];
  const mesh = started([{ ...specOf('app:1', 'back', 1), Networks }]);
  const { host, seen } = tasksOf(mesh, 'app')[0]!;
  order(mesh, { command: 'removeServices', services: ['s_app'] });
  runFor(mesh, 500);
  expect(host.net.plan?.residents).toContainEqual(
    expect.objectContaining({ address: seen.address, isEnclosed: true }),
  );
});

it('gives the name of a removed service to a new one while the old container still runs', () => {
  const db = specOf('db:1', 'back', 1);
  const mesh = started([db, specOf('app:1', 'back', 1, 60)], 1e9);
  order(mesh, { command: 'removeServices', services: ['s_app'] });
  begin(mesh, [db, specOf('app:2', 'back', 1)]);
  runFor(mesh, 10_000);
  const [old, server] = [tasksOf(mesh, 'app:1')[0]!, tasksOf(mesh, 'db')[0]!];
  expect(reaches(mesh, old, 'db', 'db')).toBe(true);
  expect(reaches(mesh, server, 'app', 'app')).toBe(true);
});
