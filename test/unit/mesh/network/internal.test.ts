/** A service whose networks are all internal runs only where a firewall keeps it in (rule D10). */
import { expect, it } from 'vitest';
import { parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { addHost, type Mesh, runFor } from '../../../../sim/mesh/mesh.ts';
import { load } from '../../compose/load-text.ts';
import { deploying, usersMesh } from '../users.ts';

const range = parseAddressRange('10.208.0.0/21')!;

const file = (networks = 'back', mode = 'global') =>
  load(`services: {db: {image: db, networks: [${networks}], deploy: {mode: ${mode}}}}
networks: {back: {internal: true}, front: {}}`).services;

function tasksOn(mesh: Mesh): number[] {
  runFor(mesh, 30_000);
  return mesh.hosts.map(({ engine }) => running(engine).length);
}

/** h2 has no overlay network. */
function mixedMesh() {
  const world = usersMesh(1, { range });
  delete world.mesh.options.range;
  addHost(world.mesh);
  runFor(world.mesh, 10_000);
  return world;
}

it('gets no task on a host without the overlay network, unless one of its networks leads outside', () => {
  const { mesh, tell } = mixedMesh();
  expect(tell(deploying('st', file()))).toBe('');
  expect(tasksOn(mesh)).toEqual([1, 0]);
  expect(tell(deploying('st', file('back, front')))).toBe('');
  expect(tasksOn(mesh)).toEqual([1, 1]);
});

it('stays where an earlier release has put it, until a deploy is confirmed', () => {
  const { mesh, tell } = mixedMesh();
  expect(tell(deploying('st', file(), { exact: true }))).toBe('');
  expect(tell(deploying('st', file()))).toMatch(/h2 has no overlay network.*internal: true/);
  expect(tasksOn(mesh)).toEqual([1, 1]);
  expect(tell(deploying('st', file(), { confirm: 'all' }))).toBe('');
  expect(tasksOn(mesh)).toEqual([1, 0]);
});

it('keeps its containers, and needs no consent, where every host has the overlay network', () => {
  const { mesh, tell } = usersMesh(2, { range });
  tell(deploying('st', file(), { exact: true }));
  runFor(mesh, 30_000);
  expect(tell(deploying('st', file()))).toBe('');
  runFor(mesh, 30_000);
  expect(mesh.hosts.map(({ engine }) => engine.started.length)).toEqual([1, 1]);
});

it('needs consent in a mesh where it would only wait', () => {
  const { mesh, tell } = usersMesh(1);
  expect(tell(deploying('st', file('back', 'replicated')))).toContain('h1 has no overlay network');
  tell(deploying('st', file('back', 'replicated'), { confirm: 'all' }));
  expect(tasksOn(mesh)).toEqual([0]);
});
