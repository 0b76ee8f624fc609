// A failing health check causes no outage of its own: a database finishes its recovery, and an application
// serves on (rules C53 to C55).
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { postgresFile, postgresOn } from '../data/postgres.ts';
import { eventsAt, problemsAt } from './answers.ts';

const WAIT = { timeout: scene.HEAL_MS, interval: 200 };
const ROWS = 1_500_000;

describe.skipIf(!available().ok)('a failing health check', () => {
  let bed: Bed;

  const statesOf = async (service: string): Promise<string[]> =>
    (await scene.tasksAt(bed.host(1))).filter((task) => task.service === service).map(({ state }) => state);

  function deploy(stack: string, file: object, ...flags: string[]) {
    const path = join(bed.host(1).dir, `${stack}.yml`);
    writeFileSync(path, JSON.stringify(file));
    return scene.cli(bed.host(1), 'deploy', '-f', path, ...flags, stack);
  }

  beforeAll(async () => {
    bed = await scene.mesh('slow-recovery', 1, { apps: ['postgres'] });
  });

  afterAll(() => bed?.down());

  it('lets PostgreSQL finish a crash recovery that outlasts it', async () => {
    const db = postgresOn(bed);
    const service = {
      // Without a checkpoint, the recovery has to replay every row.
      command: ['postgres', '-c', 'max_wal_size=10GB', '-c', 'checkpoint_timeout=1h'],
      healthcheck: { test: 'pg_isready -h 127.0.0.1 -U postgres', interval: '200ms', retries: 2 },
    };
    await db.deploy(postgresFile({ service }));
    await db.sql(`insert into ledger select generate_series(1, ${ROWS})`);
    const kindsOf = async () =>
      (await eventsAt(bed.host(1), '--service', db.service)).map(({ kind }) => kind);
    const known = (await kindsOf()).length;

    const [crashed] = await running(bed, db.service);
    ok(await bed.docker(1, 'kill', crashed!.id));
    const story = async () => (await kindsOf()).slice(known).filter((kind) => kind.startsWith('task.'));
    await expect.poll(story, WAIT).toEqual(['task.failed', 'task.started', 'task.unhealthy', 'task.healthy']);
    const { out, err } = await scene.cli(bed.host(1), 'logs', db.service);
    expect(out + err).toContain('redo done');
    expect(await db.sql('select count(*) from ledger')).toBe(String(ROWS));
  });

  it('of the agent leaves the only replica in service, and notices its recovery', async () => {
    const web = {
      image: BUSYBOX_IMAGE,
      init: true,
      command: ['sh', '-c', 'echo hello >/tmp/page; touch /tmp/healthz; exec httpd -f -h /tmp'],
      ports: ['8081:80'],
      healthcheck: { interval: '500ms' },
      'x-shoal': { check: '/healthz' },
    };
    expect(await deploy('site', { services: { web } })).toMatchObject({ code: 0 });
    const [{ id } = { id: '' }] = await running(bed, 'site_web');

    ok(await bed.docker(1, 'exec', id, 'rm', '/tmp/healthz'));
    await expect.poll(() => statesOf('site_web'), WAIT).toEqual(['unhealthy']);
    expect(await problemsAt(bed.host(1), 'site')).toMatchObject([
      { kind: 'unhealthy', cause: expect.stringContaining('404') },
    ]);
    const page = `http://${bed.host(1).address}:8081/page`;
    expect(
      ok(await bed.docker(1, 'run', '--rm', '--network', 'host', BUSYBOX_IMAGE, 'wget', '-qO-', page)),
    ).toBe('hello');

    ok(await bed.docker(1, 'exec', id, 'touch', '/tmp/healthz'));
    await expect.poll(() => statesOf('site_web'), WAIT).toEqual(['running']);
    expect(await running(bed, 'site_web')).toMatchObject([{ id }]);
  });

  const sleeper = (test: string, more: object) => ({
    image: BUSYBOX_IMAGE,
    init: true,
    command: ['sleep', '1000'],
    healthcheck: { test, interval: '2s' },
    ...more,
  });

  it('ends a deploy of a task with a volume with 1, and leaves the task running', async () => {
    const more = { volumes: ['data:/data'], deploy: { update_config: { failure_action: 'rollback' } } };
    const release = (test: string) => ({ services: { db: sleeper(test, more) }, volumes: { data: {} } });
    const shoal = (...words: string[]) => scene.cli(bed.host(1), ...words);
    /** Deploys a release whose check waits for a file, and returns its container. */
    async function deploySlow(file: string, advice: string, timeout: string): Promise<string> {
      const { code, err } = await deploy('slow', release(`test -e ${file}`), '--timeout', timeout);
      console.log(err);
      expect([code, err]).toEqual([1, expect.stringMatching(/was left running.*start_period/)]);
      expect(err).toContain(advice);
      expect(await statesOf('slow_db')).toEqual(['unhealthy']);
      const [container] = await running(bed, 'slow_db');
      return container!.id;
    }
    async function recover(id: string, file: string): Promise<void> {
      ok(await bed.docker(1, 'exec', id, 'touch', file));
      await expect.poll(() => problemsAt(bed.host(1), 'slow'), WAIT).toEqual([]);
      const info = async () => (await scene.servicesAt(bed.host(1))).find(({ name }) => name === 'slow_db');
      await expect.poll(info, WAIT).toMatchObject({ running: 1, update: null, wentBack: false });
      expect(await running(bed, 'slow_db')).toMatchObject([{ id }]);
    }

    await recover(await deploySlow('/data/1', 'shoal logs slow_db.1', '15s'), '/data/1');
    // An update does not wait for its timeout.
    await recover(await deploySlow('/data/2', 'shoal rollback slow_db', '1h'), '/data/2');
    await deploySlow('/data/3', 'shoal rollback slow_db', '1h');
    expect(await shoal('rollback', 'slow_db')).toMatchObject({ code: 0 });
    expect(await statesOf('slow_db')).toEqual(['running']);
  });

  it('still rolls a bad release back', async () => {
    const more = { deploy: { replicas: 3 } };
    expect(await deploy('shop', { services: { web: sleeper('true', more) } })).toMatchObject({ code: 0 });
    const good = scene.idsOf(await running(bed, 'shop_web'));
    const { code, out } = await deploy('shop', { services: { web: sleeper('exit 7', more) } }, '--json');
    expect([code, JSON.parse(out).verdict]).toEqual([1, 'undone']);
    await expect.poll(() => statesOf('shop_web'), WAIT).toEqual(Array(3).fill('running'));
    // A service without a port stops first, so one replica was replaced.
    const now = scene.idsOf(await running(bed, 'shop_web'));
    expect(now.filter((id) => good.includes(id))).toHaveLength(2);
  });
});
