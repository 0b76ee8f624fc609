/**
 * More cases of automatic updates in virtual time: other update policies, failed migrations and checks,
 * rollbacks.
 */

import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { CONFIRM_ALL } from '../../../protocol/base/failures/consent.ts';
import {
  AUTO_UPDATE_LABEL,
  DEPENDS_ON_LABEL,
  SCHEDULE_LABEL,
  UNHEALTHY_POLICY_LABEL,
} from '../../../protocol/base/formats/labels.ts';
import { listProblems } from '../../../protocol/views/problems/index.ts';
import { listServices } from '../../../protocol/views/queries/services.ts';
import { running } from '../../../sim/engine/engine.ts';
import { die } from '../../../sim/engine/hands.ts';
import { command, commandOk, heal, runFor, split } from '../../../sim/mesh/mesh.ts';
import { told } from '../../unit/mesh/findings.ts';
import { app, deployOf, digest, service, shop, stack } from '../../unit/mesh/following.ts';
import { hostOf } from '../../unit/mesh/scenario.ts';

describe('a check', () => {
  it('that keeps failing, or finds an image for another processor, changes nothing and is told', () => {
    const { mesh, registry, state, runs, info, until, settled } = shop([app()], 1);
    const cause = () => listProblems(state()).find(({ kind }) => kind === 'image-check')?.cause ?? '';
    Object.assign(registry, { has: '2', platforms: ['linux/s390x'] });
    until(() => cause().includes('is for linux/s390x'));
    expect([runs('app'), info().state]).toEqual(['11', 'blocked']);
    Object.assign(registry, { has: '3', platforms: undefined });
    settled('33');
    registry.isDown = true;
    runFor(mesh, 200_000);
    expect(cause()).toBe('');
    runFor(mesh, 120_000);
    expect(cause()).toBe('connection refused');
    expect(info()).toMatchObject({ state: 'current', error: 'connection refused' });
  });
});

describe('a release', () => {
  it('runs the migration first, then all services of the image, then restarts their followers', () => {
    const front = service('front', {
      Image: 'nginx',
      labels: { [DEPENDS_ON_LABEL]: 'shop_app:service_healthy:restart' },
    });
    const out = service('out', { labels: { [AUTO_UPDATE_LABEL]: 'false' } });
    const { mesh, registry, runs, info, until, settled, migrate } = shop([...stack(), front, out]);
    expect(info().services).toEqual(['shop_app', 'shop_migrate', 'shop_worker']);
    const fronts = () =>
      mesh.hosts
        .flatMap(({ engine }) => running(engine))
        .filter(({ name }) => name.includes('front'))
        .map(({ name }) => name)
        .join();
    until(() => runs('front') !== '');
    const before = fronts();
    registry.has = '2';
    migrate('2', 0);
    until(() => fronts() !== before);
    expect(runs('app').replaceAll('1', '')).toBe('22');
    settled('22');
    expect([runs('worker'), runs('out'), info().state]).toEqual(['2', '1', 'current']);
  });

  const Mounts = [{ Type: 'volume', Source: 'data', Target: '/data' }];
  it('waits for an unhealthy task that writes volumes, and goes back if that task crashes', () => {
    const { mesh, registry, state, runs, info, until, settled } = shop(
      [app('every=20s,with_volumes', {}, { Mounts })],
      2,
    );
    registry.has = 'b';
    until(() => listProblems(state()).some(({ kind }) => kind === 'unhealthy'));
    runFor(mesh, 60_000);
    expect([...runs('app')].sort()).toEqual(['1', 'b']);
    for (const { engine } of mesh.hosts)
      for (const { name } of running(engine))
        if (engine.containers.get(name)?.plan.image.endsWith('b')) die(engine, name, 1);
    until(() => info().state === 'refused');
    settled('11');
  });

  it.each<[string, ServiceSpec]>([
    [
      'writes volumes and has `unhealthy: restart`',
      app('every=20s,with_volumes', { [UNHEALTHY_POLICY_LABEL]: 'restart' }, { Mounts }),
    ],
    ['would pause', { ...app(), UpdateConfig: { FailureAction: 'pause', Order: 'stop-first' } }],
    ['would continue', { ...app(), UpdateConfig: { FailureAction: 'continue' } }],
    ['rolls back by itself', { ...app(), UpdateConfig: { FailureAction: 'rollback' } }],
  ])('goes back for a service that %s', (_, spec) => {
    const { registry, state, info, until, settled } = shop([spec], 2);
    registry.has = 'b';
    until(() => info().state === 'refused');
    settled('11');
    until(() => listProblems(state()).every(({ kind }) => kind === 'rolled-back'));
    expect(listProblems(state())).toHaveLength(1);
    registry.has = '2';
    settled('22');
  });

  it('changes the image of a scheduled job with the others, and starts no run of it', () => {
    const Labels = { [SCHEDULE_LABEL]: '30 23 * * *' };
    const job = { ...service('report', { Labels }), Mode: { ReplicatedJob: {} } };
    const { mesh, registry, state, runs, info, until, settled } = shop([app(), job], 1);
    const digestOfJob = () => listServices(state())[1]?.digest;
    registry.has = '2';
    settled('22');
    expect([digestOfJob(), info().state]).toEqual([digest('2'), 'current']);
    registry.has = 'b';
    until(() => info().state === 'refused');
    runFor(mesh, 3_000);
    expect([digestOfJob(), runs('report')]).toEqual([digest('2'), '']);
  });

  it('ends with a failed migration, and no other service gets the image', () => {
    const { registry, state, runs, info, until, settled, migrate, rests } = shop(stack());
    registry.has = '2';
    migrate('2', 1);
    until(() => info().state === 'refused');
    // The former migration must not run on what the failed one has left.
    rests();
    expect([runs('app'), runs('worker'), runs('migrate')]).toEqual(['11', '1', '']);
    expect(listProblems(state())).toMatchObject([
      { kind: 'job-failed', subject: { name: 'shop_migrate' }, cause: expect.stringContaining('code 1') },
    ]);
    registry.has = '3';
    migrate('3', 0);
    settled('33');
    expect([runs('worker'), listProblems(state())]).toEqual(['3', []]);
  });
});

describe('an operator', () => {
  it('takes a digest back for good, and must confirm a deploy that brings it again', () => {
    const { mesh, registry, info, settled, deploy, rests } = shop([app()]);
    registry.has = '2';
    deploy([app()], '2');
    settled('22');
    commandOk(mesh, hostOf(mesh, 2), { command: 'rollback', service: 'shop_app' });
    settled('11');
    rests();
    // The history keeps ten versions.
    for (let n = 0; n < 12; n++)
      commandOk(mesh, hostOf(mesh, 2), {
        command: 'update',
        service: 'shop_app',
        change: { envAdd: [`N=${n}`] },
      });
    settled('11');
    rests();
    expect(info()).toMatchObject({ state: 'refused', message: 'shop_app was switched away from this image' });
    const again = deployOf([app()], '2');
    const refused = command(mesh, hostOf(mesh, 1), again);
    rests();
    expect(told(refused.result)).toMatch(/rolled back.*--pull missing/);
    commandOk(mesh, hostOf(mesh, 1), { ...again, confirm: CONFIRM_ALL });
    settled('22');
  });

  it('takes one service out of a release that waits for its migration by a rollback', () => {
    const { mesh, registry, runs, until, settled, migrate, rests } = shop(stack());
    registry.has = '2';
    until(() => runs('migrate') === '2');
    commandOk(mesh, hostOf(mesh, 3), { command: 'rollback', service: 'shop_app' });
    migrate('2', 0);
    // The migration has succeeded, so the other services finish their update.
    until(() => runs('worker') === '2');
    settled('11');
    rests();
    expect([runs('app'), runs('worker')]).toEqual(['11', '2']);
  });

  it('wins by dropping a release that the other side of a partition puts in place', () => {
    const { mesh, registry, runs, until, settled } = shop(stack());
    registry.has = '2';
    until(() => runs('migrate') === '2');
    const alone = mesh.hosts.find((host) => runs('migrate', [host]) === '')!;
    const others = mesh.hosts.filter((host) => host !== alone);
    split(mesh, [alone], others);
    commandOk(mesh, alone, { command: 'rollback', service: 'shop_app' });
    for (const { engine } of others)
      for (const { name } of running(engine)) if (name.includes('migrate')) die(engine, name, 0);
    until(() => runs('app', others) === '22');
    heal(mesh);
    settled('11');
  });
});
