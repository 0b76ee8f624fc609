// Redis declares VOLUME /data, and no file names it. The tests are the steps of one story, in order
// (rules D18, D19).
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok, prepareImages, raiseBed, until } from '../../hosts/bed.ts';
import { type Container, happeningsOf, running } from '../../hosts/containers.ts';
import { dockerAt } from '../../hosts/docker-cli.ts';
import { tell } from '../../hosts/mesh.ts';
import * as scene from '../../hosts/scenario.ts';
import { eventsAt, failureOf, problemsAt, volumeAt, volumesAt } from '../data/answers.ts';
import { formReleasedMesh, prepareRelease, upgradeHost } from '../upgrade/released.ts';

const ready = await prepareRelease();
if (!ready.ok) console.warn(`left out: volumes without a name, because ${ready.why}`);

const REDIS = ['redis-server', '--appendonly', 'yes', '--appendfsync', 'always'];

const redis = (version: number, more = ''): string => `services:
  db:
    image: redis:7
    command: ${JSON.stringify(REDIS)}
    environment: {V: ${version}}
    ${more}
`;

/** The image declares a scratch path, and a path that it fills and that its tasks only read. */
const DOCKERFILE = `FROM ${BUSYBOX_IMAGE}
COPY version /app/node_modules/left/version
VOLUME /var/cache/app /app/node_modules/
`;

/** The stack with volumes of its own runs on h1, the other one on h2, whose Docker is newer. */
const app = (version: number, volumes = '[]'): string => `services:
  app:
    image: app:${version}
    command: [sleep, '9999']
    expose: [80]
    stop_grace_period: 0s
    volumes: ${volumes}
    deploy: {placement: {constraints: [node.hostname==h${volumes === '[]' ? 2 : 1}]}}
`;

/** Each step waits this long, which is far above what a busy machine needs. */
const STEP_MS = 60_000;
const POLL = { timeout: STEP_MS, interval: 500 };

let bed: Bed;

const docker = async (host: number, ...args: string[]): Promise<string> =>
  ok(await bed.docker(host, ...args));
const shoal = (...args: string[]): Promise<string> => tell(bed.host(1), ...args);
const inside = ({ host, id }: Container, ...argv: string[]): Promise<string> =>
  docker(host, 'exec', id, ...argv);
const value = (db: Container): Promise<string> => inside(db, 'redis-cli', 'get', 'order');
const set = (db: Container, text: string): Promise<string> => inside(db, 'redis-cli', 'set', 'order', text);
const volumeOf = ({ host, id }: Container): Promise<string> =>
  docker(host, 'inspect', '-f', '{{range .Mounts}}{{if eq .Destination "/data"}}{{.Name}}{{end}}{{end}}', id);
const volumesOn = async (host: number): Promise<string[]> =>
  (await docker(host, 'volume', 'ls', '-q')).split('\n').filter(Boolean).sort();

/** Deploys a file, and returns the notes of the command. */
async function deploy(stack: string, compose: string, ...flags: string[]): Promise<string> {
  const file = join(bed.host(1).dir, `${stack}.yml`);
  writeFileSync(file, compose);
  const { code, out, err } = await scene.cli(bed.host(1), 'deploy', '-f', file, ...flags, stack);
  expect(code, out + err).toBe(0);
  return out + err;
}

/** Waits for the only container of a service, which is not `before`. Redis must answer. */
const next = (service: string, before?: Container): Promise<Container> =>
  until(`a new container of ${service}`, STEP_MS, async () => {
    const [one, ...more] = await running(bed, service).catch(() => []);
    if (!one || more.length > 0 || one.id === before?.id) return undefined;
    const tasks = await scene.tasksAt(bed.host(one.host)).catch(() => []);
    if (!tasks.some(({ containerId, state }) => containerId === one.id && state === 'running'))
      return undefined;
    const isReady =
      service.endsWith('app') || (await inside(one, 'redis-cli', 'ping').catch(String)) === 'PONG';
    return isReady ? one : undefined;
  });

/** Kills the container of a service, and waits until the same one runs again. */
async function crashed(service: string): Promise<Container> {
  const before = await next(service);
  await docker(before.host, 'kill', before.id);
  const after = await next(service);
  expect(after.id).toBe(before.id);
  return after;
}

/**
 * Runs an action that replaces a service's container. Returns the new one, and the order of starts and ends.
 */
async function replaced(service: string, action: () => Promise<unknown>) {
  const [before, since] = [await next(service), Date.now()];
  await action();
  const after = await next(service, before);
  const all = (await happeningsOf(bed, since)).filter(({ task }) => task.startsWith(service));
  return { before, after, order: all.sort((a, b) => a.at - b.at).map(({ what }) => what) };
}

async function expectBeganEmpty(db: Container, volume: string, host: number): Promise<void> {
  expect(await value(db)).toBe('');
  const emptied = { task: 'shop_db.1', host: `h${db.host}`, from: `h${host}`, detail: '/data' };
  await expect.poll(() => eventsAt(bed.host(1), 'task.emptied'), POLL).toMatchObject([emptied]);
  const former = {
    unnamed: { task: 'shop_db.1', path: '/data', isFormer: true },
    copies: [{ host: `h${host}` }],
  };
  await expect.poll(() => volumeAt(bed.host(1), volume), POLL).toMatchObject(former);
}

describe.skipIf(!ready.ok)('anonymous volumes', () => {
  beforeAll(async () => {
    bed = await raiseBed({ name: `unnamed-${process.pid}`, hosts: 2, oldDocker: [1], apps: ['redis'] });
    await prepareImages(bed);
    for (const version of [1, 2]) {
      const folder = join(bed.host(1).dir, `app${version}`);
      mkdirSync(folder);
      writeFileSync(join(folder, 'Dockerfile'), DOCKERFILE);
      writeFileSync(join(folder, 'version'), String(version));
      await Promise.all([1, 2].map((host) => docker(host, 'build', '-t', `app:${version}`, folder)));
    }
    await formReleasedMesh(bed);
  });
  afterAll(() => bed?.down());

  it('of containers that the previous release started outlive a crash and an update, and its hosts take the rows', async () => {
    const here = 'deploy: {placement: {constraints: [node.hostname==h1]}}';
    for (const stack of ['shop', 'blog']) await deploy(stack, redis(1, here));
    const [shop, blog] = [await next('shop_db'), await next('blog_db')];
    for (const db of [shop, blog]) await set(db, 'old');
    await upgradeHost(bed, 1);
    const volume = await volumeOf(shop);
    await until('h2 has the row', STEP_MS, () => volumeAt(bed.host(2), volume));
    expect([await next('shop_db'), await next('blog_db')]).toEqual([shop, blog]);
    expect(await value(await crashed('shop_db'))).toBe('old');
    await upgradeHost(bed, 2);
    const { after, order } = await replaced('blog_db', () => deploy('blog', redis(2, here)));
    expect([await value(after), order]).toEqual(['old', ['die', 'start']]);
  });

  it('outlive a restart, an update, a second crash and a reboot', async () => {
    for (const action of [() => shoal('restart', 'shop_db'), () => deploy('shop', redis(2))]) {
      const { after, order } = await replaced('shop_db', action);
      expect([after.host, await value(after), order]).toEqual([1, 'old', ['die', 'start']]);
    }
    const db = await crashed('shop_db');
    await set(db, 'before the reboot');
    await Promise.all([bed.kill(1), bed.kill(2)]);
    await bed.raise(1);
    const rebooted = await next('shop_db');
    expect([rebooted.id, await value(rebooted)]).toEqual([db.id, 'before the reboot']);
    await bed.raise(2);
    await scene.untilAllAlive(bed);
    expect(await eventsAt(bed.host(1), 'task.emptied')).toEqual([]);
  });

  it('begin anew at an update, which starts first, at scratch paths and untouched paths that the image fills', async () => {
    const before = [await volumesOn(1), await volumesOn(2)];
    const files = ['/var/cache/app/own'];
    expect(await deploy('web', app(1))).not.toMatch(/\/var\/cache\/app|node_modules/);
    await inside(await next('web_app'), 'touch', ...files);
    await inside(await crashed('web_app'), 'ls', ...files);
    await inside((await replaced('web_app', () => shoal('restart', 'web_app'))).after, 'ls', ...files);
    const { after, order } = await replaced('web_app', () => deploy('web', app(2)));
    expect(order).toEqual(['start', 'die']);
    expect(await inside(after, 'cat', '/app/node_modules/left/version')).toBe('2');
    expect(await inside(after, 'find', '/var/cache/app', '/app', '-name', 'own')).toBe('');
    await shoal('rm', '--stack', 'web');
    await expect.poll(async () => [await volumesOn(1), await volumesOn(2)], POLL).toEqual(before);
  });

  it('that a file lists outlive an update', async () => {
    await deploy('files', app(1, '[/files]'));
    await inside(await next('files_app'), 'touch', '/files/own');
    const { after } = await replaced('files_app', () => deploy('files', app(2, '[/files]')));
    await inside(after, 'ls', '/files/own');
    expect(await inside(after, 'cat', '/app/node_modules/left/version')).toBe('2');
  });

  it("outlive an update by Docker's API", async () => {
    const service = async (...args: string[]) => ok(await dockerAt(bed.host(1), ['service', ...args]));
    await service('create', '-d', '--no-resolve-image', '--name', 'api', 'redis:7', ...REDIS);
    await set(await next('api'), 'api');
    const update = () => service('update', '-d', '--no-resolve-image', '--env-add', 'V=2', 'api');
    const { after, order } = await replaced('api', update);
    expect([await value(after), order]).toEqual(['api', ['die', 'start']]);
  });

  it('of a Compose container go to the first task, once that container has stopped', async () => {
    const labels = ['project=old', 'service=db', 'container-number=1', 'oneoff=False'];
    const flags = labels.map((label) => `--label=com.docker.compose.${label}`);
    await docker(1, 'run', '-d', '--name', 'old-db-1', ...flags, 'redis:7', ...REDIS);
    await until('Redis answers', STEP_MS, async () => {
      const { stdout } = await bed.docker(1, 'exec', 'old-db-1', 'redis-cli', 'set', 'order', 'compose');
      return stdout.includes('OK');
    });
    await deploy('old', redis(1, 'deploy: {placement: {constraints: [node.hostname==h1]}}'), '-d');
    await until('the task waits', STEP_MS, async () =>
      (await scene.tasksAt(bed.host(1))).some(({ message }) => message?.includes('old-db-1')),
    );
    await docker(1, 'stop', 'old-db-1');
    expect(await value(await next('old_db'))).toBe('compose');
    await docker(1, 'rm', 'old-db-1');
    await shoal('rm', 'old_db', 'api', 'files_app', 'blog_db');
  });

  it('with an append-only file let their task wait for a lost host, until `volume forget`', async () => {
    const db = await next('shop_db');
    const [volume, other] = [await volumeOf(db), bed.host(3 - db.host)];
    await set(db, 'lost');
    await bed.kill(db.host);
    await expect.poll(() => problemsAt(other, 'waits-for-data'), POLL).toHaveLength(1);
    expect(await running(bed, 'shop_db')).toEqual([]);
    await tell(other, 'volume', 'forget', volume, '--host', `h${db.host}`);
    const after = await next('shop_db', db);
    await bed.raise(db.host);
    await scene.untilAllAlive(bed);
    await expectBeganEmpty(after, volume, db.host);
    const holds = `grep -rq lost "$(docker volume inspect -f '{{.Mountpoint}}' ${volume})"`;
    ok(await bed.exec(db.host, ['sh', '-c', holds]));
  });

  it('go by `volume prune`, except the one in use', async () => {
    const db = await next('shop_db');
    await set(db, 'pruned');
    await shoal('scale', 'shop_db=0');
    await shoal('volume', 'prune', '--yes');
    await shoal('scale', 'shop_db=1');
    const after = await next('shop_db', db);
    expect(await value(after)).toBe('pruned');
    const volume = await volumeOf(after);
    expect([...(await volumesOn(1)), ...(await volumesOn(2))]).toEqual([volume]);
    expect(await volumesAt(bed.host(1))).toMatchObject([
      { name: volume, host: `h${db.host}`, unnamed: { task: 'shop_db.1', path: '/data', isFormer: false } },
    ]);
    expect((await failureOf(bed.host(1), 'volume', 'rm', volume)).code).toBe('BUSY');
  });

  it('become a named volume by the steps of the manual', async () => {
    const db = await next('shop_db');
    const [volume, tar] = [await volumeOf(db), join(bed.host(1).dir, 'data.tar')];
    const named = `${redis(3, 'volumes: [db-data:/data]')}volumes:\n  db-data:\n`;
    await replaced('shop_db', () => deploy('shop', named, '--yes'));
    const copy = `shoal volume backup ${volume} > ${tar} && shoal volume restore shop_db-data < ${tar}`;
    ok(await bed.exec(1, ['sh', '-c', copy]));
    const copied = await next('shop_db');
    expect(await value(copied)).toBe('pruned');
    await set(copied, 'copied');
    await deploy(
      'shop',
      `${redis(3, 'volumes: [data:/data]')}volumes:\n  data: {external: true, name: ${volume}}\n`,
      '--yes',
    );
    expect(await value(await next('shop_db', copied))).toBe('pruned');
  });

  it('with the snapshot of a queue wait through a drain', async () => {
    // Run alone, this step would meet the agents of the previous release.
    for (const index of [1, 2]) {
      await bed.stopAgent(index);
      await bed.startAgent(index);
      await scene.untilAllAlive(bed);
    }
    await deploy('queue', `services: {redis: {image: 'redis:7'}}`);
    const redis = await next('queue_redis');
    const host = `h${redis.host}`;
    await inside(redis, 'redis-cli', 'rpush', 'jobs', 'a', 'b', 'c');
    const drained = await scene.cli(bed.host(1), 'host', 'drain', host, '--yes');
    expect(drained).toMatchObject({ code: 0 });
    expect(drained.out + drained.err).toContain('queue_redis stops');
    expect(await running(bed, 'queue_redis')).toEqual([]);
    await shoal('host', 'activate', host);
    expect(await inside(await next('queue_redis', redis), 'redis-cli', 'llen', 'jobs')).toBe('3');
  });
});
