// The agent counts the requests of a real Caddy: exactly at low rates, and from a sample under load
// (rule E11).
import { readFileSync } from 'node:fs';
import { Agent, get, type RequestListener } from 'node:http';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';
import { REQUEST_LOG_FILE } from '../../../agent/features/domains/proxy/admin.ts';
import { openRequestCounter } from '../../../agent/features/domains/requests.ts';
import type { IncomingEvent } from '../../../protocol/base/input.ts';
import { sumStatusCounts } from '../../../protocol/network/domains/answers.ts';
import type { ProxyUpstreams } from '../../../protocol/network/domains/proxy.ts';
import { BACKEND_PORTS } from '../../../protocol/network/overlay/backends.ts';
import { urlPathCountOf } from '../../../protocol/views/requests/path-counts.ts';
import { CADDY } from '../../hosts/public/images.ts';
import { ready } from '../../hosts/public/world.ts';
import { hostOf } from '../../unit/mesh/scenario.ts';
import { visitedSites } from '../../unit/mesh/visited-sites.ts';
import { startProxy, startTask } from './loopback.ts';

const PLAIN: RequestListener = ({ url, socket }, response) => {
  if (url === '/drop') socket.destroy();
  else response.writeHead(url === '/error' ? 500 : 200).end('page');
};

async function startCounting(listener = PLAIN, upstreams?: ProxyUpstreams) {
  const to = upstreams ?? (await startTask(listener)).to;
  const { ask, port, folder } = await startProxy(CADDY, '2.8', [
    { path: '/stopped', to: { isStopped: true } },
    { path: '', to },
  ]);
  const posted: IncomingEvent[] = [];
  let looks = 0;
  const isServing = (): boolean => ++looks > 0;
  const requests = openRequestCounter(
    join(folder, REQUEST_LOG_FILE),
    (event) => void posted.push(event),
    isServing,
  );
  onTestFinished(requests.close);
  await expect.poll(() => looks).toBeGreaterThan(1);
  const countOf = (path: string) =>
    urlPathCountOf(
      sumStatusCounts(
        posted.flatMap((event) => (event.kind === 'requests' && event.counts['app.test']?.[path]) || []),
      ),
    );
  const agent = new Agent({ keepAlive: true, maxSockets: 16 });
  onTestFinished(() => agent.destroy());
  const send = (path: string) =>
    new Promise((resolve, reject) => {
      const options = { host: '127.0.0.1', port, path, agent, headers: { host: 'app.test' } };
      get(options, (answer) => answer.resume().on('end', resolve)).on('error', reject);
    });
  return { ask, send, requests, countOf, posted, folder };
}

type Reply = [status: number, body: string, location?: string];
const PAGE: Reply = [200, 'page'];

/** Version 2 is good, and version 3 breaks the first three paths. */
const shopOf = (version: number, round: number): Record<string, Reply> => ({
  '/cart': version < 3 ? PAGE : [200, ''],
  '/account': [302, '', `/v1/${version < 3 ? 'login' : 'gone'}/?state=secret${round}`],
  '/item': version === 3 && round % 3 === 0 ? [500, 'error'] : PAGE,
  '/cached': version === 1 ? PAGE : [304, ''],
  '/full': [302, '', version === 1 ? '/login' : 'https://app.test/login/'],
  '/reset': [302, '', `/secret${version}/secretX/secretofmanyletters/edit;session=secret`],
  '/sso': [302, '', round > 0 ? `https://user:secret@id.test/auth#secret${version}` : '//id.test;id=secret'],
});

it.skipIf(!ready.ok)(
  'changed answers are named from the log, which has no secret of a redirect',
  async () => {
    let replies: Record<string, Reply> = {};
    const { send, requests, posted, folder } = await startCounting(({ url }, response) => {
      const [status, body, location] = replies[url!]!;
      response.writeHead(status, location ? { location } : {}).end(body);
    });
    const shop = visitedSites(1, [{ domain: 'app.test', perSecond: 0, app: () => ({ status: 200 }) }]);
    let sent = 0;
    const named = [];
    for (const version of [1, 2, 3]) {
      shop.deploy(version);
      shop.visit(70);
      // The logger's window ends meanwhile, so that it keeps each of these requests.
      await pause(1_100);
      for (let round = 0; round < 27; round++) {
        replies = shopOf(version, round);
        sent += (await Promise.all(Object.keys(replies).map(send))).length;
      }
      await expect.poll(() => requests.totals()[0]?.all).toBe(sent);
      for (const event of posted.splice(0)) hostOf(shop.mesh, 2).agent?.loop.post(event);
      shop.visit(15);
      const { troubles, differences = [] } = shop.status();
      expect(troubles).toEqual([]);
      named.push(differences.map(({ kind, text }) => `${kind} ${text.split(' ')[1]}`).sort());
    }
    const changed = ['changed-answers app.test/account', 'changed-answers app.test/cart'];
    expect(named).toEqual([[], [], [...changed, 'more-failures app.test/item']]);
    const log = readFileSync(join(folder, REQUEST_LOG_FILE), 'utf8');
    expect(log).toContain('"https://id.test/auth"');
    expect(log).not.toContain('secret');
  },
);

describe.skipIf(!ready.ok)('the count of requests', () => {
  it('is exact at a low rate, has a dropped request as failed, and leaves out a stopped service', async () => {
    const { ask, requests, countOf } = await startCounting();
    await ask('/api/shop/orders/17', { method: 'POST' });
    for (const path of ['/stopped', '/', '/', '/error', '/drop']) await ask(path);
    await expect.poll(() => countOf('GET /drop')).toEqual({ good: 0, failed: 1 });
    expect(requests.totals()).toMatchObject([{ all: 5, failed: 2 }]);
    expect(countOf('POST /api/shop/orders')).toEqual({ good: 1, failed: 0 });
  });

  it('names the local address of each answer, and when its request began', async () => {
    const prefix = '127.131.7.12';
    const reached: string[] = [];
    const listener: RequestListener = ({ socket }, response) => {
      reached.push(`${socket.localAddress}:${socket.localPort}`);
      setTimeout(() => response.end(), 300);
    };
    for (const digit of '0123456789')
      for (const port of BACKEND_PORTS) await startTask(listener, port, prefix + digit);
    const { ask, posted } = await startCounting(listener, { prefix });
    for (let sent = 0; sent < 3; sent++) await ask('/');
    const answers = () => posted.flatMap((event) => (event.kind === 'requests' && event.answers) || []);
    await expect.poll(() => answers().map(({ upstream }) => upstream)).toEqual(reached);
    for (const { ageMs } of answers()) expect(ageMs).toBeGreaterThan(250);
  });

  it.each([
    ['steady', 0],
    ['bursty', 1_500],
  ])(
    'is within three percent under %s load, has every failure, and becomes exact again',
    async (_, maxPauseMs) => {
      const { send, requests, countOf } = await startCounting();
      const burst = fc.tuple(fc.integer({ min: 100, max: 1_000 }), fc.nat(maxPauseMs));
      const bursts = await fc.sample(fc.noBias(burst), { numRuns: 6 });
      let sent = 0;
      for (const [size, pauseMs] of bursts) {
        await Promise.all(
          Array.from({ length: size }, (_, index) => send(index < size - 1 ? '/' : '/error')),
        );
        sent += size;
        await pause(pauseMs);
      }
      // The logger's window ends meanwhile.
      await pause(1_500);
      await send('/rare');
      await expect.poll(() => countOf('GET /rare')).toEqual({ good: 1, failed: 0 });
      const { all, failed } = requests.totals()[0]!;
      expect(Math.abs(all / sent - 1)).toBeLessThan(0.03);
      expect(failed).toBe(bursts.length);
    },
  );
});
