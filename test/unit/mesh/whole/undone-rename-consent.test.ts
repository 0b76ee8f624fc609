/** A rename is undone without a question only if that can lose no writes and break no service (rule C94). */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { die, running } from '../../../../sim/engine/engine.ts';
import { cutPower } from '../../../../sim/machine/host.ts';
import { command, type Mesh, type MeshOptions, runFor } from '../../../../sim/mesh/mesh.ts';
import { db, homeOf, image, mountedIn } from '../../../laws/switches.ts';
import { told } from '../findings.ts';
import { releaseMesh } from '../releases.ts';
import { begin, containersOf, deployFile, namesIn, order, planIn, service } from './stack.ts';

const store = (tag: string, source = 'data') => db(tag, source, { Name: 's_store' });

function runningDb(hosts = 2, model: MeshOptions['image'] = image): Mesh {
  const mesh = releaseMesh(hosts, { image: model });
  expect(deployFile(mesh, [db('good', 'data')])).toBe(true);
  return mesh;
}

/** Ends the container that has the data. */
function crash(mesh: Mesh): void {
  const { engine } = homeOf(mesh, 'data');
  die(engine, running(engine)[0]!.name, 1);
}

function expectQuestion(mesh: Mesh): void {
  expect(planIn(mesh).isDue).toBeUndefined();
  const host = mesh.hosts.find(({ agent }) => agent)!;
  const answer = command(mesh, host, { command: 'rollbackStack', stack: 's' });
  runFor(mesh, 2_000);
  expect(told(answer.result)).toContain('s_db would get a different image');
  expect(namesIn(mesh)).not.toContain('s_db');
}

it('the rollback asks if one successor works on the data, although another has failed', () => {
  const mesh = runningDb();
  deployFile(mesh, [store('next'), service('db:crashes', undefined, { Name: 's_worker' })]);
  expectQuestion(mesh);
});

it.each([
  ['during the start period', 200_000, { StartPeriod: 300e9 }],
  ['after a failed health check', null, {}],
])('the rollback asks if the host of the successor went down %s', (_, healthyMs, check) => {
  const mesh = runningDb(3, (name) => (name === 'db:slow' ? { healthyMs } : {}));
  // A container that is not healthy yet may be converting the files.
  const slow = store('slow');
  slow.TaskTemplate.ContainerSpec.Healthcheck = { Test: ['CMD', 'true'], ...check };
  begin(mesh, [slow]);
  runFor(mesh, 60_000);
  expect(containersOf(mesh).map(({ plan }) => plan.image)).toEqual(['db:slow']);
  cutPower(homeOf(mesh, 'data'));
  runFor(mesh, 60_000);
  expectQuestion(mesh);
});

it('the rollback asks if the successor has worked for a minute before it began to crash', () => {
  let isBroken = false;
  const mesh = runningDb(2, (name) => image(isBroken ? 'crashes' : name));
  begin(mesh, [store('next')]);
  runFor(mesh, 60_000);
  isBroken = true;
  crash(mesh);
  runFor(mesh, 30_000);
  expectQuestion(mesh);
});

it('the rollback asks if the successor has worked for a minute on its last allowed restart', () => {
  const mesh = runningDb();
  const limited = store('next');
  limited.TaskTemplate.RestartPolicy = { Condition: 'on-failure', MaxAttempts: 1 };
  begin(mesh, [limited]);
  for (const ms of [10_000, 60_000]) {
    runFor(mesh, ms);
    crash(mesh);
  }
  runFor(mesh, 10_000);
  expect(containersOf(mesh)).toEqual([]);
  expectQuestion(mesh);
});

it('the rollback does not ask about the volume of a successor that has never started', () => {
  const mesh = runningDb();
  homeOf(mesh, 'data').engine.volumes.set('new', 0);
  deployFile(mesh, [store('missing', 'new')]);
  expect(planIn(mesh).loses).toBeUndefined();
  order(mesh, { command: 'rollbackStack', stack: 's' });
  runFor(mesh, 15_000);
  expect([namesIn(mesh), mountedIn(mesh)]).toEqual([['s_db'], ['data']]);
});

it.each<[string, ServiceSpec[], true | undefined]>([
  ['goes back by itself if all services return', [], true],
  ['does not go back by itself if a service that it may need stays removed', [service('cache:1')], undefined],
])('a working successor beside a failed one %s', (_, dropped, isDue) => {
  const mesh = releaseMesh(2, { image });
  deployFile(mesh, [db('good', 'data'), service('web:1'), ...dropped]);
  deployFile(mesh, [store('crashes'), service('web:2', undefined, { Name: 's_site' })]);
  const { returns, asks, isDue: goesBack } = planIn(mesh);
  expect([returns.map((one) => one.service).sort(), asks, goesBack]).toEqual([['s_db', 's_web'], [], isDue]);
});
