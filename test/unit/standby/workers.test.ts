/** A worker gets a standby only if it may run the tasks, with their secrets (rules F2, S3). */

import { expect, it } from 'vitest';
import { commandOk, deploy, runFor } from '../../../sim/mesh/mesh.ts';
import { readyMesh } from '../mesh/scenario.ts';
import { database, problemsAt } from './story.ts';

it.each([
  ['no standby if it may not read the secret', false],
  ['a standby once an operator has confirmed its label', true],
])('a worker that claims a label gets %s', (_, isConfirmed) => {
  const mesh = readyMesh(2, { workers: ['h2'], labels: () => ({ vault: 'yes' }) });
  const [operator, worker] = [mesh.hosts[0]!, mesh.hosts[1]!];
  const spec = database({ copies: 1, everyMs: 2_000 });
  spec.TaskTemplate.Placement = { Constraints: ['node.labels.vault == yes'] };
  spec.TaskTemplate.ContainerSpec['Secrets'] = [{ SecretName: 'key', File: { Name: 'key' } }];
  commandOk(mesh, operator, {
    command: 'setFile',
    file: { kind: 'secret', name: 'key', bytes: new TextEncoder().encode('word'), isFolder: false },
    stack: null,
  });
  deploy(mesh, operator, spec);
  runFor(mesh, 10_000);
  if (isConfirmed)
    commandOk(mesh, operator, { command: 'setHostLabels', host: 'h2', set: { vault: 'yes' }, remove: [] });
  runFor(mesh, 70_000);
  expect([operator.engine.volumes.has('data'), worker.engine.standbys.has('data')]).toEqual([
    true,
    isConfirmed,
  ]);
  expect(problemsAt(operator, 'standby-late').map(({ cause }) => cause)).toEqual(
    isConfirmed ? [] : expect.arrayContaining([expect.stringContaining('may not read secret key')]),
  );
});
