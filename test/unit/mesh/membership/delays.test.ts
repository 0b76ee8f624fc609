import { expect, it } from 'vitest';
import { deploy, runFor, serviceSpec } from '../../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../scenario.ts';

it('the loop tells a slow disk from a slow processor, and forgets each after a minute', () => {
  const mesh = readyMesh(1);
  const host = hostOf(mesh, 1);
  const { delays } = host.agent!.loop;
  host.disk.slowMs = 700;
  runFor(mesh, 60_000);
  deploy(mesh, host, serviceSpec('web', 1));
  expect(delays().syncMs).toBeCloseTo(700, -1);
  expect(delays().loopDelayMs).toBeCloseTo(0);
  host.disk.slowMs = 0;
  host.slowMs = 600;
  runFor(mesh, 65_000);
  expect(delays().syncMs).toBeLessThan(5);
  expect(delays().loopDelayMs).toBeCloseTo(600);
});
