/** A standby host tells the age of its copy by the primary's clock (rule F3). */

import { expect, it } from 'vitest';
import { standbyAgeMs } from '../../../protocol/auction/standby/standby-host.ts';
import { wall } from '../../../sim/machine/clocks.ts';
import { runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../mesh/scenario.ts';

it.each([
  ['is still wrong', 100_000],
  ['has been corrected', 0],
])('a new copy is current if a clock that is no longer heard %s', (_, offsetMs) => {
  const mesh = readyMesh(3);
  const primary = hostOf(mesh, 1);
  primary.clockOffsetMs = 100_000;
  runFor(mesh, 10_000);
  const state = stateOf(hostOf(mesh, 2));
  state.membership.near.delete(primary.id);
  primary.clockOffsetMs = offsetMs;
  expect(standbyAgeMs(state, { from: primary.id, takenAt: wall(primary) })).toBeLessThan(2_000);
});
