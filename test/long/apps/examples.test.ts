// The other projects of examples/ start on three hosts, and survive the loss of a host that has none of their
// data.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { parseDocument } from 'yaml';
import { z } from 'zod';
import { copyExample, type Example } from '../../hosts/apps/examples.ts';
import { loadApps } from '../../hosts/apps/images.ts';
import type { App } from '../../hosts/apps/recipes.ts';
import { untilRunning } from '../../hosts/apps/shop.ts';
import { type Bed, type Host, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { CADDY_IMAGE, prepareCaddyImage } from '../../hosts/public/images.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { restore } from '../../hosts/restore.ts';
import { cli, HEAL_MS, live, mesh, untilAllAlive } from '../../hosts/scenario.ts';
import { available, setUp } from '../../hosts/setup.ts';

const ready = available().ok ? await setUp(console.warn, ['caddy']) : available();
if (!ready.ok) console.warn(`left out: the examples on real hosts, because ${ready.why}`);

const TIMEOUTS = { timeout: HEAL_MS, interval: 500 };
const BLOG = 'http://blog.example.com';

let bed: Bed;

/** Loading an image is costly, so only h1 gets those of the services with data. */
const ON_FIRST_HOST: App[] = ['postgres', 'redis', 'wordpress', 'mariadb', 'prometheus', 'syslog-ng'];

/** Copies an example, and places these of its services on h1. */
function copyWithData(name: string, services: string[]): Example {
  const example = copyExample(bed, name);
  const file = join(example.folder, 'compose.yml');
  const compose = parseDocument(readFileSync(file, 'utf8'));
  for (const service of services)
    compose.setIn(['services', service, 'deploy', 'placement', 'constraints'], ['node.hostname == h1']);
  writeFileSync(file, String(compose));
  return example;
}

async function lose(index: number): Promise<void> {
  await bed.kill(index);
  await untilAllAlive(bed);
}

async function untilBlogShows(title: string): Promise<void> {
  for (const { address } of live(bed))
    await expect
      .poll(async () => (await visit(address, `${BLOG}/`)).text, TIMEOUTS)
      .toContain(`<title>${title}`);
}

/** Runs etcdctl in a member until it succeeds, since it fails while the members elect a leader. */
async function etcdctl(member: number, ...args: string[]): Promise<string> {
  const { out } = await until(`etcdctl ${args.join(' ')} in etcd${member}`, HEAL_MS, async () => {
    const ran = await cli(live(bed)[0]!, 'exec', `etcd_etcd${member}`, 'etcdctl', ...args);
    return ran.code === 0 ? ran : undefined;
  });
  return out.trim();
}

const samples = z.object({
  data: z.object({ result: z.array(z.object({ metric: z.object({ instance: z.string() }) })) }),
});

/** Returns the names of the targets that match a query of Prometheus. */
async function targets({ address }: Host, query: string): Promise<string[]> {
  const { text } = await visit(
    address,
    `http://prometheus:9090/api/v1/query?query=${encodeURIComponent(query)}`,
  );
  return samples
    .parse(JSON.parse(text))
    .data.result.map(({ metric }) => metric.instance.split(':')[0]!)
    .toSorted();
}

async function untilAllAreScraped(): Promise<void> {
  const [entry] = live(bed);
  await untilRunning(bed, 'shop_app', 3);
  // A replacement has the name of the lost replica, so only new samples count.
  const fresh = `timestamp(shop_orders_total) > ${Date.now() / 1000}`;
  const replicas = [1, 2, 3].map((slot) => `${slot}.app.shop.shoal.internal`);
  await expect.poll(() => targets(entry!, fresh), TIMEOUTS).toEqual(replicas);
  const agents = () => targets(entry!, `shoal_hosts{state="alive"} == ${live(bed).length}`);
  await expect.poll(agents, TIMEOUTS).toEqual(live(bed).map(({ name }) => name));
}

describe.skipIf(!ready.ok)('the example', () => {
  beforeAll(async () => {
    bed = await mesh('long-examples', 3, { apps: ['nginx', 'python', 'etcd'] });
    await loadApps(ON_FIRST_HOST, [bed.host(1).dockerSocket]);
  });
  beforeEach(() => restore(bed));
  afterAll(() => bed?.down());

  it('etcd takes writes and keeps them while two hosts are lost in turn', async () => {
    await copyExample(bed, 'etcd').deploy();
    const members = [1, 2, 3];
    const hosts = await Promise.all(
      members.map(async (member) => (await running(bed, `etcd_etcd${member}`))[0]!.host),
    );
    expect(hosts.toSorted()).toEqual([1, 2, 3]);
    for (const [at, member] of members.slice(0, 2).entries()) {
      await bed.kill(hosts[at]!);
      await etcdctl(member + 1, 'put', `without/${member}`, 'written');
      await bed.raise(hosts[at]!);
      const keys = await etcdctl(member, 'get', '--prefix', 'without/', '--keys-only');
      expect(keys.split(/\s+/)).toEqual(members.slice(0, member).map((one) => `without/${one}`));
    }
  });

  it('wordpress is installed under its domain, and every host that is left shows it', async () => {
    await prepareCaddyImage(bed);
    await tell(bed.host(1), 'domains', 'set', '--image', CADDY_IMAGE);
    await copyWithData('wordpress', ['wordpress', 'db']).deploy();
    const { address } = bed.host(1);
    const redirect = async () => (await visit(address, `${BLOG}/`)).headers.location;
    await expect.poll(redirect, TIMEOUTS).toBe(`${BLOG}/wp-admin/install.php`);
    const { text } = await visit(address, `${BLOG}/wp-admin/install.php?step=2`, {
      headers: { 'content-type': 'application/x-www-form-urlencoded' },
      body: 'weblog_title=Fish&user_name=admin&admin_password=pw&admin_password2=pw&admin_email=admin@example.com',
    });
    expect(text).toContain('Success!');
    await untilBlogShows('Fish');
    await lose(3);
    await untilBlogShows('Fish');
  });

  it("monitoring finds all agents and the shop's replicas, also those that replace lost ones, and collects their logs", async () => {
    const shop = copyWithData('shop', ['db', 'cache']);
    await shop.deploy();
    await copyWithData('monitoring', ['prometheus', 'logs']).deploy();
    await untilAllAreScraped();
    const replica = (await running(bed, 'shop_app')).find(({ host }) => host !== 1);
    await lose(replica!.host);
    await untilAllAreScraped();
    await shop.deploy(
      '-f',
      'compose.yml',
      '-f',
      join(import.meta.dirname, '../../../examples/monitoring/shop-logs.yml'),
    );
    const senders = async () => {
      for (const { address } of live(bed)) await visit(address, 'http://shop.test:8080/collected');
      const { out } = await cli(
        live(bed)[0]!,
        'exec',
        'monitoring_logs',
        'sh',
        '-c',
        'cat /var/log/services/shop_web.*',
      );
      return [...new Set(out.match(/(?<= )h\d(?= .*GET \/collected)/g))].sort();
    };
    const webs = (await running(bed, 'shop_web')).map(({ host }) => `h${host}`);
    await expect.poll(senders, TIMEOUTS).toEqual([...new Set(webs)].sort());
    expect(await tell(live(bed)[0]!, 'logs', '--grep', 'collected', 'shop_web')).toContain('GET /collected');
  });
});
