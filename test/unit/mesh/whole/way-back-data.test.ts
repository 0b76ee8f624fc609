/** No rollback is advised without saying which writes it hides (rule C51). */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { planStackRollback } from '../../../../protocol/control/commands/services/stack-rollback.ts';
import { overallStatus } from '../../../../protocol/views/overview/status.ts';
import { type Mesh, runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { deployFile, order, overlayMesh, service, start } from './stack.ts';

function db(tag: string, Source: string): ServiceSpec {
  const spec = service(`db:${tag}-80`);
  Object.assign(spec.TaskTemplate.ContainerSpec, { Mounts: [{ Type: 'volume', Source, Target: '/data' }] });
  return spec;
}

function deploy(mesh: Mesh, ...services: ServiceSpec[]): void {
  deployFile(mesh, services, { confirm: 'all' });
  runFor(mesh, 60_000);
}

const rollbacksIn = (mesh: Mesh) =>
  overallStatus(stateOf(mesh.hosts[0]!))
    .troubles.flatMap(({ fixes = [] }) => fixes)
    .filter(({ command }) => command?.startsWith('shoal rollback'));

it('an old version with another volume is not offered', () => {
  const mesh = start(db('good', 'old'));
  deploy(mesh, db('good', 'new'));
  const host = mesh.hosts.find(({ engine }) => engine.volumes.has('new'))!;
  order(mesh, { command: 'setAvailability', host: host.id, availability: 'drain' });
  runFor(mesh, 300_000);
  deploy(mesh, db('two', 'new'));
  order(mesh, { command: 'rollback', service: 's_db', confirm: 'all' });
  runFor(mesh, 300_000);
  expect(rollbacksIn(mesh)).toEqual([]);
});

it.each([
  ['s_db', 'good'],
  ['s', 'two'],
])('the rollback of %s names the volume whose writes it hides', (name, web) => {
  const mesh = overlayMesh({
    image: (image) => (image.includes('late') ? { exitMs: 40_000, exitCode: 1 } : {}),
  });
  deploy(mesh, db('good', 'old'), service('web:good-80'));
  deploy(mesh, db('late', 'new'), service(`web:${web}-80`));
  runFor(mesh, 240_000);
  expect(rollbacksIn(mesh)[0]).toMatchObject({
    command: `shoal rollback ${name}`,
    loses: expect.stringContaining('writes to new'),
  });
  expect(planStackRollback(stateOf(mesh.hosts[0]!), 's')).toMatchObject({
    loses: expect.stringContaining('writes to new'),
  });
});

it('a rollback that keeps the volume loses nothing', () => {
  const mesh = start(db('good', 'old'));
  deploy(mesh, { ...db('bad', 'old'), UpdateConfig: { FailureAction: 'pause' } });
  expect(rollbacksIn(mesh)[0]).toMatchObject({ command: 'shoal rollback s_db', loses: null });
});
