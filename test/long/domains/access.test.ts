// Access rules on real hosts with Caddy and pebble.
import { once } from 'node:events';
import { connect } from 'node:http2';
import { Agent } from 'node:https';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { tell } from '../../hosts/mesh.ts';
import { type Authority, startAuthority } from '../../hosts/public/authority.ts';
import { outsideOf, type PublicDns, startPublicDns } from '../../hosts/public/dns.ts';
import {
  APP_IMAGE,
  CADDY_IMAGE,
  OLD_CADDY,
  prepareCaddyImage,
  preparePublicImages,
} from '../../hosts/public/images.ts';
import { openWebSocket, visit } from '../../hosts/public/visitor.ts';
import { ready, untilDomain, untilReady } from '../../hosts/public/world.ts';
import { cli, deploy, HEAL_MS, mesh, untilAllAlive } from '../../hosts/scenario.ts';
import { prepareRelease, treeOf } from '../upgrade/released.ts';

const released = ready.ok ? await prepareRelease('0.3.0') : ready;
const URL = 'https://admin.test';
const stack = (access: string, colour = 'red'): string => `
services:
  web:
    image: ${APP_IMAGE}
    environment: { COLOUR: ${colour} }
    labels: { shoal.host: "admin.test, admin.test:50051/shop.Orders"${access && `, shoal.access: "${access}"`} }
    deploy: { replicas: 2, placement: { constraints: [node.hostname != h3] } }
`;
/** It admits requests with the cookie `in`, and names their user. */
const ASKED = `
services:
  ask:
    image: ${APP_IMAGE}
    command:
      - /node
      - -e
      - |
        http.createServer(({ headers, url }, answer) => {
          const isIn = url === '/verify' && headers.cookie?.startsWith('in');
          answer.writeHead(isIn ? 202 : 302, headers.cookie === 'in' ? { 'remote-user': 'ann' } : { location: '/login' + headers['x-forwarded-uri'] }).end();
        }).listen(4180)
    init: true
`;
const basic = (password: string) => ({ authorization: `Basic ${btoa(`qa:${password}`)}` });

describe.skipIf(!released.ok)('an access rule', () => {
  let [bed, dns, authority] = [] as unknown as [Bed, PublicDns, Authority];
  const shoal = (...args: string[]) => tell(bed.host(1), ...args);
  const at = (index: number): string => bed.host(index).address;
  const ask = (index: number, path: string, headers = {}) =>
    visit(at(index), URL, { ca: authority.root, path, headers });
  const statuses = (path: string, headers = {}) =>
    Promise.all([1, 2, 3].map(async (index) => (await ask(index, path, headers)).status));
  const setPassword = (input: string) =>
    bed.exec(1, ['shoal', 'access', 'set', 'testers', '--user', 'qa', '--password-stdin'], { input });

  /** Returns the status of a gRPC call, of a request by HTTP/2, and of a WebSocket. */
  async function otherWays(index: number, headers: Record<string, string> = {}): Promise<unknown[]> {
    const session = connect(`https://${at(index)}`, { ca: authority.root, servername: 'admin.test' });
    onTestFinished(() => session.destroy());
    const call = async (more: object) =>
      (await once(session.request({ ':authority': 'admin.test', ...headers, ...more }).end(), 'response'))[0][
        ':status'
      ];
    const grpc = { ':method': 'POST', ':path': '/shop.Orders/List', 'content-type': 'application/grpc' };
    const upgrade = { ...headers, connection: 'Upgrade', upgrade: 'websocket' };
    const socket =
      'authorization' in headers || 'cookie' in headers
        ? await openWebSocket(at(index), URL, { ca: authority.root, headers })
        : null;
    onTestFinished(() => socket?.close());
    return [
      await call(grpc),
      await call({ ':path': '/' }),
      socket ? await socket.echo('hello') : (await ask(index, '/', upgrade)).status,
    ];
  }

  /** A client without credentials asks each host 50 times a second during `change`. */
  async function strangersDuring(change: () => Promise<unknown>): Promise<void> {
    const [seen, asking] = [new Set<number | undefined>(), new Set<Promise<unknown>>()];
    const agent = new Agent({ keepAlive: true, maxSockets: 10 });
    const timer = setInterval(() => {
      for (const index of [1, 2, 3]) {
        const options = { ca: authority.root, agent, signal: AbortSignal.timeout(2_000) };
        asking.add(
          visit(at(index), `${URL}/stranger`, options).then(
            ({ status }) => seen.add(status),
            () => undefined,
          ),
        );
      }
    }, 20);
    await change()
      .then(() => pause(2_000))
      .finally(() => clearInterval(timer));
    await Promise.all(asking);
    agent.destroy();
    expect([seen.has(401) || seen.has(503), seen.has(200)]).toEqual([true, false]);
    expect(await shoal('logs', 'admin_web')).not.toContain('stranger');
  }

  beforeAll(async () => {
    bed = await mesh('e2e-access', 3);
    dns = await startPublicDns(bed);
    for (const name of ['admin.test', 'open.test']) dns.records.set(name, at(1));
    authority = await startAuthority(bed);
    await preparePublicImages(bed);
    await shoal('domains', 'set', '--image', CADDY_IMAGE, ...authority.flags);
    ok(await setPassword('first\n'));
  });
  afterAll(async () => {
    authority?.close();
    dns?.close();
    await bed?.down();
  });

  it('holds from the first deploy, through a new password, an update and a rollback', async () => {
    await strangersDuring(async () => {
      await deploy(bed, 1, 'admin', stack('testers, except /api/health /hooks/*'));
      await untilReady(bed, 'admin.test');
      ok(await setPassword('zwölf $ {env.HOME}'));
      expect(await statuses('/', basic('first'))).toEqual([401, 401, 401]);
      expect(
        await statuses('/', {
          authorization: `Basic ${Buffer.from('qa:zwölf $ {env.HOME}').toString('base64')}`,
        }),
      ).toEqual([200, 200, 200]);
      ok(await setPassword('second'));
      await deploy(bed, 1, 'admin', stack('testers, except /api/health /hooks/*', 'blue'));
      await shoal('rollback', 'admin_web');
    });
    expect(JSON.parse((await ask(2, '/', basic('second'))).text).headers).not.toHaveProperty('authorization');
    for (const index of [1, 2, 3])
      expect([await otherWays(index), await otherWays(index, basic('second'))]).toEqual([
        [401, 401, 401],
        [200, 200, 'hello'],
      ]);
    console.log(await shoal('domains'), await shoal('access'));
  });

  it('leaves only the named paths open, as they are written', async () => {
    const open = ['/api/health', '/api/health?a=/../b', '/hooks', '/hooks/git.hub/1'];
    const odd = [
      '/api/health/',
      '/api/healthy',
      '/API/health',
      '//api/health',
      '/api/health/../x',
      '/x/../api/health',
      '/api/health;a',
      '/api/%68ealth',
      '/hooks/..',
      '/hooks/%2e%2e/x',
      '/hooks/..;/x',
      '/hooks/a\\..\\x',
      '/hooks//x',
      '/hooksy',
      '/x?/api/health',
      '/api/health{env.NONE}',
    ];
    for (const path of [...open, ...odd])
      expect([path, (await ask(1, path)).status]).toEqual([path, open.includes(path) ? 200 : 401]);
  });

  it('is dropped by no deploy in silence, and ends the WebSockets of those who came without it', async () => {
    await expect(deploy(bed, 1, 'admin', stack(''))).rejects.toThrow('shoal.access: public');
    await deploy(bed, 1, 'open', `services: { web: { image: "${APP_IMAGE}" } }`);
    await shoal('expose', 'open_web', 'open.test', '--timeout', '3m');
    const socket = await openWebSocket(at(2), 'https://open.test', { ca: authority.root });
    onTestFinished(socket.close);
    expect(await socket.echo('before')).toBe('before');
    await shoal('expose', 'open_web', '--access', 'testers');
    expect(await socket.echo('after').catch(() => 'ended')).not.toBe('after');
    await deploy(bed, 1, 'open', `services: { web: { image: "${APP_IMAGE}" } }`);
    const statusOf = async (headers = {}) =>
      (await visit(at(3), 'https://open.test', { ca: authority.root, headers })).status;
    expect([await statusOf(), await statusOf(basic('second'))]).toEqual([401, 200]);
    await shoal('rm', '--stack', 'open');
  });

  it.each([CADDY_IMAGE, 'shoal/caddy:old'])(
    'admits by address and by another service, with %s',
    async (image) => {
      if (image !== CADDY_IMAGE) await prepareCaddyImage(bed, image, OLD_CADDY);
      const useImage = async (wanted: string) => {
        await shoal('domains', 'set', '--image', wanted);
        await until(wanted, HEAL_MS, async () => !(await shoal('domains')).includes('one at a time'));
      };
      await useImage(image);
      await deploy(bed, 1, 'auth', ASKED);
      await shoal(
        'access',
        'set',
        'staff',
        '--allow',
        '192.0.2.0/24',
        '--ask',
        'auth_ask:4180/verify',
        '--header',
        'remote-user',
      );
      await deploy(bed, 1, 'admin', stack('staff, except /api/health'));
      expect(await statuses('/stranger', { cookie: 'in', 'x-forwarded-for': '192.0.2.1' })).toEqual([
        403, 403, 403,
      ]);
      await shoal('access', 'set', 'staff', '--allow', outsideOf(bed));
      expect((await ask(2, '/stranger?a=1')).headers.location).toBe('/login/stranger?a=1');
      expect([await otherWays(3), await otherWays(3, { cookie: 'in' })]).toEqual([
        [302, 302, 302],
        [200, 200, 'hello'],
      ]);
      const forged = { 'remote-user': 'root', remote_user: 'root', 'Remote.User': 'root' };
      const usersAt = async (path: string, cookie: string) =>
        Object.entries(JSON.parse((await ask(1, path, { ...forged, cookie })).text).headers).filter(
          ([name]) => name.startsWith('remote'),
        );
      expect([
        await usersAt('/?a', 'in'),
        await usersAt('/', 'in, nameless'),
        await usersAt('/api/health', ''),
      ]).toEqual([[['remote-user', 'ann']], [], []]);
      const posted = await visit(at(1), URL, {
        ca: authority.root,
        headers: { cookie: 'in' },
        body: 'order',
      });
      expect(JSON.parse(posted.text).sum).toMatch(/^3eeb7e96/);

      await shoal('domains', 'set', '--trusted-proxies', outsideOf(bed));
      await shoal('access', 'set', 'staff', '--allow', '192.0.2.0/24');
      const from = async (chain: string) =>
        (await ask(1, '/', { cookie: 'in', 'x-forwarded-for': chain })).status;
      expect([await from('192.0.2.1'), await from('192.0.2.1, 198.51.100.1')]).toEqual(
        image === CADDY_IMAGE ? [200, 403] : [503, 503],
      );
      await shoal('domains', 'set', '--trusted-proxies', '');
      expect(await shoal('logs', 'admin_web')).not.toContain('stranger');
      await deploy(bed, 1, 'admin', stack('testers'));
      expect(await statuses('/', basic('second'))).toEqual([200, 200, 200]);
      await useImage(CADDY_IMAGE);
    },
  );

  it('holds while an agent is away or cut off, and its change names that host', async () => {
    await strangersDuring(async () => {
      await bed.stopAgent(3);
      expect(await setPassword('third')).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('not confirmed by h3'),
      });
      expect((await cli(bed.host(1), 'status')).out).toContain(
        'the access rule of admin_web is not confirmed',
      );
      expect(await statuses('/', basic('second'))).toEqual([401, 401, 200]);
      await bed.startAgent(3);
      await bed.partition([[1], [2, 3]]);
      await until('h1 has failed', HEAL_MS, async () =>
        /h1 +failed/.test((await cli(bed.host(2), 'hosts')).out),
      );
      await bed.healAll();
      await untilAllAlive(bed);
      ok(await setPassword('second'));
    });
  });

  it('gives a host of 0.3 nothing to serve, and a restore without keys opens nothing', async () => {
    const file = join(bed.host(1).dir, 'plain.json');
    await strangersDuring(async () => {
      await tell(bed.host(3), 'leave');
      await bed.stopAgent(3);
      await bed.startAgent(3, { tree: treeOf('0.3.0') });
      await tell(bed.host(3), 'join', /shoal1:\S+/.exec(await shoal('invite'))![0]);
      await deploy(bed, 1, 'auth', ASKED);
      await shoal('expose', 'auth_ask', 'http://open.test:4180');
      expect((await visit(at(3), 'http://admin.test')).status).toBe(404);
      expect((await cli(bed.host(1), 'status')).out).toContain('older hosts do not serve admin_web');
      await expect(deploy(bed, 3, 'admin', stack('testers'))).rejects.toThrow(
        'which this agent does not know',
      );
    });
    await shoal('backup', file);
    await tell(bed.host(2), 'leave');
    await tell(bed.host(2), 'init');
    await cli(bed.host(2), 'restore', file);
    dns.records.set('admin.test', at(2));
    await untilDomain(bed.host(2), 'admin.test', ({ state }) => state === 'ready');
    expect((await ask(2, '/', basic('second'))).status).toBe(503);
    expect((await cli(bed.host(2), 'status')).out).toContain('`shoal access set testers`');
  });
});
