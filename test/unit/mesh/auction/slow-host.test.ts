/** A host that is busy for seconds still gets its replica, and no task starts twice (rules C14, C15). */
import { expect, it } from 'vitest';
import { stallMain } from '../../../../sim/machine/host.ts';
import { command, serviceSpec } from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh, runningOn, starts } from '../scenario.ts';

it.each([2_500, 6_000])('three replicas spread over three hosts of which one is busy for %i ms', (ms) => {
  const mesh = readyMesh(3);
  stallMain(hostOf(mesh, 3), ms);
  command(mesh, hostOf(mesh, 1), { command: 'deploy', stack: null, services: [serviceSpec('web', 3)] });
  atRest(mesh, 30_000);
  expect(mesh.hosts.map((host) => runningOn(host).length)).toEqual([1, 1, 1]);
  expect(starts(mesh)).toBe(3);
});
