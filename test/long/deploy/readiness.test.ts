// A task is ready as soon as its check passes, and the early check harms neither a database nor a proxy
// (rule C89).
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { WEB_IMAGE } from '../../hosts/images.ts';
import { startVisitors, visit } from '../../hosts/public/visitor.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { fetchTraefik, TRAEFIK } from '../../hosts/traefik.ts';
import { postgresFile, postgresOn } from '../data/postgres.ts';
import { eventsAt } from './answers.ts';

const WAIT = { timeout: scene.HEAL_MS, interval: 200 };
const SOCKET = '/var/run/docker.sock';

const DATABASE = postgresFile({
  service: {
    healthcheck: { test: ['CMD', 'sh', '/check.sh'], interval: '5m' },
    configs: [
      { source: 'check', target: '/check.sh' },
      { source: 'init', target: '/docker-entrypoint-initdb.d/init.sql' },
    ],
  },
  top: {
    configs: {
      check: { content: 'pg_isready -h 127.0.0.1 -U postgres || kill 1\n' },
      init: { content: 'select pg_sleep(60); create table initialised ();\n' },
    },
  },
});

const PROXIES = [
  { port: 8081, provider: 'docker', socket: "Docker's", settings: { 'engine-socket': true } },
  { port: 8082, provider: 'docker', socket: "shoal's", settings: {} },
  { port: 8083, provider: 'swarm', socket: "shoal's", settings: {} },
];

function proxyFile({ port, provider, settings }: (typeof PROXIES)[number], release: number): string {
  const labels = {
    'traefik.enable': 'true',
    'traefik.http.routers.web.rule': 'PathPrefix(`/`)',
    'traefik.http.routers.web.middlewares': 'again',
    'traefik.http.middlewares.again.retry.attempts': '4',
    'traefik.http.services.web.loadbalancer.server.port': '80',
  };
  const traefik = {
    image: BUSYBOX_IMAGE,
    entrypoint: ['/traefik', '--global.checkNewVersion=false', '--entrypoints.web.address=:80'],
    command: [
      `--providers.${provider}.exposedByDefault=false`,
      '--providers.providersThrottleDuration=100ms',
    ],
    ports: [`${port}:80`],
    volumes: [`${SOCKET}:${SOCKET}`, `${TRAEFIK}:/traefik:ro`],
    'x-shoal': settings,
  };
  if (provider === 'swarm') traefik.command.push('--providers.swarm.refreshSeconds=1');
  const web = {
    image: WEB_IMAGE,
    hostname: `v${release}`,
    expose: ['80'],
    // The first deploy's check is quick, only to save time.
    healthcheck: { test: 'wget -qO- http://127.0.0.1/', interval: release === 1 ? '1s' : '20s' },
    ...(provider === 'swarm' ? { deploy: { labels } } : { labels }),
  };
  return JSON.stringify({ services: { traefik, ...(release > 0 && { web }) } });
}

describe.skipIf(!available().ok)('the early check', () => {
  let bed: Bed;

  beforeAll(async () => {
    bed = await scene.mesh('readiness', 1, { apps: ['postgres'] });
  });

  afterAll(() => bed?.down());

  it('lets PostgreSQL finish its init script and recover from a crash, although its check kills', async () => {
    const db = postgresOn(bed);
    const kindsOf = async () =>
      (await eventsAt(bed.host(1), '--service', db.service)).map(({ kind }) => kind);
    const count = async (kind: string) => (await kindsOf()).filter((one) => one === kind).length;
    await scene.deploy(bed, 1, 'pg', DATABASE, '--timeout', '9m');
    await db.sql('select from initialised');
    await db.sql('create table ledger as select generate_series(1, 300000) id');
    expect(await count('task.failed')).toBe(0);

    const passes = await count('task.healthy');
    const [crashed] = await running(bed, db.service);
    ok(await bed.docker(1, 'kill', crashed!.id));
    await expect.poll(() => count('task.healthy'), { ...WAIT, timeout: 480_000 }).toBe(passes + 1);
    expect(await db.sql('select count(*) from ledger')).toBe('300000');
    expect(await count('task.failed')).toBeLessThanOrEqual(1);
  });

  it('makes a crashed server ready while Docker has not checked it yet', async () => {
    const healthcheck = { test: 'wget -qO- http://127.0.0.1/', interval: '1h' };
    const web = { image: WEB_IMAGE, healthcheck, ports: ['8080:80'] };
    await scene.deploy(bed, 1, 'site', JSON.stringify({ services: { web } }));
    const [crashed] = await running(bed, 'site_web');
    ok(await bed.docker(1, 'kill', crashed!.id));
    const status = () =>
      visit(bed.host(1).address, 'http://site.test:8080/').then((one) => one.status, String);
    await expect.poll(status, WAIT).toBe(200);
    const [next] = await running(bed, 'site_web');
    expect(ok(await bed.docker(1, 'inspect', '-f', '{{.State.Health.Status}}', next!.id))).toBe('starting');
  });

  it('does not let a release pass that fails the first check by Docker', async () => {
    const file = (hostname: string, start: string) => {
      const app = {
        image: BUSYBOX_IMAGE,
        hostname,
        init: true,
        command: ['sh', '-c', `mkdir /www; hostname >/www/index.html; ${start} httpd -f -p 80 -h /www`],
        ports: ['8084:80'],
        healthcheck: { test: '[ ! -e /broken ]', interval: '8s', start_period: '20s', retries: 1 },
        deploy: { replicas: 2, update_config: { failure_action: 'rollback', monitor: '12s' } },
      };
      return JSON.stringify({ services: { app } });
    };
    await scene.deploy(bed, 1, 'early', file('good', ''));
    const old = await running(bed, 'early_app');
    const bad = file('bad', '(sleep 3; touch /broken) &');
    await expect(scene.deploy(bed, 1, 'early', bad)).rejects.toThrow();
    expect(await running(bed, 'early_app')).toEqual(expect.arrayContaining(old));
    expect((await visit(bed.host(1).address, 'http://early.test:8084/')).text.trim()).toBe('good');
  });

  it.for(PROXIES)(
    "loses no request of Traefik's $provider provider on $socket socket",
    async (proxy, { skip }) => {
      const traefik = await fetchTraefik();
      if (!traefik.ok) skip(traefik.why);
      const { address } = bed.host(1);
      const url = `http://proxy.test:${proxy.port}/cgi-bin/host`;
      const page = () => visit(address, url).then(({ text }) => text.trim(), String);
      // Traefik lists the containers before it follows their events, and misses a change in between.
      await scene.deploy(bed, 1, 'proxy', proxyFile(proxy, 0));
      await expect.poll(page, WAIT).toBe('404 page not found');
      await scene.deploy(bed, 1, 'proxy', proxyFile(proxy, 1));
      await expect.poll(page, WAIT).toBe('v1');
      const visitors = startVisitors([address], url, { pauseMs: 50, keepAlive: false, page: 'v' });
      await scene.deploy(bed, 1, 'proxy', proxyFile(proxy, 2));
      await expect.poll(page, WAIT).toBe('v2');
      const { failed } = await visitors.stop();
      await scene.cli(bed.host(1), 'rm', '--stack', 'proxy');
      expect(failed).toEqual([]);
    },
  );
});
