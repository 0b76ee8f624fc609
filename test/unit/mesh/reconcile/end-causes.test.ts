/** The end of a task is blamed on its real cause (rules C60, C89). */
import { expect, it } from 'vitest';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { boot, cutPower } from '../../../../sim/machine/host.ts';
import { runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { imagesOf, release, releaseMesh, service } from '../releases.ts';

it.each([1, 3])('power cuts of one of %i hosts are no crashes', (hosts) => {
  const mesh = releaseMesh(hosts);
  const host = mesh.hosts[0]!;
  release(mesh, host, [service('web:1', hosts)]);
  for (const offMs of [0, 2_000, 5_000, 0, 40_000]) {
    runFor(mesh, 60_000);
    cutPower(host);
    runFor(mesh, offMs);
    boot(host);
  }
  runFor(mesh, 60_000);
  expect(imagesOf(mesh, 'web')).toHaveLength(hosts);
  expect(listProblems(stateOf(host))).toEqual([]);
});
