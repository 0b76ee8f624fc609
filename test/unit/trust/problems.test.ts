/** The problems of removals that do not hold everywhere. */
import { expect, it } from 'vitest';
import { listProblems } from '../../../protocol/views/problems/index.ts';
import type { Host } from '../../../sim/machine/host.ts';
import { commandOk, heal, runFor, split, stateOf } from '../../../sim/mesh/mesh.ts';
import { dial } from '../../../sim/network/connections.ts';
import { hostOf, readyMesh } from '../mesh/scenario.ts';

const problemsAt = (host: Host): string[] =>
  listProblems(stateOf(host)).map(({ kind, subject }) => `${kind} ${subject.name}`);

it('both sides of a dispute tell the way out', () => {
  const mesh = readyMesh(2);
  const [h1, h2] = [hostOf(mesh, 1), hostOf(mesh, 2)];
  split(mesh, [h1], [h2]);
  runFor(mesh, 30_000);
  commandOk(mesh, h1, { command: 'removeHost', host: 'h2', force: true });
  commandOk(mesh, h2, { command: 'removeHost', host: 'h1', force: true });
  heal(mesh);
  dial(mesh.net, h1, h2, () => undefined);
  runFor(mesh, 3_000);
  expect([h1, h2].map(problemsAt)).toEqual([['dispute h1'], ['dispute h2']]);
  expect(listProblems(stateOf(h1))[0]?.cause).toContain('`shoal leave --force`');
});
