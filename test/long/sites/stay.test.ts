// Stacks and traffic stay at their site. h1 is rented, and h2 is at home. The tests are the steps of one
// story, in order.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, until, WEB_IMAGE } from '../../hosts/bed.ts';
import { tell } from '../../hosts/mesh.ts';
import { CADDY_IMAGE, prepareCaddyImage } from '../../hosts/public/images.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { ready } from '../../hosts/public/world.ts';
import * as scene from '../../hosts/scenario.ts';
import { HOME_LINE, sitesOf } from '../../hosts/sites/sites.ts';
import { volumeAt } from '../data/answers.ts';

const POLL = { timeout: 90_000, interval: 250 };
const AT_HOME = { 'x-shoal': { site: 'home' } };

/** Its page names the host that it runs on. */
const server = (domain: string, replicas = 1) => ({
  image: WEB_IMAGE,
  command: ['sh', '-c', 'echo served-by-$$SHOAL_HOST >/www/index.html; exec /serve'],
  deploy: { replicas, labels: { 'shoal.host': `http://${domain}` } },
});
const BLOG = {
  web: { ...server('blog.test', 2), ports: [{ target: 80, published: 8080, mode: 'ingress' }] },
  client: { image: WEB_IMAGE, deploy: { mode: 'global' } },
};
const SHOP = {
  services: { web: server('shop.test'), db: { image: WEB_IMAGE, volumes: ['data:/data'] } },
  volumes: { data: { 'x-shoal': { copies: 1, every: '5s' } } },
};
const HUB = { ...server('hub.test:8123'), network_mode: 'host', environment: { PORT: '8123' } };

let bed: Bed;

const deploy = (stack: string, file: object) => scene.deploy(bed, 1, stack, JSON.stringify(file));
const tasksOf = async (service: string) =>
  (await scene.tasksAt(bed.host(1))).filter((task) => task.service === service);
const placesOf = async (service: string) =>
  (await tasksOf(service)).map(({ host, state }) => `${host} ${state}`).join();

async function shown(...words: string[]): Promise<string> {
  const out = await tell(bed.host(1), ...words);
  console.log(`$ shoal ${words.join(' ')}\n${out}`);
  return out;
}

const pageOf = (domain: string, index = 1): Promise<string> =>
  visit(bed.host(index).address, `http://${domain}/`, { signal: AbortSignal.timeout(2_000) }).then(
    ({ text }) => text.trim(),
    String,
  );

const untilServedBy = (host: string, domain: string, index = 1) =>
  expect.poll(() => pageOf(domain, index), POLL).toBe(`served-by-${host}`);

describe.skipIf(!ready.ok)('stacks at two sites', () => {
  beforeAll(async () => {
    bed = await scene.mesh('stay', 2, { sites: { home: [2], line: HOME_LINE, decoy: true } });
    await prepareCaddyImage(bed);
    await tell(bed.host(1), 'domains', 'set', '--image', CADDY_IMAGE);
  });
  afterEach(async ({ task }) => {
    if (task.result?.state === 'fail') await shown('ps');
    expect(await sitesOf(bed).decoyPackets()).toEqual([]);
  });
  afterAll(() => bed?.down());

  it('leads names, ports and domains to the replica of their own site', async () => {
    await deploy('blog', { services: BLOG });
    expect(await shown('host', 'ls')).toMatch(/h2 .* home +by tunnel/);
    for (const { name, index, address } of bed.hosts()) {
      await untilServedBy(name, 'blog.test', index);
      const script = `for i in 1 2 3 4 5 6; do wget -qO- web; wget -qO- ${address}:8080; done`;
      const pages = (await tell(bed.host(index), 'exec', `blog_client.${name}`, 'sh', '-c', script)).split(
        '\n',
      );
      for (let count = 0; count < 6; count++) pages.push(await pageOf('blog.test', index));
      expect(pages).toEqual(Array(18).fill(`served-by-${name}`));
    }
  });

  it('moves a stack to the site that it names, and keeps the container that is there', async () => {
    const kept = (await tasksOf('blog_web')).find(({ host }) => host === 'h2');
    await expect(deploy('blog', { services: BLOG, 'x-shoal': { site: 'hoem' } })).rejects.toThrow('hoem');
    await deploy('blog', { services: BLOG, ...AT_HOME });
    await expect.poll(() => placesOf('blog_web'), POLL).toBe('h2 running,h2 running');
    expect((await tasksOf('blog_web')).map(({ containerId }) => containerId)).toContain(kept?.containerId);
    await untilServedBy('h2', 'blog.test');
  });

  it('serves a task on the host network at home, and sends nothing of it in plain', async () => {
    await deploy('hub', { services: { hub: HUB }, ...AT_HOME });
    const { bytes } = await sitesOf(bed).capture(() => untilServedBy('h2', 'hub.test'));
    expect(bytes.includes('served-by')).toBe(false);
    await tell(bed.host(1), 'stack', 'rm', 'hub');
  });

  it('serves from the rented side when home loses power', async () => {
    await deploy('shop', { ...SHOP, ...AT_HOME });
    await until('the standby has a copy', POLL.timeout, async () =>
      (await volumeAt(bed.host(1), 'shop_data'))?.standby?.copies.some(({ takenAt }) => takenAt),
    );
    await shown('ps', 'shop');
    expect(await shown('whatif', '--lose', 'site:home')).toContain('shoal failover shop');
    const tookMs = await scene.timed(() =>
      Promise.all([sitesOf(bed).powerOff(), untilServedBy('h1', 'blog.test')]),
    );
    scene.measured('the rented side serves after', tookMs);
  });

  it('keeps an app with its data after a failover, and brings both home by a move of the volume', async () => {
    await shown('failover', 'shop', '--yes');
    await sitesOf(bed).powerOn();
    await scene.untilAllAlive(bed);
    await untilServedBy('h1', 'shop.test', 2);
    const status = async () => (await scene.cli(bed.host(1), 'status', '--json')).out;
    await expect.poll(status, POLL).toContain('shoal volume move shop_data --to h2');
    console.log((await scene.cli(bed.host(1), 'status')).out);
    // The move is refused until h2 has set its former data aside.
    const move = () => scene.cli(bed.host(1), 'volume', 'move', 'shop_data', '--to', 'h2');
    await expect.poll(move, POLL).toMatchObject({ code: 0 });
    await expect.poll(() => placesOf('shop_web'), POLL).toBe('h2 running');
    await untilServedBy('h2', 'shop.test');
  });
});
