/** The agent's count of the lines in its proxy's log (rule E11), and the forms of a check. */

import { appendFileSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';
import { createStatusTally } from '../../../agent/features/domains/answers.ts';
import { openRequestCounter } from '../../../agent/features/domains/requests.ts';
import { readHttpCheck } from '../../../protocol/base/formats/check.ts';
import type { IncomingEvent } from '../../../protocol/base/input.ts';

const line = (path: string, status: number, waited: number | null = 2, duration = 0.01): string =>
  `${JSON.stringify({ duration, status, waited, path, domain: 'a.test' })}\n`;

/** Starts to count a log in which one path has been answered well. */
async function counting() {
  const folder = mkdtempSync(join(tmpdir(), 'requests-'));
  const path = join(folder, 'requests.log');
  const posted: IncomingEvent[] = [];
  let looks = 0;
  appendFileSync(path, line('/orders/1', 200));
  const requests = openRequestCounter(
    path,
    (event) => void posted.push(event),
    () => ++looks > 0,
  );
  onTestFinished(() => {
    requests.close();
    rmSync(folder, { recursive: true });
  });
  await expect.poll(() => looks).toBeGreaterThan(1);
  return { path, posted, requests };
}

it('counts a request as failed if its visitor gave up waiting, but not if the visitor left at once', async () => {
  const { path, posted } = await counting();
  const abandoned = [line('/', 0, null, 10), line('/', 499, null, 4.9), line('/', 0, null, 0.8)];
  appendFileSync(path, abandoned.join('') + line('/report', 200, 40_000, 40));
  await expect
    .poll(() => posted)
    .toMatchObject([{ counts: { 'a.test': { '': { none: 2, ok: 1, error: 0 } } } }]);
});

it('counts as regressions only the errors of tasks at paths that have worked, also across a new file', async () => {
  const { path, posted, requests } = await counting();
  appendFileSync(path, `${line('/orders/77', 500)}${line('/.env', 500)}damaged\n${line('/admin', 404)}`);
  renameSync(path, `${path}.old`);
  appendFileSync(path, line('/orders/2', 502, null) + line('/orders/3', 502));
  const kinds = ['error', 'gateway', 'stray', 'refused', 'none'] as const;
  // The lines of the two files may come in separate reports.
  const totalOf = (kind: (typeof kinds)[number]): number =>
    posted
      .flatMap((event) => (event.kind === 'requests' ? (event.counts['a.test']?.['']?.[kind] ?? 0) : []))
      .reduce((sum, count) => sum + count, 0);
  await expect.poll(() => kinds.map(totalOf)).toEqual([1, 1, 1, 1, 1]);
  expect(requests.lastMinute()).toEqual([{ domain: 'a.test', all: 5, failed: 4, ms: 18 }]);
});

it('counts a rejected GET against a release, but only where a page has worked', async () => {
  const { path, posted } = await counting();
  const rejected = line('/', 400);
  const badForm = rejected.replace('{', '{"method":"POST",');
  appendFileSync(path, line('/', 200) + rejected + badForm + rejected.replace('a.test', 'new.test'));
  const counts = {
    'a.test': { 'GET /': { ok: 1, error: 1 }, 'POST /': { refused: 1, error: 0 } },
    'new.test': { 'GET /': { refused: 1, error: 0 } },
  };
  await expect.poll(() => posted).toMatchObject([{ counts }]);
});

it('blames an application that rejects everything, but not one that rejects its former sessions', () => {
  const counter = createStatusTally();
  const answer = (status: number, now: number) => {
    counter.count(
      { domain: 'a.test', method: 'GET', path: '/socket.io/', status, waited: 1, hasHung: false },
      now,
    );
    return counter.take()['a.test']?.['']?.error === 1;
  };
  answer(200, 0);
  const burst = (now: number) => Array.from({ length: 50 }, () => answer(400, now)).some(Boolean);
  expect([burst(0), answer(200, 1_500), burst(4_000), burst(8_000)]).toEqual([false, false, false, true]);
});

it('a check is a path, a port or both, and nothing that a request line could not hold', async () => {
  expect(['/up', ':81/up?a=1', '81', 'up', '0/up', '/a b', ''].map(readHttpCheck)).toEqual([
    { port: null, path: '/up' },
    { port: 81, path: '/up?a=1' },
    { port: 81, path: '/' },
    ...Array(4).fill(null),
  ]);
  await fc.assert(
    fc.property(fc.constantFrom('', '/', '80/'), fc.string({ unit: 'binary-ascii' }), (start, rest) => {
      const check = readHttpCheck(start + rest);
      if (check)
        expect([check.path, readHttpCheck(`${check.port ?? ''}${check.path}`)]).toEqual([
          expect.stringMatching(/^\/[!-~]*$/),
          check,
        ]);
    }),
  );
});
