// Access rules on real hosts with Caddy and pebble.

import { once } from 'node:events';
import { connect } from 'node:http2';
import { Agent } from 'node:https';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { shoal as run } from '../../cli/run.ts';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { problemsAt } from '../../hosts/findings.ts';
import { tell } from '../../hosts/mesh.ts';
import { type Authority, startAuthority } from '../../hosts/public/authority.ts';
import { outsideOf, type PublicDns, startPublicDns } from '../../hosts/public/dns.ts';
import { APP_IMAGE, CADDY_IMAGE, OLD_CADDY, prepareCaddyImage } from '../../hosts/public/images.ts';
import { openWebSocket, visit } from '../../hosts/public/visitor.ts';
import { ready, untilDomain, untilReady } from '../../hosts/public/world.ts';
import { api, cli, deploy, HEAL_MS, hostsAt, mesh, untilAllAlive } from '../../hosts/scenario.ts';
import { onlyOn, prepareAppImage } from './images.ts';

const URL = 'https://admin.test';
/** Only h1 has the app's image. */
const ON_H1 = 'deploy: { placement: { constraints: [node.hostname == h1] } }';
const OPEN = `services: { web: { image: "${APP_IMAGE}", ${ON_H1} } }`;
const stack = (access: string, colour = 'red'): string => `
services:
  web:
    image: ${APP_IMAGE}
    environment: { COLOUR: ${colour} }
    labels: { shoal.host: "admin.test, admin.test:50051/shop.Orders"${access && `, shoal.access: "${access}"`} }
    ${ON_H1}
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
    ${ON_H1}
`;
const basic = (password: string) => ({ authorization: `Basic ${btoa(`qa:${password}`)}` });

describe.skipIf(!ready.ok)('an access rule', () => {
  let [bed, dns, authority] = [] as unknown as [Bed, PublicDns, Authority];
  const shoal = (...args: string[]) => tell(bed.host(1), ...args);
  const at = (index: number): string => bed.host(index).address;
  const ask = (index: number, path: string, headers = {}) =>
    visit(at(index), URL, { ca: authority.root, path, headers });
  const statuses = (path: string, headers = {}) =>
    Promise.all([1, 2].map(async (index) => (await ask(index, path, headers)).status));
  const setPassword = (password: string) =>
    run(['access', 'set', 'testers', '--user', 'qa', '--password-stdin'], {
      socket: bed.host(1).shoalSocket,
      stdin: Readable.from([Buffer.from(password)]),
    });
  const accessRuleOfAdmin = async () =>
    (await api(bed.host(1)).call('GET /access', {})).data.locks.find(({ name }) => name === 'admin_web');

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

  /** A client without credentials asks each host 20 times a second during `change`. */
  async function strangersDuring(change: () => Promise<unknown>): Promise<void> {
    const [seen, asking] = [new Set<number | undefined>(), new Set<Promise<unknown>>()];
    const agent = new Agent({ keepAlive: true, maxSockets: 10 });
    const timer = setInterval(() => {
      for (const index of [1, 2]) {
        const options = { ca: authority.root, agent, signal: AbortSignal.timeout(2_000) };
        asking.add(
          visit(at(index), `${URL}/stranger`, options).then(
            ({ status }) => seen.add(status),
            () => undefined,
          ),
        );
      }
    }, 50);
    await change()
      .then(() => pause(2_000))
      .finally(() => clearInterval(timer));
    await Promise.all(asking);
    agent.destroy();
    expect([seen.has(401) || seen.has(503), seen.has(200)]).toEqual([true, false]);
    expect(await shoal('logs', 'admin_web')).not.toContain('stranger');
  }

  beforeAll(async () => {
    bed = await mesh('e2e-access', 2);
    dns = await startPublicDns(bed);
    for (const name of ['admin.test', 'open.test']) dns.records.set(name, at(1));
    authority = await startAuthority(bed);
    await prepareCaddyImage(bed);
    await prepareAppImage(onlyOn(bed, 1));
    await shoal('domains', 'set', '--image', CADDY_IMAGE, ...authority.flags);
    expect(await setPassword('first\n')).toMatchObject({ code: 0 });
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
      expect(await setPassword('zwölf $ {env.HOME}')).toMatchObject({ code: 0 });
      expect(await statuses('/', basic('first'))).toEqual([401, 401]);
      expect(
        await statuses('/', {
          authorization: `Basic ${Buffer.from('qa:zwölf $ {env.HOME}').toString('base64')}`,
        }),
      ).toEqual([200, 200]);
      expect(await setPassword('second')).toMatchObject({ code: 0 });
      await deploy(bed, 1, 'admin', stack('testers, except /api/health /hooks/*', 'blue'));
      await shoal('rollback', 'admin_web');
    });
    expect(JSON.parse((await ask(2, '/', basic('second'))).text).headers).not.toHaveProperty('authorization');
    for (const index of [1, 2])
      expect([await otherWays(index), await otherWays(index, basic('second'))]).toEqual([
        [401, 401, 401],
        [200, 200, 'hello'],
      ]);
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
    await deploy(bed, 1, 'open', OPEN);
    await shoal('expose', 'open_web', 'open.test', '--timeout', '3m');
    const socket = await openWebSocket(at(2), 'https://open.test', { ca: authority.root });
    onTestFinished(socket.close);
    expect(await socket.echo('before')).toBe('before');
    await shoal('expose', 'open_web', '--access', 'testers');
    expect(await socket.echo('after').catch(() => 'ended')).not.toBe('after');
    await deploy(bed, 1, 'open', OPEN);
    const statusOf = async (headers = {}) =>
      (await visit(at(2), 'https://open.test', { ca: authority.root, headers })).status;
    expect([await statusOf(), await statusOf(basic('second'))]).toEqual([401, 200]);
    await shoal('rm', '--stack', 'open');
  });

  it.each([CADDY_IMAGE, 'shoal/caddy:old'])(
    'admits by address and by another service, with %s',
    async (image) => {
      if (image !== CADDY_IMAGE) await prepareCaddyImage(bed, image, OLD_CADDY);
      const useImage = async (wanted: string) => {
        await shoal('domains', 'set', '--image', wanted);
        const proxies = ['ps', '--filter', 'label=shoal.proxy', '--format', '{{.Image}}'];
        for (const index of [1, 2])
          await until(wanted, HEAL_MS, async () => ok(await bed.docker(index, ...proxies)) === wanted);
        await untilReady(bed, 'admin.test');
        // The reports may still be those of the previous proxies.
        await expect.poll(() => statuses('/'), { timeout: HEAL_MS }).toEqual([401, 401]);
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
      // In the second round, this opens a path that the first one has closed.
      await deploy(bed, 1, 'admin', stack('staff, except /api/health'), '--yes');
      expect(await statuses('/stranger', { cookie: 'in', 'x-forwarded-for': '192.0.2.1' })).toEqual([
        403, 403,
      ]);
      await shoal('access', 'set', 'staff', '--allow', outsideOf(bed));
      expect((await ask(2, '/stranger?a=1')).headers.location).toBe('/login/stranger?a=1');
      expect([await otherWays(2), await otherWays(2, { cookie: 'in' })]).toEqual([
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
      expect(await statuses('/', basic('second'))).toEqual([200, 200]);
      await useImage(CADDY_IMAGE);
    },
  );

  it('holds while an agent is away or cut off, and its change names that host', async () => {
    await strangersDuring(async () => {
      await bed.stopAgent(2);
      expect(await setPassword('third')).toMatchObject({ code: 1, err: expect.stringContaining('h2') });
      expect(await accessRuleOfAdmin()).toMatchObject({ unconfirmed: [{ host: 'h2' }] });
      expect(await problemsAt(bed.host(1))).toContain('access admin_web');
      expect(await statuses('/', basic('second'))).toEqual([401, 200]);
      await bed.startAgent(2);
      await bed.partition([[1], [2]]);
      await until('h1 has failed', HEAL_MS, async () =>
        (await hostsAt(bed.host(2))).some(({ name, state }) => name === 'h1' && state === 'failed'),
      );
      await bed.healAll();
      await untilAllAlive(bed);
      expect(await setPassword('second')).toMatchObject({ code: 0 });
    });
  });

  it('on a name covers each stack there, and refuses a sign-in that admits everybody', async () => {
    const preview = `services: { web: { image: "${APP_IMAGE}", labels: { shoal.host: "http://a.pr.preview.test" }, ${ON_H1} } }`;
    const statusOf = async (path: string) => (await visit(at(2), `http://a.pr.preview.test${path}`)).status;
    await shoal(
      'access',
      'set',
      'inner',
      '--allow',
      '192.0.2.0/24',
      '--domain',
      '*.preview.test',
      '--except',
      '/api/health',
    );
    await deploy(bed, 1, 'preview', preview);
    await expect.poll(() => statusOf('/api/health'), { timeout: HEAL_MS }).toBe(200);
    expect(await statusOf('/stranger')).toBe(403);
    expect(await cli(bed.host(1), 'access', 'set', 'lax', '--ask', 'preview_web:80')).toMatchObject({
      code: 1,
      err: expect.stringContaining('admits everybody'),
    });
    await shoal('access', 'set', 'inner', '--rm-domain', '*.preview.test');
    await expect.poll(() => statusOf('/'), { timeout: HEAL_MS }).toBe(200);
    await deploy(
      bed,
      1,
      'preview',
      preview.replace('labels: {', 'labels: { shoal.access: "inner, only /admin",'),
    );
    await expect.poll(() => statusOf('/'), { timeout: HEAL_MS }).toBe(200);
    expect(await statusOf('/%61dmin/')).toBe(403);
  });

  it('admits nobody after a restore without keys', async () => {
    const file = join(bed.host(1).dir, 'plain.json');
    await shoal('backup', file);
    for (const index of [2, 1]) await tell(bed.host(index), 'leave', '--force');
    await shoal('init', '--no-encrypt');
    await cli(bed.host(1), 'restore', file);
    await untilDomain(bed.host(1), 'admin.test', ({ state }) => state === 'ready');
    expect((await ask(1, '/', basic('second'))).status).toBe(503);
    expect((await accessRuleOfAdmin())?.fault).toContain('shoal access set testers');
  });
});
