// Scheduled jobs on real hosts. Each run reports to a server of the test, so shoal's own records prove
// nothing here.
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { JobInfo } from '../../../protocol/base/contract/jobs.ts';
import { loadApps } from '../../hosts/apps/images.ts';
import { APPS } from '../../hosts/apps/recipes.ts';
import { type Bed, BUSYBOX_IMAGE, ok, prepareImages, raiseBed } from '../../hosts/bed.ts';
import { dockerAt } from '../../hosts/docker-cli.ts';
import { formMesh, tell } from '../../hosts/mesh.ts';
import * as scene from '../../hosts/scenario.ts';
import { downgradeHost, prepareRelease, upgradeHost } from '../upgrade/released.ts';

const ready = await prepareRelease();
if (!ready.ok) console.warn(`left out: scheduled jobs, because ${ready.why}`);

const PERIOD_MS = 10_000;
const YEARLY = '0 0 29 2 *';

const SHOP = `
services:
  db:
    image: ${APPS.postgres.tags[0]}
    deploy: { placement: { constraints: [node.hostname == h1] } }
    environment: { POSTGRES_PASSWORD: secret }
    volumes: [data:/var/lib/postgresql/data]
    healthcheck: { test: pg_isready -h 127.0.0.1 -U postgres, interval: 1s, start_period: 2m }
  dump:
    image: ${APPS.postgres.tags[0]}
    deploy: { placement: { constraints: [node.hostname == h1] } }
    command: sh -c 'pg_dump -h db -U postgres -f "/dumps/$$SHOAL_SCHEDULED_AT.sql" && ls /dumps'
    environment: { PGPASSWORD: secret }
    volumes: [dumps:/dumps]
    depends_on: { db: { condition: service_healthy } }
    x-shoal: { schedule: "30 2 29 2 *", timezone: Europe/Berlin, timeout: 1h }
volumes: { data: {}, dumps: {} }`;

let bed: Bed;
const reports: { job: string; at: string; host: string }[] = [];
const receiver = createServer(({ url = '' }, response) => {
  const [, job = '', at = '', host = ''] = decodeURIComponent(url).split('/');
  reports.push({ job, at, host });
  response.end();
});

const cli = (index: number, ...args: string[]) => scene.cli(bed.host(index), ...args);
const shoal = (index: number, ...args: string[]) => tell(bed.host(index), ...args);
const poll = <T>(look: () => T) => expect.poll(look, { timeout: scene.HEAL_MS, interval: 200 });
const jobAt = async (index: number, name: string): Promise<JobInfo> =>
  JSON.parse(await shoal(index, 'job', 'ls', name, '--json')).data[0];
const reportsOf = (name: string) => reports.filter(({ job }) => job === name);

const gateway = (): string => bed.host(1).address.replace(/\d+$/, '254');
const report = (job: string): string =>
  `wget -qO- http://${gateway()}:${(receiver.address() as AddressInfo).port}/${job}/$SHOAL_SCHEDULED_AT/$SHOAL_HOST`;

const jobOf = (script: string, own: object, more: object = {}) => ({
  image: BUSYBOX_IMAGE,
  command: ['sh', '-c', script.replaceAll('$', '$$$$')],
  stop_grace_period: '1s',
  'x-shoal': own,
  ...more,
});

function deploy(index: number, stack: string, services: object | string) {
  const file = join(bed.host(index).dir, `${stack}.yml`);
  writeFileSync(file, typeof services === 'string' ? services : JSON.stringify({ services }));
  return cli(index, 'deploy', '-f', file, stack);
}

describe.skipIf(!ready.ok)('scheduled jobs', () => {
  beforeAll(async () => {
    bed = await raiseBed({ name: `jobs-${process.pid}`, hosts: 3 });
    await loadApps(['postgres'], [bed.host(1).dockerSocket]);
    await once(receiver.listen(0, gateway()), 'listening');
    await Promise.all([prepareImages(bed), ...[1, 2, 3].map((index) => bed.startAgent(index))]);
    await formMesh(bed);
    await scene.untilAllAlive(bed);
  });
  afterAll(async () => {
    receiver.close().closeAllConnections();
    await bed?.down();
  });
  withOlderHost();
  commands();
  failures();
});

function withOlderHost(): void {
  it("a host of 0.8 and today's hosts take part in the runs that the other begins", async () => {
    await downgradeHost(bed, 3);
    onTestFinished(() => upgradeHost(bed, 3));
    for (const starter of [1, 3]) {
      const name = `by${starter}`;
      const all = jobOf(report(name), { schedule: YEARLY }, { deploy: { mode: 'global' } });
      expect(await deploy(3, name, { all })).toMatchObject({ code: 0 });
      expect(await cli(starter, 'job', 'run', `${name}_all`)).toMatchObject({ code: 0 });
      const hosts = reportsOf(name).map(({ host }) => host);
      expect(hosts.toSorted()).toEqual(['h1', 'h2', 'h3']);
      await shoal(1, 'rm', '--stack', name);
    }
  });
}

function commands(): void {
  it('dumps a database, and shows the output on every host', async () => {
    expect(await deploy(1, 'shop', SHOP)).toMatchObject({ code: 0 });
    expect(await jobAt(1, 'shop_dump')).toMatchObject({ next: expect.stringContaining('-02-29T01:30') });
    await shoal(1, 'exec', 'shop_db', 'psql', '-U', 'postgres', '-c', 'create table orders (id int)');
    const ran = await cli(2, 'job', 'run', 'shop_dump');
    expect(ran).toMatchObject({ code: 0, out: expect.stringMatching(/^\S+\.sql\n$/) });
    for (const index of [1, 2, 3])
      await poll(() => shoal(index, 'logs', 'shop_dump.1')).toContain(ran.out.trim());
    expect(await shoal(3, 'run', 'shop_dump', '--', 'sh', '-c', 'cat /dumps/*')).toContain(
      'CREATE TABLE public.orders',
    );
    expect(await jobAt(1, 'shop_dump')).toMatchObject({ runs: [{ result: 'succeeded', host: 'h1' }] });
    expect(await cli(1, 'doctor')).toMatchObject({ code: 0 });
    await shoal(1, 'rm', '--stack', 'shop');
  });

  it('gives the exit code of a run, refuses a second one meanwhile, and stops one at its timeout', async () => {
    const services = {
      bad: jobOf('echo no >&2; exit 7', { schedule: YEARLY }),
      slow: jobOf('sleep 600', { schedule: YEARLY, timeout: '5s' }),
    };
    expect(await deploy(1, 'odd', services)).toMatchObject({ code: 0 });
    expect(await cli(1, 'job', 'run', 'odd_bad')).toMatchObject({
      code: 7,
      err: expect.stringMatching(/^no\n/),
    });
    expect(await jobAt(1, 'odd_bad')).toMatchObject({ runs: [{ result: 'failed', exitCode: 7 }] });
    const slow = cli(1, 'job', 'run', 'odd_slow');
    await poll(async () => (await jobAt(2, 'odd_slow')).isRunning).toBe(true);
    expect(await cli(2, 'job', 'run', 'odd_slow')).toMatchObject({ code: 1 });
    expect(await slow).toMatchObject({ code: 1 });
    expect((await jobAt(1, 'odd_slow')).runs).toMatchObject([{ result: 'timed-out' }]);
    await shoal(1, 'rm', '--stack', 'odd');
  });

  it("takes a schedule from Docker's client", async () => {
    const docker = (...args: string[]) => dockerAt(bed.host(1), ['service', ...args]);
    const job = {
      image: BUSYBOX_IMAGE,
      command: ['sh', '-c', 'echo hello; exit 3'],
      labels: { 'shoal.schedule': YEARLY },
      deploy: { mode: 'replicated-job' },
    };
    const input = JSON.stringify({ version: '3.9', services: { job } });
    ok(
      await dockerAt(bed.host(1), ['stack', 'deploy', '--resolve-image=never', '-c', '-', 'plain'], {
        input,
      }),
    );
    expect(await jobAt(1, 'plain_job')).toMatchObject({ schedule: YEARLY, runs: [], waiting: null });
    expect(await cli(1, 'job', 'run', 'plain_job')).toMatchObject({ code: 3, out: 'hello\n' });
    expect(ok(await docker('ls'))).toMatch(/plain_job +replicated job .*\(0\/1 completed/);
    await poll(async () => ok(await docker('ps', 'plain_job'))).toContain('Failed');
    expect(ok(await docker('logs', 'plain_job'))).toContain('hello');
    await shoal(1, 'rm', '--stack', 'plain');
  });
}

function failures(): void {
  it('runs a job once for each tick while the host of its last run is killed, and when it returns', async () => {
    const schedule = `*/${PERIOD_MS / 1_000} * * * * *`;
    expect(await deploy(1, 'beat', { tick: jobOf(report('tick'), { schedule }) })).toMatchObject({ code: 0 });
    const nextRun = async (watcher: number): Promise<void> => {
      const { length } = reportsOf('tick');
      await poll(() => reportsOf('tick').length).toBeGreaterThan(length);
      await poll(async () => (await jobAt(watcher, 'beat_tick')).isRunning).toBe(false);
    };
    await nextRun(1);
    const victim = Number(reportsOf('tick').at(-1)!.host.slice(1));
    const watcher = (victim % 3) + 1;
    await bed.kill(victim);
    await nextRun(watcher);
    await bed.raise(victim);
    await scene.untilAllAlive(bed);
    await nextRun(watcher);
    const ticks = reportsOf('tick').map(({ at }) => Date.parse(at));
    expect(ticks).toEqual(ticks.map((_, count) => ticks[0]! + count * PERIOD_MS));
    expect(new Set(reportsOf('tick').map(({ host }) => host)).size).toBeGreaterThan(1);
    await shoal(1, 'rm', '--stack', 'beat');
  });

  it('does not repeat a run whose host dies, and says so', async () => {
    const constraints = ['node.hostname != h1'];
    await deploy(1, 'cut', {
      long: jobOf(
        `${report('long')}; sleep 600`,
        { schedule: YEARLY },
        { deploy: { placement: { constraints } } },
      ),
    });
    const ran = cli(1, 'job', 'run', 'cut_long');
    await poll(async () => reportsOf('long').length * (await jobAt(1, 'cut_long')).runs.length).toBe(1);
    await bed.kill(Number(reportsOf('long')[0]!.host.slice(1)));
    expect(await ran).toMatchObject({ code: 1 });
    expect(await jobAt(1, 'cut_long')).toMatchObject({ runs: [{ result: 'lost' }] });
    expect(reportsOf('long')).toHaveLength(1);
  });
}
