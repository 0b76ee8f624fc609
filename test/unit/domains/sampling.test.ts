/** When the proxy logs only a sample of a domain's good requests (rule E11). */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { markExact, sampler } from '../../../agent/features/domains/proxy/sampling.ts';
import { NO_REQUESTS, type RequestCount } from '../../../protocol/network/domains/requests.ts';

const BUSY = { all: 2_000, paths: { 'GET /': { good: 1_980, failed: 20 } } };

/** Returns a function that plays one second of a domain, and tells how many of two domains are then sampled. */
async function twoDomains() {
  const folder = mkdtempSync(join(tmpdir(), 'sampling-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  await markExact(folder, ['*.a.test', 'quiet.test']);
  const { review } = sampler(folder);
  return async (second: number, count?: Partial<RequestCount>): Promise<number> => {
    await review(new Map(count ? [['*.a.test', { ...NO_REQUESTS, ...count }]] : []), second * 1_000);
    return 2 - readdirSync(folder).length;
  };
}

it('samples only the busy domain, and only while it is busy', async () => {
  const sampledAfter = await twoDomains();
  expect(await sampledAfter(1, BUSY)).toBe(1);
  expect(await sampledAfter(2, { all: 100 })).toBe(0);
  expect(await sampledAfter(3, BUSY)).toBe(1);
  expect(await sampledAfter(4)).toBe(0);
});

it('counts exactly for a minute after a rarely used path has failed', async () => {
  const sampledAfter = await twoDomains();
  const paths = { ...BUSY.paths, 'GET /rare': { good: 0, failed: 1 } };
  expect(await sampledAfter(1, BUSY)).toBe(1);
  expect(await sampledAfter(2, { ...BUSY, paths })).toBe(0);
  expect(await sampledAfter(61, BUSY)).toBe(0);
  expect(await sampledAfter(62, BUSY)).toBe(1);
});
