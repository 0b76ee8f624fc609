/** Law: however fast deploys come, a slot runs its newest task and one way back (rule C96). */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { faults } from '../../sim/checks/index.ts';
import { die } from '../../sim/engine/hands.ts';
import type { Host } from '../../sim/machine/host.ts';
import { type Mesh, runFor } from '../../sim/mesh/mesh.ts';
import { imagesOf, release, releaseMesh, service } from '../unit/mesh/releases.ts';
import { hostOf, idsOf } from '../unit/mesh/scenario.ts';
import { draw } from './projects.ts';

const Monitor = 300e9;

function deploy(mesh: Mesh, tag: string, replicas = 1, more: ServiceSpec['UpdateConfig'] = {}): void {
  release(mesh, hostOf(mesh, 1), [
    { ...service(`web:${tag}`, replicas), UpdateConfig: { Monitor, ...more } },
  ]);
}

function serving(hosts = 2, replicas = 1, seed = 1): Mesh {
  const mesh = releaseMesh(hosts, { seed });
  deploy(mesh, 'proven', replicas);
  runFor(mesh, 20_000);
  return mesh;
}

function deployInTurn(mesh: Mesh, tags: string[], more: ServiceSpec['UpdateConfig'] = {}): void {
  for (const tag of tags) {
    deploy(mesh, tag, 1, more);
    runFor(mesh, 8_000);
  }
}

const series = fc.record({
  hosts: fc.constantFrom(1, 2, 3),
  replicas: fc.constantFrom(1, 2, 3),
  deploys: fc.array(
    fc.record({
      how: fc.constantFrom('good', 'good', 'slow-2', 'fail-1'),
      pauseMs: fc.constantFrom(300, 3_000, 20_000),
    }),
    { minLength: 5, maxLength: 8 },
  ),
});

it.each([1, 2, 3, 4, 5, 6, 7, 8])(
  'no versions pile up, and the proven one runs on, with seed %i',
  async (seed) => {
    const { hosts, replicas, deploys } = await draw(series, seed);
    const mesh = serving(hosts, replicas, seed);
    const proven = idsOf(mesh);
    for (const [at, { how, pauseMs }] of deploys.entries()) {
      deploy(mesh, `${how}_${at}`, replicas);
      runFor(mesh, pauseMs);
    }
    deploy(mesh, 'last', replicas);
    runFor(mesh, 15_000);
    expect([...new Set(imagesOf(mesh, 'web'))]).toEqual(['web:last', 'web:proven']);
    expect(idsOf(mesh)).toEqual(expect.arrayContaining(proven));
    runFor(mesh, 1_000_000);
    expect(imagesOf(mesh, 'web')).toEqual(Array(replicas).fill('web:last'));
  },
);

it('rolls back to the proven container, which has never stopped', () => {
  const mesh = serving();
  const proven = idsOf(mesh);
  deployInTurn(mesh, ['2', '3', 'fail-5'], { FailureAction: 'rollback' });
  runFor(mesh, 30_000);
  expect(idsOf(mesh)).toEqual(proven);
});

it('keeps the newest task that serves until a later one does', () => {
  const mesh = serving();
  deployInTurn(mesh, ['2', '3', 'slow-60']);
  expect(imagesOf(mesh, 'web')).toEqual(['web:3', 'web:proven', 'web:slow-60']);
});

it('keeps an unproven task as the way back if the proven one has ended', () => {
  const mesh = serving(1);
  deployInTurn(mesh, ['2']);
  const { engine } = hostOf(mesh, 1);
  const proven = [...engine.containers.values()].find(({ plan }) => plan.image === 'web:proven')!;
  die(engine, proven.seen.name, 1);
  deployInTurn(mesh, ['3']);
  expect(imagesOf(mesh, 'web')).toHaveLength(2);
  expect(imagesOf(mesh, 'web')).toContain('web:3');
});

it.each(['proven', 'unproven'])('keeps both tasks if a failed deploy puts the %s one back', (which) => {
  const mesh = serving();
  const first = mesh.hosts.find(({ engine }) => engine.containers.size > 0)!;
  const other = mesh.hosts.find((host) => host !== first)!;
  const deployOn = (host: Host, spec: ServiceSpec): void => {
    spec.TaskTemplate.Placement = { Constraints: [`node.hostname==${host.name}`] };
    release(mesh, first, [{ ...spec, UpdateConfig: { Monitor, FailureAction: 'pause' } }]);
  };
  deployOn(other, service('web:2'));
  runFor(mesh, 8_000);
  const failing = service('web:fail-1');
  failing.TaskTemplate.ContainerSpec.Mounts = [{ Type: 'volume', Source: 'files', Target: '/data' }];
  deployOn(which === 'proven' ? first : other, failing);
  runFor(mesh, 60_000);
  expect(imagesOf(mesh, 'web')).toEqual(['web:2', 'web:proven']);
  expect(faults(mesh)).toEqual([]);
});
