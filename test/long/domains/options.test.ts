// Sticky sessions with Socket.IO, a stripped path, and tasks that speak only HTTPS, on real hosts.
import { Agent } from 'node:http';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { build } from 'rolldown';
import { io, type Socket } from 'socket.io-client';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { type Bed, until } from '../../hosts/bed.ts';
import { tell } from '../../hosts/mesh.ts';
import { APP_IMAGE, CADDY_IMAGE, importProgram, preparePublicImages } from '../../hosts/public/images.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { ready, untilReady } from '../../hosts/public/world.ts';
import { deploy, HEAL_MS, live, mesh, tasksAt } from '../../hosts/scenario.ts';
import { selfSigned } from '../../self-signed.ts';

const CHAT = `
services:
  web:
    image: shoal/chat:test
    stop_grace_period: 3s
    deploy:
      replicas: 3
      update_config: { order: start-first }
      labels: { shoal.host: "http://chat.test", shoal.proxy-options: sticky }
`;

describe.skipIf(!ready.ok)('proxy options', () => {
  let bed: Bed;
  const shoal = (...args: string[]) => tell(live(bed)[0]!, ...args);
  beforeAll(async () => {
    bed = await mesh('e2e-options', 3);
    const file = join(bed.host(1).dir, 'chat.cjs');
    const input = join(import.meta.dirname, '../../hosts/public/chat.mjs');
    await build({ input, platform: 'node', logLevel: 'silent', output: { file, format: 'cjs' } });
    await preparePublicImages(bed);
    await importProgram(bed, 'shoal/chat:test', { '/node': process.execPath, '/chat.cjs': file });
    await shoal('domains', 'set', '--image', CADDY_IMAGE);
  });
  afterAll(() => bed?.down());

  it('strip a path, and lead to a task that speaks HTTPS, each for its route', async () => {
    const { cert, key } = selfSigned(bed.host(1).dir, 'DNS:other');
    const file = { services: { web: { image: APP_IMAGE, environment: { PEM: cert + key } } } };
    await deploy(bed, 1, 'shop', JSON.stringify(file));
    await shoal('expose', 'shop_web', 'http://shop.test/api', '--strip-path');
    await shoal('expose', 'shop_web', 'http://shop.test:443', '--https-task');
    await deploy(bed, 1, 'shop', JSON.stringify(file));
    const seen = (path: string) =>
      until(path, HEAL_MS, async () => {
        const { status, text } = await visit(bed.host(2).address, `http://shop.test${path}`);
        return status === 200 && JSON.parse(text);
      });
    expect(await seen('/apis')).toMatchObject({ url: '/apis', headers: { host: 'shop.test' } });
    expect(await seen('/api/a%2Fb?c=/api')).toMatchObject({
      url: '/a%2Fb?c=/api',
      headers: { 'x-forwarded-prefix': '/api' },
    });
    expect(await seen('/api')).toMatchObject({ url: '/' });
    await shoal('rm', '--stack', 'shop');
  });

  it('keep a visitor of Socket.IO with its replica through all hosts, an update and the loss of that replica', async () => {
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
    for (let round = 0; round < 20; round++, await pause(200)) expect(await all()).toEqual(first);
    expect([new Set(first).size > 1, visitors.map(({ sessions }) => sessions)]).toEqual([
      true,
      first.map(() => 1),
    ]);

    await shoal('update', '--force', 'chat_web', '--timeout', '3m');
    await until(
      'the former tasks are gone',
      HEAL_MS,
      async () => (await tasksAt(bed.host(1))).filter(({ state }) => state === 'running').length === 3,
    );
    await until('each visitor has a new session', HEAL_MS, () =>
      visitors.every(({ sessions }) => sessions > 1),
    );
    expect([await all(), visitors.map(({ sessions }) => sessions)]).toEqual([first, first.map(() => 2)]);

    // No host may take the replica, so its slot stays empty.
    for (const { name } of hosts) await shoal('host', 'pause', name);
    const lost = (await tasksAt(bed.host(1))).find(
      ({ name, state }) => state === 'running' && name === `chat_${first[0]}`,
    )!;
    hosts = hosts.filter(({ name }) => name !== lost.host);
    await bed.kill(Number(lost.host?.slice(1)));
    expect(await all()).not.toContain(first[0]);
  });
});
