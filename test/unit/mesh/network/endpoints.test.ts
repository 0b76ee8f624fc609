import { expect, it } from 'vitest';
import { hostBody, hostState, peerOf } from '../../../../protocol/membership/verdict/view.ts';
import { writeRow } from '../../../../protocol/rows/records/write.ts';
import { die, running } from '../../../../sim/engine/engine.ts';
import { killAgent, stallMain } from '../../../../sim/machine/host.ts';
import { deploy, runFor, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';

it('an endpoint is dead if one observer misses it and another one misses its whole host (rule V11)', () => {
  const mesh = readyMesh(3);
  const [near, far, down] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3)];
  deploy(mesh, near, serviceSpec('web', 3));
  atRest(mesh, 5_000);
  killAgent(down);
  runFor(mesh, 4_000);
  const { incarnation } = hostBody(stateOf(far), down.id)!;
  writeRow(stateOf(far), 'alert', down.id, 'verdict', { incarnation, says: 'unreachable', silentMs: 4_000 });
  runFor(mesh, 300);
  stallMain(far, 9_000);
  for (const { name } of running(down.engine)) die(down.engine, name, 137);
  runFor(mesh, 4_000);
  expect(hostState(stateOf(near), down.id)).toBe('agent-down');
  const [endpoint] = peerOf(stateOf(near), down.id).endpoints.values();
  expect(endpoint?.deadSince).not.toBeNull();
});
