/** A host that is cut off does not report the end of its own failure (rule U6). */
import { expect, it } from 'vitest';
import { commandOk, heal, runFor, split } from '../../../../sim/mesh/mesh.ts';
import { releaseMesh } from '../releases.ts';
import { hostOf } from '../scenario.ts';

it.each([
  [2, 1],
  [3, 1],
  [5, 2],
])('of %i hosts, %i that are cut off again after a short heal do not end their failure', (hosts, lost) => {
  const mesh = releaseMesh(hosts);
  const value = { kind: 'webhook', url: 'https://ops.test/' };
  commandOk(mesh, hostOf(mesh, 1), { command: 'putObject', type: 'target', name: 'ops', value });
  runFor(mesh, 6_000);
  const statesOfH1 = (): string[] =>
    mesh.world.outside.received
      .flatMap(({ message }) => message.items)
      .filter(({ kind, subject }) => kind === 'host-failed' && subject?.name === 'h1')
      .map(({ state }) => state);
  for (let count = 0; count < 2; count++) {
    split(mesh, mesh.hosts.slice(0, lost), mesh.hosts.slice(lost));
    runFor(mesh, 50_000);
    expect(statesOfH1()).toEqual(['firing']);
    heal(mesh);
    runFor(mesh, 10_000);
  }
  runFor(mesh, 40_000);
  expect(statesOfH1()).toEqual(['firing', 'resolved']);
});
