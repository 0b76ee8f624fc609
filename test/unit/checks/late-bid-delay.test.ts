import { expect, it } from 'vitest';
import type { ClaimWork } from '../../../protocol/auction/claims/work.ts';
import { watch } from '../../../sim/checks/index.ts';
import { stallMain } from '../../../sim/machine/host.ts';
import { command, createMesh, runFor, runUntilTrue, serviceSpec, stateOf } from '../../../sim/mesh/mesh.ts';
import { hostOf } from './edit.ts';

/**
 * Stalls a bidder's loop until `lateMs` after its bid delay should have ended. Returns what the checks report
 * and for how long the bid waited beyond its delay.
 */
function stalledUntilLate(lateMs: number): { found: string[]; overMs: number } {
  const mesh = createMesh({ hosts: 3, tunables: { bidDelayFloorMs: 1_000, bidDelayFirstMs: 1_000 } });
  const { violations } = watch(mesh);
  runFor(mesh, 4_000);
  const bidder = hostOf(mesh, 1);
  const bid = (): ClaimWork | undefined => [...stateOf(bidder).local.work.values()][0];
  command(mesh, bidder, { command: 'deploy', stack: null, services: [serviceSpec('web', 3)] });
  for (let ms = 0; !bid() && ms < 1_000; ms++) runFor(mesh, 1);
  const dueInMs = bid()!.dueAt - stateOf(bidder).now;
  // Let the bid be written before the stall.
  runFor(mesh, 20);
  stallMain(bidder, dueInMs - 20 + lateMs);
  const stalledAt = mesh.world.now;
  runUntilTrue(mesh, 5_000, () => bid()?.phase !== 'delaying');
  const found = violations.map(({ check, text }) => `${check}: ${text}`);
  return { found, overMs: mesh.world.now - stalledAt - dueInMs + 20 };
}

it('a bid delay that ended shortly before a stall was over counts', () => {
  const { found, overMs } = stalledUntilLate(80);
  expect(found).toEqual([]);
  expect(overMs).toBeLessThan(150);
});

it('a bid delay that ended long before a stall was over is repeated', () => {
  const { found, overMs } = stalledUntilLate(400);
  expect(found).toEqual([]);
  expect(overMs).toBeGreaterThan(420);
});
