// Three bad releases and three good ones of an app behind nginx, with a worker and a migration, at one
// request a second (rules C57, C59). unit/mesh/views/trial.test.ts has the whole table.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { type Bed, BUSYBOX_IMAGE } from '../../hosts/bed.ts';
import { tell } from '../../hosts/mesh.ts';
import { CADDY_IMAGE, prepareCaddyImage } from '../../hosts/public/images.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { ready } from '../../hosts/public/world.ts';
import { cli, HEAL_MS, mesh } from '../../hosts/scenario.ts';
import { problemsAt } from './answers.ts';

const WAIT = { timeout: HEAL_MS, interval: 500 };
const PATHS = ['/', '/cgi-bin/order', '/old'];
const NGINX = 'server { listen 80; location / { proxy_pass http://app:8000; } }';

let bed: Bed;
let timer: NodeJS.Timeout;
let version = 0;
const orders: number[] = [];

const shoal = (...args: string[]) => cli(bed.host(1), ...args);
const composeFile = (): string => join(bed.host(1).dir, 'shop.yml');
const deployAgain = () => shoal('deploy', '-f', composeFile(), 'shop');

function release({ before = 'true', address = '8000', order = 201, worker = 'sleep 1d' } = {}) {
  version += 1;
  const busybox = (script: string) => ({
    image: BUSYBOX_IMAGE,
    init: true,
    environment: { VERSION: version },
    command: ['sh', '-c', script],
  });
  const server = String.raw`cd /tmp; mkdir cgi-bin; touch index.html old
cat >cgi-bin/order <<'END'
#!/bin/sh
printf 'Status: ${order} Done\r\nContent-Type: text/plain\r\n\r\n'
END
chmod +x cgi-bin/order; ${before}; exec httpd -f -p ${address}`;
  const depends_on = { migrate: { condition: 'service_completed_successfully' } };
  const services = {
    nginx: {
      image: 'nginx:latest',
      command: ['sh', '-c', `echo '${NGINX}' >/etc/nginx/conf.d/default.conf; exec nginx -g 'daemon off;'`],
      depends_on: ['app'],
      labels: { 'shoal.host': 'http://shop.test' },
    },
    app: { ...busybox(server), expose: ['8000'], depends_on },
    worker: { ...busybox(worker), depends_on },
    migrate: { ...busybox('true'), restart: 'no' },
  };
  writeFileSync(composeFile(), JSON.stringify({ services }));
  return deployAgain();
}

async function expectExit(wanted: number, command: ReturnType<typeof shoal>): Promise<void> {
  const { code, out, err } = await command;
  expect(code, out + err).toBe(wanted);
}

async function expectGood(deployed: ReturnType<typeof release>): Promise<void> {
  await expectExit(0, deployed);
  await expectExit(0, shoal('status', 'shop', '--wait'));
  expect(orders.at(-1)).toBe(201);
}

describe.skipIf(!ready.ok)('a shop on two hosts', () => {
  beforeAll(async () => {
    vi.stubEnv('SHOAL_TRIAL', '60');
    bed = await mesh('long-trial', 2, { apps: ['nginx'] });
    await prepareCaddyImage(bed);
    await tell(bed.host(1), 'domain', 'set', '--image', CADDY_IMAGE);
    await expectExit(0, release());
    let count = 0;
    timer = setInterval(async () => {
      const path = PATHS[++count % PATHS.length];
      const answer = await visit(bed.host(1 + (count % 2)).address, `http://shop.test${path}`).catch(
        () => null,
      );
      if (path === '/cgi-bin/order') orders.push(answer?.status ?? 0);
    }, 1_000);
    await vi.waitUntil(() => orders.filter((status) => status === 201).length > 3, WAIT);
  });
  afterAll(async () => {
    clearInterval(timer);
    await bed?.down();
  });

  it('takes a release that starts slowly without losing an order', async () => {
    const first = orders.length;
    await expectGood(release({ before: 'sleep 20' }));
    expect(new Set(orders.slice(first))).toEqual(new Set([201]));
  });

  it('reports a release that fails its orders, until it is rolled back', async () => {
    await release({ order: 500 });
    await expectExit(1, shoal('status', 'shop', '--wait'));
    expect(await problemsAt(bed.host(2), 'shop')).toMatchObject([
      {
        kind: 'path-fails',
        subject: { name: 'shop_app' },
        fixes: expect.arrayContaining([expect.objectContaining({ command: 'shoal rollback shop' })]),
      },
    ]);
    await expectExit(1, deployAgain());
    await expectExit(0, shoal('rollback', 'shop'));
    await expect.poll(() => problemsAt(bed.host(2), 'shop'), WAIT).toEqual([]);
  });

  it('takes a release that removes a path', () => expectGood(release({ before: 'rm old' })));

  it('reports a release whose worker crashes after its deploy', async () => {
    await release({ worker: 'sleep 15; exit 1' });
    await expectExit(1, shoal('status', 'shop', '--wait'));
    expect(await problemsAt(bed.host(2), 'shop')).toMatchObject([
      { kind: 'crashing', subject: { name: 'shop_worker' } },
    ]);
  });

  it('takes a release whose worker exits on purpose', () => expectGood(release({ worker: 'sleep 25' })));

  it('fails a release that listens only on loopback, and serves on', async () => {
    const first = orders.length;
    await expectExit(1, release({ address: '127.0.0.1:8000' }));
    expect(new Set(orders.slice(first))).toEqual(new Set([201]));
  });
});
