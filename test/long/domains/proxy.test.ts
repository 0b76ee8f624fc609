// Domains on real hosts with Caddy: what goes through, and that no request is lost while tasks, agents and
// hosts come and go.

import { hash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { Agent } from 'node:http';
import { connect } from 'node:http2';
import { buffer } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { gunzipSync } from 'node:zlib';
import { io, type Socket } from 'socket.io-client';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { doctorAt } from '../../hosts/findings.ts';
import { tell } from '../../hosts/mesh.ts';
import { outsideOf } from '../../hosts/public/dns.ts';
import { APP_IMAGE } from '../../hosts/public/images.ts';
import { open, openWebSocket, startVisitors, visit } from '../../hosts/public/visitor.ts';
import { ready, untilDomain, untilReady, useWorld } from '../../hosts/public/world.ts';
import { deploy, HEAL_MS, live, tasksAt } from '../../hosts/scenario.ts';
import { selfSigned } from '../../self-signed.ts';
import { CHAT_IMAGE, prepareChatImage } from './images.ts';

const SHOP = `
services:
  web:
    image: ${APP_IMAGE}
    stop_grace_period: 1m
    healthcheck: { test: [CMD, /busybox, wget, -qO-, "http://127.0.0.1/"], interval: 30s, start_period: 3m, start_interval: 1s }
    labels:
      shoal.host: shop.test, www.shop.test -> shop.test
    deploy: { replicas: 3, update_config: { parallelism: 3, order: start-first } }
  api:
    image: ${APP_IMAGE}
    ports: [{ target: 80, published: 8080, mode: ingress }]
    deploy:
      placement: { constraints: [node.hostname == h2] }
      labels: ["shoal.host=shop.test/api, shop.test:50051/shop.Orders"]
`;
const CHAT = `
services:
  web:
    image: ${CHAT_IMAGE}
    stop_grace_period: 3s
    deploy:
      replicas: 3
      update_config: { order: start-first }
      labels: { shoal.host: "http://chat.test", shoal.proxy-options: sticky }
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
    for (const name of ['plain.test', 'wrong.test', 'wiki.test', 'chat.test'])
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
    expect(await untilReady(world.bed, 'shop.test')).toMatchObject({
      routes: expect.arrayContaining([
        expect.objectContaining({ path: '/api', service: 'shop_api', port: 80, tasks: 1 }),
      ]),
      certificate: { issuer: expect.stringContaining('Pebble') },
    });
  });

  it('carries large uploads, streams and gRPC over HTTP/2, and offers HTTP/3', async () => {
    const upload = randomBytes(16 * 1024 * 1024);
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
    const visitors = startVisitors([1, 2, 3].map(at), 'https://shop.test/', { ...trust(), pauseMs: 40 });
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
    await until('enough requests', HEAL_MS, () => visitors.seen.asked > 300);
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
      faults.some((fault) => fault.includes('h2') && fault.includes(APP_IMAGE)),
    );
    expect(await seenAt(2, '/api')).toMatchObject({ task: 'api.1' });
  });

  it('is checked by doctor, which names a firewall, a taken port, a wrong port and wrong DNS', async () => {
    const { bed, dns } = world;
    const doctor = () => expect.poll(() => doctorAt(bed.host(1)), { timeout: HEAL_MS, interval: 1_000 });
    await doctor().toMatchObject({ code: 0, entry: { names: 2, ports: 1, hosts: 3 } });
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
    // Each test begins with a deploy, which fails while a domain of its stack leads to a closed port.
    onTestFinished(async () => void (await shoal('unexpose', 'wrong.test')));
    dns.records.set('www.shop.test', outsideOf(bed));
    const faults = [
      `h3.* 80/tcp .*busybox.*${pid}`,
      'h1, h3.* 443 .*h2',
      'h1, h3.* 8080 .*h2',
      'wrong.test.*port 81 of shop_api',
      'wrong.test.*DNS',
      `www.shop.test.*${outsideOf(bed)}`,
    ].map((names) => expect.stringMatching(names));
    await doctor().toMatchObject({ code: 1, entry: { faults: expect.arrayContaining(faults) } });
  });

  it("shows the log of any host's proxy", async () => {
    for (const index of [1, 2]) {
      const { stderr } = await world.bed.docker(index, 'logs', (await proxyOf(index)).trim());
      const [line] = stderr.split('\n');
      expect(line).toContain('"level"');
      expect(await shoal('host', 'logs', '--proxy', `h${index}`)).toContain(`proxy@h${index} | ${line}`);
    }
  });

  it('answers IPv6 clients, also on a host without the task', async () => {
    const { bed } = world;
    for (const index of [1, 3])
      ok(await bed.exec(index, ['ip', 'address', 'add', `2001:db8::${index}/64`, 'dev', 'eth0', 'nodad']));
    await shoal('expose', 'shop_api', 'http://plain.test', ...LONG_TIMEOUT);
    // Not `nc`: it closes its sending side, which Caddy takes for a visitor who has left.
    const ask = ['busybox', 'wget', '-qO-', '--header', 'Host: plain.test', 'http://[2001:db8::1]/'];
    await expect
      .poll(async () => (await bed.exec(3, ask)).stdout, { timeout: HEAL_MS, interval: 500 })
      .toContain('"api.1"');
  });

  it('strips a path, and leads to a task that speaks HTTPS, each for its route', async () => {
    const { bed, dns } = world;
    dns.records.set('wiki.test', at(1));
    const { cert, key } = selfSigned(bed.host(1).dir, 'DNS:other');
    const file = { services: { web: { image: APP_IMAGE, environment: { PEM: cert + key } } } };
    await deploy(bed, 1, 'wiki', JSON.stringify(file));
    await shoal('expose', 'wiki_web', 'http://wiki.test/api', '--strip-path');
    await shoal('expose', 'wiki_web', 'http://wiki.test:443', '--https-task');
    await deploy(bed, 1, 'wiki', JSON.stringify(file));
    const seen = (path: string) =>
      until(path, HEAL_MS, async () => {
        const { status, text } = await visit(bed.host(2).address, `http://wiki.test${path}`);
        return status === 200 && JSON.parse(text);
      });
    expect(await seen('/apis')).toMatchObject({ url: '/apis', headers: { host: 'wiki.test' } });
    expect(await seen('/api/a%2Fb?c=/api')).toMatchObject({
      url: '/a%2Fb?c=/api',
      headers: { 'x-forwarded-prefix': '/api' },
    });
    expect(await seen('/api')).toMatchObject({ url: '/' });
    await shoal('rm', '--stack', 'wiki');
  });

  it('compresses at every host for the domain that asks for it', async () => {
    await shoal('domain', 'add', 'shop_web', 'http://plain.test', '--compress', ...LONG_TIMEOUT);
    onTestFinished(async () => void (await shoal('unexpose', 'plain.test')));
    const path = `/json?${'long'.repeat(500)}`;
    const options = { ...trust(), headers: { 'accept-encoding': 'gzip' } };
    for (const index of [1, 2, 3]) {
      const packed = await buffer(await open(at(index), `http://plain.test${path}`, options));
      expect(packed.length).toBeLessThan(path.length / 4);
      expect(JSON.parse(String(gunzipSync(packed)))).toMatchObject({ url: path });
    }
    expect((await visit(at(1), `https://shop.test${path}`, options)).text).toContain(path);
  });

  it('keeps a visitor of Socket.IO with its replica through all hosts, an update and the loss of that replica', async () => {
    const { bed, dns } = world;
    dns.records.set('chat.test', at(1));
    await prepareChatImage(bed);
    await deploy(bed, 1, 'chat', CHAT);
    await untilReady(bed, 'chat.test');
    let [turn, hosts] = [0, bed.hosts()];
    // Each request goes to the next host.
    const agent = new Agent({
      lookup: (_name, _options, done) =>
        done(null, [{ address: hosts[turn++ % hosts.length]!.address, family: 4 }]),
    });
    const visitors = Array.from({ length: 9 }, () => {
      const socket = io('http://chat.test', {
        transports: ['polling'],
        withCredentials: true,
        forceNew: true,
        agent: agent as never,
        reconnectionDelay: 100,
      });
      // Like a browser, it keeps its cookies for later sessions.
      Object.assign(socket.io.opts, { cookieJar: Object(socket.io.engine)._cookieJar });
      const visitor = { socket, sessions: 0 };
      socket.on('connect', () => visitor.sessions++);
      onTestFinished(() => void socket.close());
      return visitor;
    });
    const who = (socket: Socket): Promise<string> =>
      until('an answer', HEAL_MS, () =>
        socket
          .timeout(3_000)
          .emitWithAck('who')
          .catch(() => null),
      );
    const all = () => Promise.all(visitors.map(({ socket }) => who(socket)));
    const first = await all();
    // A host that has not yet heard of a replica's first task leads to the next replica, which costs a
    // session.
    for (const visitor of visitors) visitor.sessions = 1;
    for (let round = 0; round < 10; round++, await pause(200)) expect(await all()).toEqual(first);
    expect([new Set(first).size > 1, visitors.map(({ sessions }) => sessions)]).toEqual([
      true,
      first.map(() => 1),
    ]);

    await shoal('update', '--force', 'chat_web', '--timeout', '3m');
    await until(
      'the former tasks are gone',
      HEAL_MS,
      async () => (await running(bed, 'chat_web')).length === 3,
    );
    await until('each visitor has a new session', HEAL_MS, () =>
      visitors.every(({ sessions }) => sessions > 1),
    );
    expect([await all(), visitors.map(({ sessions }) => sessions)]).toEqual([first, first.map(() => 2)]);

    // No host may take the replica, so its slot stays empty.
    onTestFinished(async () => {
      for (const { name } of bed.hosts()) await tell(live(bed)[0]!, 'host', 'activate', name);
    });
    for (const { name } of hosts) await shoal('host', 'pause', name);
    const lost = (await tasksAt(bed.host(1))).find(
      ({ name, state }) => state === 'running' && name === `chat_${first[0]}`,
    )!;
    hosts = hosts.filter(({ name }) => name !== lost.host);
    await bed.kill(Number(lost.host?.slice(1)));
    expect(await all()).not.toContain(first[0]);
  });

  it('goes on when all other hosts die, repeats the GETs that they had not answered, and ends the answers that they were giving', async () => {
    const { bed } = world;
    await shoal('expose', 'shop_api', 'http://plain.test', ...LONG_TIMEOUT);
    const stream = await open(at(3), 'http://plain.test/stream', { signal: undefined });
    stream.resume().on('error', () => undefined);
    for (const index of [1, 2]) {
      const id = ok(await bed.docker(index, 'ps', '--quiet', '--filter', 'label=shoal.service=shop_web'));
      if (id !== '') ok(await bed.docker(index, 'kill', '--signal', 'STOP', ...id.split('\n')));
    }
    const unanswered = Array.from({ length: 12 }, () => seenAt(3, '/').catch(String));
    await pause(1_000);
    await Promise.all([bed.kill(1), bed.kill(2)]);
    expect(await Promise.all(unanswered)).toMatchObject(unanswered.map(() => ({ host: 'h3' })));
    await until('h3 answers', HEAL_MS, () => seenAt(3, '/').catch(() => null));
    await until('the stream ends', HEAL_MS, () => stream.destroyed);
    expect(await seenAt(3, '/')).toMatchObject({ host: 'h3' });
  });
});
