// The agent counts the requests of a real Caddy: exactly at low rates, and from a sample under load (rule E11).
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { REQUESTS_FILE } from '../../../agent/features/domains/proxy/admin.ts';
import { markExact } from '../../../agent/features/domains/proxy/sampling.ts';
import { countRequests } from '../../../agent/features/domains/requests.ts';
import type { Event } from '../../../protocol/base/input.ts';
import { sumOf } from '../../../protocol/network/domains/paths.ts';
import { CADDY } from '../../hosts/public/images.ts';
import { ready } from '../../hosts/public/world.ts';
import { startProxy, startTask } from './loopback.ts';

async function startCounting() {
  const { to } = await startTask(({ url, socket }, response) => {
    if (url === '/drop') socket.destroy();
    else if (url !== '/hang') response.writeHead(url === '/error' ? 500 : 200).end('page');
  });
  const { ask, folder } = await startProxy(CADDY, '2.8', [
    { path: '/stopped', to: { isStopped: true } },
    { path: '', to },
  ]);
  const posted: Event[] = [];
  const agent = { looks: 0, isReading: true };
  const isServing = (): boolean => ++agent.looks > 0 && agent.isReading;
  const requests = countRequests(join(folder, REQUESTS_FILE), (event) => void posted.push(event), isServing);
  onTestFinished(requests.close);
  await expect.poll(() => agent.looks).toBeGreaterThan(1);
  const countOf = (path: string) =>
    sumOf(
      posted.flatMap((event) => (event.kind === 'requests' && event.counts['app.test']?.paths?.[path]) || []),
    );
  return { ask, folder, agent, requests, countOf };
}

describe.skipIf(!ready.ok)('the count of requests', () => {
  it('is exact at a low rate, has a dropped request as failed, and leaves out a stopped service', async () => {
    const { ask, requests, countOf } = await startCounting();
    await ask('/api/shop/orders/17', { method: 'POST' });
    for (const path of ['/stopped', '/', '/', '/error', '/drop']) await ask(path);
    await expect.poll(() => countOf('GET /drop')).toEqual({ good: 0, failed: 1 });
    expect(requests.totals()).toMatchObject([{ all: 5, failed: 2 }]);
    expect(countOf('POST /api/shop/orders')).toEqual({ good: 1, failed: 0 });
  });

  it('has every failure of a busy domain, estimates the rest from few lines, and becomes exact again', async () => {
    const { ask, folder, agent, requests, countOf } = await startCounting();
    agent.isReading = false;
    await markExact(folder, []);
    const hung = ask('/hang', {}, 10_000).catch(() => null);
    const paths = ['/error', '/drop', ...Array<string>(100).fill('/')];
    for (let round = 0; round < 30; round++) {
      const answers = await Promise.all(paths.map((path) => ask(path)));
      expect(answers.filter(({ text }) => text === 'page')).toHaveLength(101);
    }
    await hung;
    agent.isReading = true;
    await expect.poll(requests.totals).toMatchObject([{ failed: 61 }]);
    const { good } = countOf('GET /');
    // This allows for more than five standard deviations.
    expect(Math.abs(good - 3_000)).toBeLessThan(1_200);
    expect(requests.totals()).toMatchObject([{ all: good + 61 }]);
    expect(readFileSync(join(folder, REQUESTS_FILE), 'utf8').split('\n').length).toBeLessThan(400);

    await expect.poll(() => readdirSync(folder).join()).toContain('exact-');
    await ask('/rare');
    await expect.poll(() => countOf('GET /rare')).toEqual({ good: 1, failed: 0 });
  });
});
