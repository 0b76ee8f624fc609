// A stack on real hosts is stopped, started, rolled back and removed (rules C19, C50, C51).

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { cli, deploy, HEAL_MS, mesh, tasksAt } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { volumesAt } from '../data/standby.ts';
import { problemsAt } from './answers.ts';

const WAIT = { timeout: HEAL_MS, interval: 500 };

const busybox = (script: string, host: string | null, more: object = {}) => ({
  image: 'shoal/busybox:test',
  init: true,
  command: ['sh', '-c', script],
  deploy: { placement: { constraints: host ? [`node.hostname == ${host}`] : [] } },
  ...more,
});

/** At its end the app needs four seconds, and then leaves a request in the log of the database. */
const APP =
  'trap "sleep 4; wget -qO- db/goodbye; exit 0" TERM; echo release $$V; [ $$V != bad ] || exit 3; while :; do sleep 0.2; done';
const DB =
  'cat /data/rows /cache/rows; echo row | tee -a /data/rows >>/cache/rows; touch /data/up /data/goodbye; exec httpd -f -vv -h /data';

const shop = (V: string): string =>
  JSON.stringify({
    services: {
      db: busybox(DB, null, { volumes: ['data:/data', '/cache'], 'x-shoal': { check: '/up' } }),
      migrate: busybox('echo migrated', 'h1', { restart: 'no' }),
      app: busybox(APP, 'h1', {
        environment: { V },
        stop_grace_period: '30s',
        depends_on: {
          db: { condition: 'service_healthy' },
          migrate: { condition: 'service_completed_successfully' },
        },
      }),
      worker: busybox('echo release $$V; exec sleep 1d', 'h1', { environment: { V }, configs: ['motd'] }),
    },
    volumes: { data: { 'x-shoal': { copies: 1, every: '1h' } } },
    configs: { motd: { content: 'hello' } },
  });

describe.skipIf(!available().ok)('a stack', () => {
  let bed: Bed;
  const shoal = (...args: string[]) => tell(bed.host(1), ...args);
  const lines = async (...args: string[]) =>
    (await cli(bed.host(2), 'logs', '--no-prefix', ...args)).out.trim().split('\n');
  const variable = async (service: string) => (await shoal('exec', service, 'sh', '-c', 'echo $V')).trim();

  beforeAll(async () => {
    bed = await mesh('long-stacks', 2);
    // The database goes to h2, and may have its standby on h1.
    await shoal('host', 'pause', 'h1');
    await deploy(bed, 1, 'shop', shop('1'), '-d');
    await until('db runs', HEAL_MS, async () => {
      const tasks = await tasksAt(bed.host(1));
      return tasks.some(({ service, state }) => service === 'shop_db' && state === 'running');
    });
    await shoal('host', 'activate', 'h1');
    await deploy(bed, 1, 'shop', shop('1'), '--monitor', '1s');
    await until('a standby', HEAL_MS, async () => {
      const volume = (await volumesAt(bed.host(1))).find(({ name }) => name === 'shop_data');
      return volume?.standby?.copies.some(({ stage }) => stage === 'current');
    });
  });
  afterAll(() => bed?.down());

  it('accounts for an old task on another host that has to be killed', async () => {
    const file = join(bed.host(1).dir, 'mill.yml');
    const script = 'trap "sleep 600" TERM; while :; do sleep 1; done';
    const release = (V: string) => {
      writeFileSync(
        file,
        JSON.stringify({ services: { worker: busybox(script, 'h2', { environment: { V }, expose: [80] }) } }),
      );
      return cli(bed.host(1), 'deploy', '-f', file, '--monitor', '1s', 'mill');
    };
    await release('1');
    expect(await release('2')).toMatchObject({ code: 0, err: expect.stringContaining('stop_grace_period') });
    expect(await shoal('ps', 'mill')).toMatch(/mill_worker\.1 +h2 +stopping/);
    await expect.poll(() => shoal('events', '--json', 'mill'), WAIT).toContain('task.killed');
    const { data } = JSON.parse(await shoal('ps', '-a', '--json', 'mill'));
    expect(data).toMatchObject([{ state: 'running' }, { state: 'stopped', stop: { isKilled: true } }]);
    await shoal('service', 'rm', 'mill_worker');
    await expect.poll(() => running(bed, 'mill_worker'), WAIT).toEqual([]);
  });

  it('stops with its dependants first, gives its standby a last pass, and starts with all its data', async () => {
    await shoal('exec', 'shop_db', 'touch', '/data/last-write');
    const stopped = await cli(bed.host(1), 'stop', 'shop');
    expect(stopped).toMatchObject({ code: 0, err: expect.stringContaining('shop_data') });
    expect(await cli(bed.host(1), 'logs', 'shop_db')).toMatchObject({
      err: expect.stringContaining('/goodbye'),
    });
    for (const host of [1, 2]) expect((await bed.docker(host, 'ps', '-q')).stdout).toBe('');
    expect(await problemsAt(bed.host(1), 'shop')).toEqual([]);
    const standby = async () =>
      (await bed.exec(1, ['find', join(bed.host(1).dir, 'docker/volumes'), '-name', 'last-write'])).stdout;
    await expect.poll(standby, WAIT).toContain('last-write');
    await shoal('start', 'shop');
    expect((await lines('--grep', '^row', 'shop_db')).length).toBe(2);
    expect(await lines('shop_migrate')).toEqual(['migrated']);
  });

  it('undoes a failed deploy, also in the worker that took it, and is rolled back after a good one', async () => {
    const variables = () => Promise.all(['shop_app', 'shop_worker'].map(variable));
    await expect(deploy(bed, 1, 'shop', shop('bad'))).rejects.toThrow('ended with 1');
    expect(await variables()).toEqual(['1', '1']);
    const { data } = JSON.parse(await shoal('history', 'shop', '--json'));
    expect(data[0]).toMatchObject({ verdict: 'undone' });

    await deploy(bed, 1, 'shop', shop('good'), '--monitor', '1s');
    expect(await variables()).toEqual(['good', 'good']);
    await shoal('rollback', '--monitor', '1s', 'shop');
    expect(await variables()).toEqual(['1', '1']);
    expect(await lines('shop_migrate')).toEqual(['migrated']);
  });

  it('leaves no release out of its logs, and says from when on it has lines', async () => {
    for (const V of [2, 3, 4, 5, 6, 7]) {
      await shoal('update', 'shop_worker', '--env', `V=${V}`, '--monitor', '1s');
      expect((await lines('shop_worker')).slice(-2)).toEqual([`release ${V - 1}`, `release ${V}`]);
    }
    await expect
      .poll(() => lines('shop_worker'), WAIT)
      .toEqual([2, 3, 4, 5, 6, 7].map((V) => `release ${V}`));
    expect(await lines('--previous', 'shop_worker')).toEqual(['release 6']);
    const { out } = await cli(bed.host(2), 'logs', '--json', '--since', '1h', 'shop_worker');
    expect(JSON.parse(out.split('\n')[0]!)).toMatchObject({ stream: 'shoal', task: 'shop_worker' });
    expect(await lines('--until', '1h', 'shop_worker')).toEqual(['']);
  });

  it('tells when Docker prunes the data of a stopped service', async () => {
    await deploy(
      bed,
      1,
      'notes',
      JSON.stringify({
        services: { db: busybox('sleep 1d', 'h1', { volumes: ['text:/data'] }) },
        volumes: { text: {} },
      }),
      '--monitor',
      '1s',
    );
    await shoal('stop', 'notes');
    for (const words of [
      ['container', 'prune', '-f', '--filter', 'label=shoal.service=notes_db'],
      ['volume', 'rm', 'notes_text'],
    ])
      ok(await bed.docker(1, ...words));
    await expect
      .poll(() => problemsAt(bed.host(2), 'notes'), WAIT)
      .toContainEqual(expect.objectContaining({ kind: 'waits-for-data' }));
  });

  it('is removed with its dependants first', async () => {
    const [db] = (await tasksAt(bed.host(1))).filter(({ service }) => service === 'shop_db');
    const output = bed.docker(2, 'logs', '--follow', '--tail', '0', db!.containerId!);
    const [app] = (await tasksAt(bed.host(1))).filter(({ service }) => service === 'shop_app');
    const said = bed.docker(1, 'logs', '--follow', '--tail', '0', app!.containerId!);
    await shoal('stack', 'rm', 'shop');
    expect([(await output).stderr, (await said).stderr]).toEqual([expect.stringContaining('/goodbye'), '']);
  });
});
