// Domains on real hosts with Caddy: what goes through, and that no request is lost while tasks, agents and hosts come and go.
import { hash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:http2';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { outsideOf } from '../../hosts/public/dns.ts';
import { APP_IMAGE } from '../../hosts/public/images.ts';
import { open, openWebSocket, startVisitors, visit } from '../../hosts/public/visitor.ts';
import { ready, untilDomain, untilReady, useWorld } from '../../hosts/public/world.ts';
import { cli, HEAL_MS } from '../../hosts/scenario.ts';

const SHOP = `
services:
  web:
    image: ${APP_IMAGE}
    stop_grace_period: 1m
    healthcheck: { test: [CMD, /busybox, wget, -qO-, "http://127.0.0.1/"], interval: 2s, start_period: 3m }
    labels:
      shoal.host: shop.test, www.shop.test -> shop.test
    deploy: { replicas: 3, update_config: { parallelism: 3, order: start-first } }
  api:
    image: ${APP_IMAGE}
    ports: ["8080:80"]
    deploy:
      placement: { constraints: [node.hostname == h2] }
      labels: ["shoal.host=shop.test/api, shop.test:50051/shop.Orders"]
`;
const NAMES = ['shop.test', 'www.shop.test'];
const LONG_TIMEOUT = ['--timeout', '3m'];

describe.skipIf(!ready.ok)('a domain', () => {
  const world = useWorld('e2e-proxy', { shop: SHOP }, NAMES);
  const at = (index: number): string => world.bed.host(index).address;
  const trust = () => ({ ca: world.authority.root });
  const shoal = (...args: string[]) => tell(world.bed.host(1), ...args);
  const seenAt = async (index: number, path: string, body?: Buffer) =>
    JSON.parse((await visit(at(index), `https://shop.test${path}`, { ...trust(), body })).text);
  const proxyOf = async (index: number): Promise<string> =>
    ok(await world.bed.docker(index, 'ps', '--quiet', '--filter', 'label=shoal.proxy'));

  beforeEach(async () => {
    for (const name of NAMES) await untilReady(world.bed, name);
    // Caddy 2.6 ends WebSockets when it drops a name, so the names of earlier tests must be gone.
    for (const name of ['plain.test', 'wrong.test'])
      for (const index of [1, 2, 3])
        await until(
          `${name} is gone`,
          HEAL_MS,
          async () => (await visit(at(index), `http://${name}/`).catch(() => null))?.status === 404,
        );
  });

  it('leads from every host to all tasks, by its paths, with the address of the visitor', async () => {
    for (const index of [1, 2, 3]) {
      const tasks = new Set<string>();
      await until(
        'three tasks answer',
        HEAL_MS,
        async () => tasks.add((await seenAt(index, '/apis')).task).size === 3,
      );
      expect([...tasks].sort()).toEqual(['web.1', 'web.2', 'web.3']);
      expect(await seenAt(index, '/api/cart?id=1')).toMatchObject({
        task: 'api.1',
        url: '/api/cart?id=1',
        headers: { host: 'shop.test', 'x-forwarded-for': outsideOf(world.bed), 'x-forwarded-proto': 'https' },
      });
    }
    for (const url of ['http://shop.test/a?b={env.PATH}', 'https://www.shop.test/a?b={env.PATH}'])
      expect((await visit(at(3), url, trust())).headers.location).toBe('https://shop.test/a?b={env.PATH}');
    expect((await visit(at(1), 'http://other.test/')).status).toBe(404);
    expect(await shoal('domains')).toMatch(
      /https:\/\/shop\.test\/api +shop_api:80 \(1 task\) .* from Pebble/,
    );
  });

  it('carries large uploads, streams and gRPC over HTTP/2, and offers HTTP/3', async () => {
    const upload = randomBytes(64 * 1024 * 1024);
    expect((await seenAt(1, '/api', upload)).sum).toBe(hash('sha256', upload));
    const stream = await open(at(1), 'https://shop.test/stream', trust());
    expect(String((await once(stream, 'data'))[0])).toBe('first\n');
    expect(stream.headers['alt-svc']).toContain('h3=":443"');
    stream.destroy();

    const session = connect('https://shop.test', { host: at(1), servername: 'shop.test', ...trust() });
    onTestFinished(() => session.destroy());
    const call = session.request({
      ':method': 'POST',
      ':path': '/shop.Orders/Echo',
      'content-type': 'application/grpc',
    });
    call.write('one');
    expect(String((await once(call, 'data'))[0])).toBe('one');
    expect((await once(call.end(), 'trailers'))[0]).toMatchObject({ 'grpc-status': '0' });
  });

  it('loses no request and no WebSocket of another service in an update, a drain and a scale down', async () => {
    const socket = await openWebSocket(at(1), 'https://shop.test/api', trust());
    onTestFinished(socket.close);
    const visitors = startVisitors([1, 2, 3].map(at), 'https://shop.test/', trust());
    // These answers last longer than the pause between a task's leaving and its stop signal.
    const slow = startVisitors([1, 1, 2, 2, 3, 3].map(at), 'https://shop.test/slow', {
      ...trust(),
      page: 'first\nlast\n',
    });
    onTestFinished(async () => void (await Promise.all([visitors.stop(), slow.stop()])));
    await shoal('update', 'shop_web', '--env', 'COLOUR=blue', ...LONG_TIMEOUT);
    await shoal('host', 'drain', 'h3', ...LONG_TIMEOUT);
    await shoal('scale', 'shop_web=1', ...LONG_TIMEOUT);
    await until('one task is left', HEAL_MS, async () => (await running(world.bed, 'shop_web')).length === 1);
    await until('enough requests', HEAL_MS, () => visitors.seen.asked > 1_000);
    expect([...visitors.seen.failed, ...slow.seen.failed]).toEqual([]);
    expect(await seenAt(3, '/')).toMatchObject({ colour: 'blue' });
    expect(await socket.echo('still here')).toBe('still here');
  });

  it('is served while the agent is away, by a Caddy that no change restarts and that has no key on disk', async () => {
    const { bed } = world;
    const proxy = await proxyOf(1);
    const socket = await openWebSocket(at(1), 'https://shop.test/api', trust());
    onTestFinished(socket.close);
    await bed.stopAgent(1);
    expect(await seenAt(1, '/api')).toMatchObject({ host: 'h2' });
    await bed.startAgent(1);
    await untilReady(bed, 'shop.test');
    expect(await socket.echo('still here')).toBe('still here');
    await shoal('expose', 'shop_api', 'plain.test', '--http', ...LONG_TIMEOUT);
    expect((await visit(at(1), 'http://plain.test/')).text).toContain('"api.1"');
    expect(await proxyOf(1)).toBe(proxy);
    const { dataDir, logFile } = bed.host(1);
    expect((await bed.exec(1, ['grep', '-rl', 'BEGIN PRIVATE KEY', dataDir, logFile])).stdout).toBe('');
  });

  it('gets a new Caddy when one dies, and keeps the old one when a new image has none', async () => {
    const { bed } = world;
    ok(await bed.docker(2, 'kill', await proxyOf(2)));
    await until('h2 serves again', HEAL_MS, () => seenAt(2, '/').catch(() => null));
    await shoal('domains', 'set', '--image', APP_IMAGE);
    await untilDomain(bed.host(1), 'shop.test', ({ faults }) =>
      faults.join().includes(`h2: image ${APP_IMAGE} does not run caddy`),
    );
    expect(await seenAt(2, '/api')).toMatchObject({ task: 'api.1' });
  });

  it('is checked by doctor, which names a firewall, a taken port, a wrong port and wrong DNS', async () => {
    const { bed, dns } = world;
    const doctor = () =>
      expect.poll(async () => (await cli(bed.host(1), 'doctor')).out, { timeout: HEAL_MS });
    await doctor().toContain('2 domains and 1 port, tried from 3 hosts: ok');
    await shoal('host', 'label', 'h3', 'shoal.ingress=false');
    await until('h3 has no proxy', HEAL_MS, async () => (await proxyOf(3)) === '');
    const pid = ok(
      await bed.exec(3, ['sh', '-c', 'busybox httpd -f -p 80 -h /run >/dev/null 2>&1 & echo $!']),
    );
    onTestFinished(async () => void (await bed.exec(3, ['kill', pid])));
    await until('the other program listens', HEAL_MS, () =>
      visit(at(3), 'http://other.test/').catch(() => null),
    );
    const wall =
      'table ip wall { chain in { type filter hook prerouting priority -400; iifname eth0 tcp dport { 443, 8080 } drop; }; }';
    ok(await bed.exec(2, ['nft', wall]));
    onTestFinished(async () => void (await bed.exec(2, ['nft', 'delete table ip wall'])));
    await shoal('host', 'label', 'h3', '--rm', 'shoal.ingress');
    await shoal('expose', '-d', 'shop_api', 'http://wrong.test:81');
    dns.records.set('www.shop.test', outsideOf(bed));
    const lines = [
      `proxy of h3: port 80/tcp is not open: busybox (process ${pid}) has it`,
      'from h1, h3: port 443 of h2 does not answer: allow TCP 443 in its firewall',
      'from h1, h3: port 8080 of h2 does not answer',
      'wrong.test: shop_api does not listen on 0.0.0.0:81',
      'wrong.test: DNS does not know the name',
      `www.shop.test: DNS leads to ${outsideOf(bed)}, where no proxy of this mesh answers`,
    ];
    await doctor().toSatisfy((out: string) => lines.every((line) => out.includes(line)));
  });

  it('goes on when all other hosts die, and ends the answers that they were giving', async () => {
    const { bed } = world;
    await shoal('expose', 'shop_api', 'http://plain.test', ...LONG_TIMEOUT);
    const stream = await open(at(3), 'http://plain.test/stream', { signal: undefined });
    stream.resume().on('error', () => undefined);
    await Promise.all([bed.kill(1), bed.kill(2)]);
    await until('h3 answers', HEAL_MS, () => seenAt(3, '/').catch(() => null));
    await until('the stream ends', HEAL_MS, () => stream.destroyed);
    expect(await seenAt(3, '/')).toMatchObject({ host: 'h3' });
  });
});
