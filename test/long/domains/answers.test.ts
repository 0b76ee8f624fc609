// What a real Caddy repeats, and what it answers when no task does (rule E21).

import type { RequestListener } from 'node:http';
import type { Socket } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { BACKEND_PORTS } from '../../../protocol/network/overlay/backends.ts';
import { CADDY, OLD_CADDY } from '../../hosts/public/images.ts';
import { ready } from '../../hosts/public/world.ts';
import { absentTask, startProxy, startTask } from './loopback.ts';

const UNAVAILABLE = { status: 503, text: expect.stringContaining('unavailable') };
const DROPPED = { status: 502, text: expect.stringContaining('did not answer') };
const RULE = { allow: [], users: [], headers: [], ask: null };
const accessRule = { rule: 'staff', except: [] };

const ENDINGS: Record<string, (socket: Socket) => void> = {
  '/close': (socket) => socket.destroy(),
  '/reset': (socket) => socket.resetAndDestroy(),
  '/close-late': (socket) => setTimeout(() => socket.destroy(), 1_100),
  '/lost-host': (socket) => setTimeout(() => socket.resetAndDestroy(), 1_100),
};

async function startApp() {
  const seen: string[] = [];
  const { to } = await startTask(({ url = '', socket, headers }, response) => {
    seen.push(url);
    const ending = ENDINGS[url];
    if (ending) ending(socket);
    else response.end(headers['x-real-ip']);
  });
  return { to, seen };
}

for (const [dialect, program] of [
  ['2.8', CADDY],
  ['2.6', OLD_CADDY],
] as const)
  describe.skipIf(!ready.ok)(`a Caddy of dialect ${dialect}`, () => {
    const start = startProxy.bind(null, program, dialect);

    it('does not repeat a request that a task has dropped, except on a connection that was idle', async () => {
      const { to, seen } = await startApp();
      const { ask, output } = await start([{ path: '', to }]);
      const paths = ['/close', '/reset', '/close-late'];
      for (const path of paths) expect(await ask(path)).toMatchObject(DROPPED);
      expect(seen.splice(0)).toEqual(paths);
      await ask('/');
      expect(await ask('/close')).toMatchObject(DROPPED);
      expect(seen.filter((path) => path === '/close').length).toBeLessThanOrEqual(2);
      await expect.poll(output).toContain('/close-late');
    });

    it('logs an error without the address, headers, query or tokens of the visitor', async () => {
      const { to } = await startTask(({ socket }) => socket.destroy());
      const { ask, output } = await start([{ path: '', to }]);
      const visitor = { localAddress: '127.0.0.77', headers: { 'x-api-key': 'mark-of-header' } };
      expect(await ask('/reset/mark7token?key=mark-of-query', visitor)).toMatchObject(DROPPED);
      await expect.poll(output).toMatch(/"host":"app.test".*"uri":"\/reset\//);
      expect(output().match(/mark[\w-]+|127\.0\.0\.77/g)).toBeNull();
    });

    it('gives a GET one more try if its host is lost, and a POST none', async () => {
      const { to, seen } = await startApp();
      const { ask } = await start([{ path: '', to }]);
      expect(await ask('/lost-host', { method: 'POST' })).toMatchObject(DROPPED);
      expect(seen.splice(0)).toHaveLength(1);
      expect(await ask('/lost-host')).toMatchObject(DROPPED);
      expect(seen).toHaveLength(2);
    });

    it('lets nobody in if the host of the sign-in service is lost', async () => {
      const { to, seen } = await startApp();
      const rule = {
        ...RULE,
        ask: { service: 'auth', port: 80, path: '/lost-host', mustRefuse: true },
        asked: to,
      };
      const { ask } = await start([{ path: '', to, lock: accessRule }], {
        rules: new Map([['staff', rule]]),
      });
      expect(await ask('/private')).toMatchObject(DROPPED);
      expect(seen).not.toContain('/private');
    });

    it('waits for a task, and answers 503 with a page if none comes', async () => {
      const [late, never] = [await absentTask(), await absentTask()];
      const { ask } = await start([
        { path: '/late', to: late.to },
        { path: '/never', to: never.to },
        { path: '/none', to: { endpoints: [] } },
      ]);
      const answers = Promise.all(['/late', '/never', '/none'].map((path) => ask(path)));
      await pause(1_000);
      await startTask((_, response) => response.end(), late.port);
      expect(await answers).toMatchObject([{ status: 200 }, UNAVAILABLE, UNAVAILABLE]);
    });

    it('answers 503 for a stopped service, behind its access rule', async () => {
      const to = { isStopped: true } as const;
      const rule = { ...RULE, users: [{ name: 'admin', hash: `$2a$04$${'a'.repeat(53)}` }] };
      const routes = [
        { path: '/staff', to, lock: accessRule },
        { path: '', to },
      ];
      const { ask } = await start(routes, { rules: new Map([['staff', rule]]) });
      expect(await ask('/')).toMatchObject(UNAVAILABLE);
      expect(await ask('/staff')).toMatchObject({
        status: 401,
        headers: { 'www-authenticate': expect.any(String) },
      });
    });

    it("accepts a trailing dot, and replaces a visitor's own X-Real-IP", async () => {
      const routes = [{ path: '', to: (await startApp()).to }];
      const headers = { host: 'app.test.:80', 'x-real-ip': '192.0.2.1', 'x-forwarded-for': '192.0.2.2' };
      const direct = await start(routes);
      expect((await direct.ask('/', { headers })).text).toBe('127.0.0.1');
      const behindCdn = await start(routes, { trusted: ['127.0.0.1/32'] });
      expect((await behindCdn.ask('/', { headers })).text).toBe(
        dialect === '2.6' ? '127.0.0.1' : '192.0.2.2',
      );
    });
  });

it.skipIf(!ready.ok)(
  'a dropped request is repeated once at most, also after many concurrent ones',
  async () => {
    const prefix = '127.200.7.12';
    let arrivals = 0;
    const listener: RequestListener = ({ url, socket }, response) => {
      if (url !== '/close') return void setTimeout(() => response.end(), 100);
      arrivals += 1;
      socket.destroy();
    };
    for (const digit of '0123456789')
      for (const port of BACKEND_PORTS) await startTask(listener, port, prefix + digit);
    const { ask } = await startProxy(CADDY, '2.8', [{ path: '', to: { prefix } }]);
    // The pools change each second, so only some rounds meet idle connections.
    for (let round = 0; round < 15; round++) {
      await Promise.all(Array.from({ length: 2 * BACKEND_PORTS.length }, () => ask('/')));
      arrivals = 0;
      expect(await ask('/close')).toMatchObject(DROPPED);
      expect(arrivals).toBeLessThanOrEqual(2);
    }
  },
);
