/**
 * Services follow their tag as one release, a failed release goes back, and operators always win (rules I1 to
 * I4).
 */

import { describe, expect, it } from 'vitest';
import type { ServiceInBackup } from '../../../../protocol/base/contract/backup.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { AUTO_UPDATE_LABEL } from '../../../../protocol/base/formats/labels.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import { dryRunDeploy } from '../../../../protocol/control/commands/dry-run.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { servicesForBackup } from '../../../../protocol/views/queries/backup.ts';
import { listServices } from '../../../../protocol/views/queries/services.ts';
import { tagsToResolve } from '../../../../protocol/views/queries/tags.ts';
import { serviceHistory } from '../../../../protocol/views/queries/versions.ts';
import { cutPower, type Host } from '../../../../sim/machine/host.ts';
import { commandOk, heal, runFor, split, stateOf } from '../../../../sim/mesh/mesh.ts';
import { app, deployOf, digest, Healthcheck, service, shop, stack, TAG } from '../following.ts';
import { hostOf, readyMesh } from '../scenario.ts';

describe('a check', () => {
  it('is made by one host in each period, adds no row, and goes on when that host dies', () => {
    const { mesh, registry, state, info, until, settled } = shop([app()]);
    until(() => info().state === 'current');
    const [rows, version] = [state().table.rows.size, listServices(state())[0]?.version];
    registry.askedBy.length = 0;
    runFor(mesh, 105_000);
    expect(registry.askedBy).toEqual(Array(5).fill(info().checkedBy));
    expect([state().table.rows.size, listServices(state())[0]?.version]).toEqual([rows, version]);
    cutPower(mesh.hosts.find(({ name }) => name === info().checkedBy)!);
    registry.has = '2';
    const pushedAt = state().wall;
    settled('22');
    const [newest] = serviceHistory(state(), [...state().services.values()][0]!);
    expect(Date.parse(newest!.at!)).toBeGreaterThanOrEqual(pushedAt);
  });

  it('takes a digest only once the tag has kept it for min_age', () => {
    const { mesh, registry, runs, info, until, settled } = shop([app('every=40s,min_age=50s')]);
    registry.has = '2';
    until(() => info().state === 'waiting');
    // The next check is 10 s too early, and the one that is brought forward finds another digest.
    runFor(mesh, 45_000);
    registry.has = '3';
    runFor(mesh, 50_000);
    expect([runs('app'), info()]).toMatchObject([
      '11',
      { digest: digest('3'), message: expect.stringContaining('min_age of 50s') },
    ]);
    expect(until(() => runs('app').includes('3'))).toBeLessThan(15_000);
    settled('33');
  });
});

describe('a release', () => {
  it('goes back only for the service that fails after its migration, runs no former migration, and is not tried again', () => {
    const { registry, state, runs, info, until, settled, migrate, rests } = shop(stack());
    registry.has = 'b';
    migrate('b', 0);
    until(() => runs('worker').includes('b'));
    until(() => info().state === 'refused');
    until(() => runs('app') === '11');
    expect([runs('worker'), runs('migrate')]).toEqual(['b', '']);
    expect(listProblems(state())).toMatchObject([
      {
        text: 'the automatic update of shop_app has failed',
        cause: expect.stringContaining('did not become healthy'),
      },
    ]);
    rests();
    registry.has = '3';
    migrate('3', 0);
    settled('33');
    expect(listProblems(state())).toEqual([]);
    registry.has = 'b';
    rests();
  });
});

describe('an operator', () => {
  const pinned = service('app', { Healthcheck, Image: `${TAG}@${digest('2')}` });
  it.each<[string, Command, string]>([
    ['a rollback', { command: 'rollback', service: 'shop_app' }, '11'],
    ['a deploy', deployOf([app(undefined, {}, { Env: ['A=1'] })], '2'), '22'],
    ['a deploy that only ends the updates', deployOf([pinned], '2'), '22'],
  ])('wins by %s against a later update across a partition', (_, order, images) => {
    const { mesh, registry, runs, until, settled, rests } = shop([app()]);
    registry.has = '2';
    settled('22');
    const [h1, ...others] = mesh.hosts as [Host, ...Host[]];
    const ask = mesh.world.outside.acts['image-check']!;
    mesh.world.outside.acts['image-check'] = (host, action) =>
      host === h1 ? { ok: true, result: { digest: digest('2') } } : ask(host, action);
    split(mesh, [h1], others);
    runFor(mesh, 10_000);
    commandOk(mesh, h1, order);
    commandOk(mesh, others[0]!, { command: 'scale', service: 'shop_app', replicas: 2 });
    registry.has = '3';
    until(() => runs('app', others) === '33');
    mesh.world.outside.acts['image-check'] = ask;
    heal(mesh);
    settled(images);
    runFor(mesh, 20_000);
    settled(images);
    if (order.command !== 'deploy' || order.services[0] !== pinned) rests();
    expect(runs('app')).toBe(images);
  });
});

it('a deploy is refused where an update could do harm, or could never come', () => {
  const state = stateOf(hostOf(readyMesh(1), 1));
  const Mounts = [{ Type: 'volume', Source: 'data', Target: '/data' }];
  const plan = (services: ServiceSpec[], more = {}) =>
    Object(dryRunDeploy(state, { ...deployOf(services, '1'), ...more })).message ?? 'accepted';
  const withData = (labels = {}) => service('db', { Mounts, labels });
  for (const Healthcheck of [undefined, { Test: ['NONE'] }, { Retries: 1 }])
    expect(plan([app(undefined, {}, { Healthcheck })])).toMatch(/shop_app cannot be .* no health check/);
  expect(plan([app(undefined, {}, { Healthcheck: undefined, Labels: { 'shoal.check': '/up' } })])).toBe(
    'accepted',
  );
  expect(plan([app(undefined, {}, { Mounts })])).toMatch(/shop_app cannot be .*with_volumes: true/);
  expect(plan([app('with_volumes'), withData()])).toMatch(
    /shop_db has the same image as shop_app .*update: false/,
  );
  expect(plan([app(undefined, {}, { Image: `${TAG}@${digest('1')}` })])).toMatch(/pinned to a digest/);
  expect(plan([app(), service('old', { Image: `${TAG}@${digest('0')}` })])).toMatch(
    /shop_old .* pinned to a digest/,
  );
  expect(plan([app()], { tags: { [TAG]: { why: 'not found', isLocal: true } } })).toMatch(
    /no registry .*not found/,
  );
  expect(plan([app(undefined, { 'shoal.pull-policy': 'never' })])).toMatch(/pull_policy: never/);
  expect(plan([app('every=soon')])).toMatch(/label shoal.update: expected/);
  expect(plan([app('with_volumes', {}, { Mounts })])).toBe('accepted');
  expect(plan([app(), withData({ [AUTO_UPDATE_LABEL]: 'false' })])).toBe('accepted');
  expect(plan([app(undefined, {}, { Mounts: [{ ...Mounts[0], ReadOnly: true }] })])).toBe('accepted');
});

it('the first deploy of a service that follows its tag waits for a slow registry', () => {
  const state = stateOf(readyMesh(1).hosts[0]!);
  expect(tagsToResolve(state, deployOf([app()], '1'))).toEqual([{ image: TAG, need: 'always' }]);
  expect(tagsToResolve(state, deployOf([service('worker')], '1'))).toEqual([{ image: TAG }]);
});

it('a service that is restored into a new mesh refuses the digest that was taken back, and takes the next one', () => {
  const old = shop([app()], 1);
  old.registry.has = '2';
  old.settled('22');
  commandOk(old.mesh, hostOf(old.mesh, 1), { command: 'rollback', service: 'shop_app' });
  old.settled('11');
  const [{ spec, refused = [] }] = servicesForBackup(old.state()) as [ServiceInBackup];
  expect(refused).toEqual([digest('2')]);
  const { mesh, registry, settled, rests, state } = shop([app()], 1);
  commandOk(mesh, hostOf(mesh, 1), { command: 'removeServices', services: ['shop_app'] });
  registry.has = '2';
  const restore = { stack: null, services: [spec], exact: true, refused: { shop_app: refused } };
  commandOk(mesh, hostOf(mesh, 1), { command: 'deploy', ...restore });
  runFor(mesh, 10_000);
  settled('11');
  rests();
  expect(servicesForBackup(state())[0]?.refused).toEqual(refused);
  registry.has = '3';
  settled('33');
});
