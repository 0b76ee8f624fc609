// Images that are built where `deploy` is called, and tasks that live together, on three hosts.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { BUSYBOX_IMAGE, WEB_IMAGE } from '../../hosts/images.ts';
import { HEAL_MS, mesh } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const ready = available();
if (!ready.ok) console.warn(`left out: builds on real hosts, because ${ready.why}`);

const BUILT = `services:
  page:
    build:
      context: page
      args: {TEXT: built}
    deploy: {mode: global}
    extra_hosts: ["host.docker.internal:host-gateway"]
    dns_opt: ["timeout:2"]
`;

/** A file of 2016, with images that these hosts have. */
const OLD = `version: '2'
services:
  web:
    image: ${WEB_IMAGE}
    volumes_from:
      - app
    ports:
      - 80:80
  fpm:
    image: ${BUSYBOX_IMAGE}
    volumes_from:
      - app
    environment:
      - FOO
      - BAR
  app:
    image: ${BUSYBOX_IMAGE}
  db:
    image: ${BUSYBOX_IMAGE}
    volumes:
      - database:/var/lib/mysql
volumes:
  database:
`;

let bed: Bed;
beforeAll(async () => {
  if (ready.ok) bed = await mesh('e2e-build', 3);
});
afterAll(() => bed?.down());

async function deploy(stack: string, text: string, env: Record<string, string> = {}): Promise<void> {
  const file = join(bed.host(1).dir, `${stack}.yml`);
  writeFileSync(file, text);
  ok(await bed.exec(1, ['shoal', 'deploy', '-f', file, stack], { env }));
}

it.skipIf(!ready.ok)('an image that was built on one host runs on all of them', async () => {
  const folder = join(bed.host(1).dir, 'page');
  mkdirSync(folder);
  writeFileSync(join(folder, 'text'), 'built here\n');
  writeFileSync(
    join(folder, 'Dockerfile'),
    `FROM ${WEB_IMAGE}\nARG TEXT\nLABEL text=$TEXT\nCOPY text /www/index.html\n`,
  );
  await deploy('site', BUILT);
  const tasks = await running(bed, 'site_page');
  expect(tasks.map(({ host }) => host).sort()).toEqual([1, 2, 3]);
  for (const { host, id, labels } of tasks) {
    expect(labels['text']).toBe('built');
    expect((await bed.docker(host, 'exec', id, 'cat', '/www/index.html')).stdout).toBe('built here\n');
    const { stdout } = await bed.docker(host, 'exec', id, 'cat', '/etc/hosts', '/etc/resolv.conf');
    expect(stdout).toMatch(/^[\d.]+\s+host\.docker\.internal$/m);
    expect(stdout).toContain('timeout:2');
  }
});

it.skipIf(!ready.ok)('an old file with volumes_from runs its three services on one host', async () => {
  await deploy('old', OLD, { FOO: 'one', BAR: 'two' });
  await until('all four tasks run', HEAL_MS, async () => {
    const found = await Promise.all(['web', 'fpm', 'app', 'db'].map((name) => running(bed, `old_${name}`)));
    return found.every(({ length }) => length === 1);
  });
  const places = await Promise.all(['web', 'fpm', 'app'].map((name) => running(bed, `old_${name}`)));
  expect(new Set(places.flat().map(({ host }) => host)).size).toBe(1);
  const [fpm] = await running(bed, 'old_fpm');
  const { stdout } = await bed.docker(fpm!.host, 'exec', fpm!.id, 'env');
  expect(stdout).toMatch(/FOO=one\n(.*\n)*BAR=two|BAR=two\n(.*\n)*FOO=one/);
});

it.skipIf(!ready.ok)(
  'a task with the network of another one has its names, and follows it to a new container',
  async () => {
    const client = `client: {image: "${BUSYBOX_IMAGE}", network_mode: "service:vpn"}`;
    const others = `vpn: {image: "${WEB_IMAGE}"}\n  asker: {image: "${BUSYBOX_IMAGE}"}`;
    await deploy('net', `services:\n  ${client}\n  ${others}\n`);
    const idOf = async (service: string) => (await running(bed, `net_${service}`))[0];
    const page = async (service: string, url: string): Promise<string> => {
      const task = await idOf(service);
      return task ? (await bed.docker(task.host, 'exec', task.id, 'wget', '-qO-', url)).stdout : '';
    };
    const untilServes = () =>
      until('both ways lead to the page', HEAL_MS, async () => {
        const pages = [await page('client', 'http://127.0.0.1/'), await page('asker', 'http://client/')];
        return pages.every((text) => text === 'shoal web\n');
      });
    await untilServes();
    const before = await idOf('client');
    ok(await bed.shoal(2, 'restart', 'net_vpn.1'));
    await until('the client has a new container', HEAL_MS, async () => {
      const tasks = await running(bed, 'net_client');
      return tasks.length === 1 && tasks[0]?.id !== before?.id;
    });
    await untilServes();
  },
);
