/** The warning about spare capacity is about the loss of one more host. */

import { expect, it } from 'vitest';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { cutPower } from '../../../../sim/machine/host.ts';
import { commandOk, deploy, runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { releaseMesh, service } from '../releases.ts';
import { hostOf } from '../scenario.ts';

it('nobody is warned of the loss of the last host', () => {
  const mesh = releaseMesh(3, { memoryBytes: 1e9 });
  const big = service('big:1', 3);
  big.TaskTemplate.Resources = { Reservations: { MemoryBytes: 600e6 } };
  deploy(mesh, hostOf(mesh, 1), big);
  const value = { kind: 'webhook', url: 'https://ops.test/secret' };
  commandOk(mesh, hostOf(mesh, 1), { command: 'putObject', type: 'target', name: 'ops', value });
  const kinds = () => listProblems(stateOf(hostOf(mesh, 1))).map(({ kind }) => kind);
  runFor(mesh, 60_000);
  expect(kinds()).toContain('no-room');
  for (const index of [2, 3]) cutPower(hostOf(mesh, index));
  runFor(mesh, 60_000);
  expect(kinds()).not.toContain('no-room');
});
