/** A host that is cut off does not report the end of its own failure (rule U6). */
import { expect, it } from 'vitest';
import { commandOk, heal, type Mesh, runFor, split } from '../../../../sim/mesh/mesh.ts';
import { releaseMesh } from '../releases.ts';
import { hostOf } from '../scenario.ts';

function meshWithTarget(hosts: number): Mesh {
  const mesh = releaseMesh(hosts);
  const value = { kind: 'webhook', url: 'https://ops.test/' };
  commandOk(mesh, hostOf(mesh, 1), { command: 'putObject', type: 'target', name: 'ops', value });
  runFor(mesh, 6_000);
  return mesh;
}

const statesOf = (mesh: Mesh, host: string): string[] =>
  mesh.world.outside.received
    .flatMap(({ message }) => message.items)
    .filter(({ kind, subject }) => kind === 'host-failed' && subject?.name === host)
    .map(({ state }) => state);

it.each([
  [2, 1],
  [3, 1],
  [5, 2],
])('of %i hosts, %i that are cut off again after a short heal do not end their failure', (hosts, lost) => {
  const mesh = meshWithTarget(hosts);
  for (let count = 0; count < 2; count++) {
    split(mesh, mesh.hosts.slice(0, lost), mesh.hosts.slice(lost));
    runFor(mesh, 50_000);
    expect(statesOf(mesh, 'h1')).toEqual(['firing']);
    heal(mesh);
    runFor(mesh, 10_000);
  }
  runFor(mesh, 40_000);
  expect(statesOf(mesh, 'h1')).toEqual(['firing', 'resolved']);
});

it.each([1, 2, 3])(
  'the last message about host %i says that it has failed, whenever it is cut off again',
  (number) => {
    for (let healedMs = 18_000; healedMs <= 25_000; healedMs += 700) {
      const mesh = meshWithTarget(3);
      const lost = hostOf(mesh, number);
      const others = mesh.hosts.filter((host) => host !== lost);
      split(mesh, [lost], others);
      runFor(mesh, 30_000);
      heal(mesh);
      runFor(mesh, healedMs);
      split(mesh, [lost], others);
      // The first cut outlasts the memory of an ended incident.
      runFor(mesh, healedMs === 18_000 ? 16 * 60_000 : 30_000);
      expect(statesOf(mesh, lost.name).at(-1), `after ${healedMs} ms`).toBe('firing');
    }
  },
);
