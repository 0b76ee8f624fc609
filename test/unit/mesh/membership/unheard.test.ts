import { expect, it } from 'vitest';
import { blockedUdpWarning } from '../../../../protocol/membership/verdict/unheard.ts';
import { runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../scenario.ts';

it('a host names linked hosts whose heartbeats never arrive', () => {
  const mesh = readyMesh(3);
  const state = stateOf(hostOf(mesh, 1));
  runFor(mesh, 15_000);
  expect(blockedUdpWarning(state)).toBeNull();
  state.membership.peers.get(hostOf(mesh, 2).id)!.clockOriginMs = null;
  expect(blockedUdpWarning(state)).toMatch(/^no heartbeats from h2 arrive here, .* allow UDP \d+ between/);
});
