/** Services follow their tag as one release, a failed release goes back, and operators always win (rules I1 to I4). */
import { describe, expect, it } from 'vitest';
import { planDeploy } from '../../../protocol/commands/dry-run.ts';
import { DEPENDS_ON_LABEL, SCHEDULE_LABEL, UPDATE_LABEL } from '../../../protocol/contract/labels.ts';
import type { DeployResult } from '../../../protocol/contract/results.ts';
import type { ServiceSpec } from '../../../protocol/contract/spec.ts';
import type { Command } from '../../../protocol/input.ts';
import { listAutoUpdates } from '../../../protocol/queries/auto-updates.ts';
import { listServices } from '../../../protocol/queries/services.ts';
import { historyOf } from '../../../protocol/services/history.ts';
import { listTroubles } from '../../../protocol/troubles/index.ts';
import { type ImageModel, running } from '../../../sim/engine/engine.ts';
import { end } from '../../../sim/engine/life.ts';
import { cutPower, type Host } from '../../../sim/machine/host.ts';
import { alive, commandOk, heal, runFor, runUntilTrue, split, stateOf } from '../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh, starts } from './scenario.ts';

const TAG = 'reg.test/shop:stable';
const digest = (letter: string): string => `sha256:${letter.repeat(64)}`;
const MIGRATION_MS = 8_000;

type More = Partial<ServiceSpec['TaskTemplate']['ContainerSpec']> & { labels?: Record<string, string> };

const service = (name: string, { labels, ...container }: More = {}): ServiceSpec => ({
  Name: `shop_${name}`,
  Labels: { ...labels },
  TaskTemplate: {
    ContainerSpec: { Image: TAG, ...container },
    ...(name === 'migrate' && { RestartPolicy: { Condition: 'none' } }),
  },
  Mode: { Replicated: { Replicas: name === 'app' ? 2 : 1 } },
});

const Healthcheck = { Test: ['CMD', 'true'] };
const AFTER_MIGRATION = { [DEPENDS_ON_LABEL]: 'shop_migrate:service_completed_successfully' };
const app = (update = 'every=20s', labels = {}, more: More = {}): ServiceSpec =>
  service('app', { Healthcheck, labels: { [UPDATE_LABEL]: update, ...labels }, ...more });
const stack = (): ServiceSpec[] => [
  app(undefined, AFTER_MIGRATION),
  service('migrate'),
  service('worker', { labels: AFTER_MIGRATION }),
];

const deployOf = (services: ServiceSpec[], letter: string): Extract<Command, { command: 'deploy' }> => ({
  command: 'deploy',
  stack: 'shop',
  services,
  tags: { [TAG]: { digest: digest(letter) } },
});

/** Digests are named by one character. With `b` the health check never passes. */
function shop(services: ServiceSpec[], hosts = 3) {
  const image = (name: string): Partial<ImageModel> => (name.endsWith('b') ? { healthyMs: null } : {});
  const mesh = readyMesh(hosts, { image });
  const registry = {
    has: '1',
    platforms: undefined as string[] | undefined,
    isDown: false,
    askedBy: [] as string[],
  };
  mesh.world.outside.acts['image-check'] = (host) => {
    registry.askedBy.push(host.name);
    const result = { digest: digest(registry.has), platforms: registry.platforms };
    return registry.isDown ? { ok: false, error: 'connection refused' } : { ok: true, result };
  };
  const state = () => stateOf(alive(mesh)[0]!);
  const containers = (name: string, hosts: Host[] = alive(mesh)) =>
    hosts.flatMap(({ engine }) =>
      running(engine)
        .filter((one) => one.name.includes(`shop_${name}`))
        .map((one) => ({ engine, container: engine.containers.get(one.name)! })),
    );
  const runs = (name: string, hosts?: Host[]): string =>
    containers(name, hosts)
      .map(({ container }) => container.plan.image.at(-1))
      .join('');
  const info = () => listAutoUpdates(state())[0]!;
  const until = (isSo: () => boolean, ms = 180_000): number =>
    runUntilTrue(mesh, ms, isSo, () => JSON.stringify([runs(''), info(), listServices(state())]));
  const settled = (images: string): void => {
    until(() => runs('app') === images && listServices(state()).every(({ update }) => update === null));
  };
  /** Ends the migration that runs this digest, after it has run for a while. */
  const migrate = (letter: string, code: number): void => {
    until(() => runs('migrate') === letter);
    const before = runs('app') + runs('worker');
    runFor(mesh, MIGRATION_MS);
    expect(runs('app') + runs('worker')).toBe(before);
    const [{ engine, container }] = containers('migrate') as [ReturnType<typeof containers>[number]];
    end(engine, container, code);
  };
  const deploy = (specs: ServiceSpec[], letter: string, host = alive(mesh)[0]!): DeployResult[] => {
    const { result } = commandOk(mesh, host, deployOf(specs, letter));
    return (result?.ok ? result.data : []) as DeployResult[];
  };
  deploy(services, '1');
  if (services.some(({ Name }) => Name === 'shop_migrate')) migrate('1', 0);
  settled('11');
  /** Expects that three more checks start no container. */
  const rests = (): void => {
    const [before, asked] = [starts(mesh), registry.askedBy.length];
    until(() => registry.askedBy.length > asked + 3);
    expect(starts(mesh)).toBe(before);
  };
  return { mesh, registry, state, runs, info, until, settled, migrate, deploy, rests };
}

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
    const [newest] = historyOf(state(), listServices(state())[0]!.id);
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

  it('that keeps failing, or finds an image for another processor, changes nothing and is told', () => {
    const { mesh, registry, state, runs, info, until, settled } = shop([app()], 1);
    const cause = () => listTroubles(state()).find(({ kind }) => kind === 'image-check')?.cause ?? '';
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
    const out = service('out', { labels: { [UPDATE_LABEL]: 'false' } });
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

  it('goes back as a whole if one service fails, runs no former migration, and is not tried again', () => {
    const { registry, state, runs, info, until, settled, migrate, rests } = shop(stack());
    registry.has = 'b';
    migrate('b', 0);
    until(() => runs('worker').includes('b'));
    until(() => info().state === 'refused');
    settled('11');
    until(() => runs('worker') === '1');
    expect(runs('migrate')).toBe('');
    expect(listTroubles(state())).toMatchObject(
      ['shop_app', 'shop_worker'].map((name) => ({
        text: `the automatic update of ${name} has failed`,
        cause: expect.stringMatching(/new image reg.test\/shop:stable \(b{12}\) has failed: .*app/),
      })),
    );
    rests();
    registry.has = '3';
    migrate('3', 0);
    settled('33');
    expect(listTroubles(state())).toEqual([]);
    registry.has = 'b';
    rests();
  });

  const Mounts = [{ Type: 'volume', Source: 'data', Target: '/data' }];
  it.each<[string, ServiceSpec]>([
    ['writes volumes', app('every=20s,with_volumes', {}, { Mounts })],
    ['would pause', { ...app(), UpdateConfig: { FailureAction: 'pause', Order: 'stop-first' } }],
    ['would continue', { ...app(), UpdateConfig: { FailureAction: 'continue' } }],
    ['rolls back by itself', { ...app(), UpdateConfig: { FailureAction: 'rollback' } }],
  ])('goes back for a service that %s', (_, spec) => {
    const { registry, state, info, until, settled } = shop([spec], 2);
    registry.has = 'b';
    until(() => info().state === 'refused');
    settled('11');
    until(() => listTroubles(state()).every(({ kind }) => kind === 'rolled-back'));
    expect(listTroubles(state())).toHaveLength(1);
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
    migrate('1', 0);
    settled('11');
    rests();
    expect(runs('worker')).toBe('1');
    expect(listTroubles(state())).toMatchObject([
      { text: 'the automatic update of shop_migrate has failed', cause: expect.stringContaining('code 1') },
    ]);
  });
});

describe('an operator', () => {
  it('takes a digest back for good, and is warned when a deploy brings it again', () => {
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
    expect(info()).toMatchObject({ state: 'refused', message: 'shop_app was taken off this image' });
    expect(deploy([app()], '2')[0]?.notes?.join()).toMatch(/was taken back before: .*--pull missing/);
    settled('22');
  });

  it('ends a release that waits for its migration by a rollback', () => {
    const { mesh, registry, runs, until, settled, migrate, rests } = shop(stack());
    registry.has = '2';
    until(() => runs('migrate') === '2');
    commandOk(mesh, hostOf(mesh, 3), { command: 'rollback', service: 'shop_app' });
    migrate('2', 0);
    settled('11');
    rests();
    expect(runs('worker')).toBe('1');
  });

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
    mesh.world.outside.acts['image-check'] = (host, job) =>
      host === h1 ? { ok: true, result: { digest: digest('2') } } : ask(host, job);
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
    Object(planDeploy(state, { ...deployOf(services, '1'), ...more })).message ?? 'accepted';
  const withData = (labels = {}) => service('db', { Mounts, labels });
  for (const Healthcheck of [undefined, { Test: ['NONE'] }, { Retries: 1 }])
    expect(plan([app(undefined, {}, { Healthcheck })])).toMatch(/shop_app cannot be .* no health check/);
  expect(plan([app(undefined, {}, { Mounts })])).toMatch(/shop_app cannot be .*with_volumes: true/);
  expect(plan([app('with_volumes'), withData()])).toMatch(
    /shop_db has the image of shop_app .*update: false/,
  );
  expect(plan([app(undefined, {}, { Image: `${TAG}@${digest('1')}` })])).toMatch(/given by a digest/);
  expect(plan([app(), service('old', { Image: `${TAG}@${digest('0')}` })])).toMatch(
    /shop_old .* given by a digest/,
  );
  expect(plan([app()], { tags: { [TAG]: { why: 'not found', isLocal: true } } })).toMatch(
    /no registry .*not found/,
  );
  expect(plan([app(undefined, { 'shoal.pull-policy': 'never' })])).toMatch(/pull_policy: never/);
  expect(plan([app('every=soon')])).toMatch(/label shoal.update: expected/);
  expect(plan([app('with_volumes', {}, { Mounts })])).toBe('accepted');
  expect(plan([app(), withData({ [UPDATE_LABEL]: 'false' })])).toBe('accepted');
  expect(plan([app(undefined, {}, { Mounts: [{ ...Mounts[0], ReadOnly: true }] })])).toBe('accepted');
});
