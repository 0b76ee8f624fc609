/** Where a series of failed deploys ends, which a stack's rollback takes back together (rule C51). */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import type { StackRollbackPlan } from '../../../../protocol/base/contract/stacks.ts';
import { stackComposeFile } from '../../../../protocol/views/queries/stacks.ts';
import { type Mesh, runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { begin, containersOf, MIGRATED, order, overlayMesh, RETURNS, service } from './stack.ts';

const MINUTE = 60_000;

function deploy(mesh: Mesh, services: ServiceSpec[], text?: string): void {
  begin(mesh, services);
  if (text) order(mesh, { command: 'storeStackFile', stack: 's', text });
  runFor(mesh, 2 * MINUTE);
}

function deployed(...files: ServiceSpec[][]): Mesh {
  const mesh = overlayMesh();
  for (const file of files) deploy(mesh, file);
  return mesh;
}

function rollBack(mesh: Mesh): StackRollbackPlan {
  const done = order<StackRollbackPlan>(mesh, { command: 'rollbackStack', stack: 's', force: true });
  runFor(mesh, 2 * MINUTE);
  return done;
}

const imagesIn = (mesh: Mesh) => [...new Set(containersOf(mesh).map(({ plan }) => plan.image))].sort();
const storedFile = (mesh: Mesh) => stackComposeFile(stateOf(mesh.hosts[0]!), 's').text;
const app = (web: string, worker: string) => [service(`web:${web}-80`, 8080), service(`worker:${worker}`)];

function database(tag: string): ServiceSpec {
  const spec = service(`db:${tag}-5432`);
  spec.TaskTemplate.ContainerSpec.Mounts = [{ Type: 'volume', Source: 's_data', Target: '/data' }];
  return spec;
}

it('a release has not failed because one replica fits on no host', () => {
  const file = (tag: string) => {
    const web = service(`web:${tag}-80`, 8080, { Mode: { Replicated: { Replicas: 3 } } });
    web.TaskTemplate.Placement = { MaxReplicas: 1 };
    return [web];
  };
  const mesh = deployed(...['one', 'two', 'three', 'four'].map(file));
  expect(imagesIn(mesh)).toEqual(['web:four-80']);
  rollBack(mesh);
  expect(imagesIn(mesh)).toEqual(['web:three-80']);
});

it('a repair that has worked does not fail with a later restart', () => {
  const broken = new Set(['web:two-80']);
  const crashing = { exitMs: 200, exitCode: 1 };
  const mesh = overlayMesh({
    image: (name) => (broken.has(name) ? crashing : { listens: { ports: [80], afterMs: 500 } }),
  });
  for (const tag of ['one', 'two', 'three'])
    deploy(mesh, [service(`web:${tag}-80`, 8080), service(`worker:${tag}`)]);
  broken.add('web:three-80');
  order(mesh, { command: 'update', service: 's_web', change: { force: true } });
  runFor(mesh, MINUTE);
  expect(rollBack(mesh).firstDeploy).toBeUndefined();
});

it.each([{}, RETURNS])('a database keeps the image that an earlier failed deploy gave it (%j)', (policy) => {
  const file = (web: string, db: string) => [service(`web:${web}-80`, 8080, policy), database(db)];
  const mesh = deployed(file('one', 'v16'), file('bad2', 'v17'), file('bad3', 'v17'));
  rollBack(mesh);
  expect(imagesIn(mesh)).toEqual(['db:v17-5432', 'web:one-80']);
});

it('a service that has worked after its migration goes back by one release only', () => {
  const file = (tag: string, worker: string) => [
    service(`migrate:${tag}`),
    service(`web:${tag}-80`, 8080, MIGRATED),
    service(`worker:${worker}-81`, 8081, RETURNS),
  ];
  const mesh = deployed(file('one', 'one'), file('two', 'bad2'), file('three', 'bad3'));
  rollBack(mesh);
  expect(imagesIn(mesh)).toEqual(['web:two-80', 'worker:one-81']);
});

it('the stored file goes back again if a repair is repeated after its rollback', () => {
  const mesh = overlayMesh();
  deploy(mesh, app('one', 'one'), 'one');
  deploy(mesh, app('bad2', 'two'), 'two');
  for (const _ of [1, 2]) {
    deploy(mesh, app('bad3', 'three'), 'three');
    rollBack(mesh);
    expect([storedFile(mesh), ...imagesIn(mesh)]).toEqual(['one', 'web:one-80', 'worker:one']);
  }
});

it('the stored file is not skipped if the failed deploy has stored none', () => {
  const mesh = overlayMesh();
  deploy(mesh, app('zero', 'zero'), 'zero');
  deploy(mesh, app('one', 'one'), 'one');
  deploy(mesh, app('bad2', 'two'));
  deploy(mesh, app('bad3', 'three'), 'three');
  rollBack(mesh);
  expect([storedFile(mesh), ...imagesIn(mesh)]).toEqual(['one', 'web:one-80', 'worker:one']);
});
