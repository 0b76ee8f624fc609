/**
 * A host that starts learns from the objections of its neighbours that the hosts beyond them are alive
 * (rule C3).
 */
import { expect, it } from 'vitest';
import { hostState } from '../../../../protocol/membership/verdict/view.ts';
import { boot, cutPower } from '../../../../sim/machine/host.ts';
import { runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { cutBothWays } from '../../../../sim/network/paths.ts';
import { hostOf, readyMesh } from '../scenario.ts';

it.each([1, 2, 3])('knows all hosts after a boot in a ring of five (seed %i)', (seed) => {
  const mesh = readyMesh(5, { seed });
  for (const [index, { id }] of mesh.hosts.entries())
    cutBothWays(mesh.net.paths, id, mesh.hosts[(index + 2) % 5]!.id);
  runFor(mesh, 30_000);
  const host = hostOf(mesh, 4);
  cutPower(host);
  runFor(mesh, 18_000);
  boot(host);
  runFor(mesh, 30_000);
  const states = mesh.hosts.map(({ id }) => hostState(stateOf(host), id));
  expect(states.filter((state) => state !== 'alive' && state !== 'suspect')).toEqual([]);
});
