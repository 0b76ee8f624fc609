/** The progress lines of a deploy in a log, and its timeout while an image is pulled. */
import { PassThrough } from 'node:stream';
import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { unreachable } from '../../cli/base/failure.ts';
import { createContext } from '../../cli/connection/context.ts';
import { settle } from '../../cli/follow/wait/settle.ts';
import { plainLines, progressReminders, reminders } from '../../cli/follow/wait/wait-display.ts';
import type { ProgressRow } from '../../protocol/base/contract/operations.ts';
import type { DeployResult } from '../../protocol/base/contract/results.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { createDeployWait, type WaitLimits } from '../../protocol/base/wait/waiting.ts';
import { freshness, service, task } from './fake-agent.ts';

const row = (over: Partial<ProgressRow>): ProgressRow => ({
  ...{ name: 'web.1', host: 'h1', state: 'pulling', message: 'web:2', detail: null, kind: 'wait' },
  ...over,
});

/** Returns the lines of a wait that has one row in each second. */
function linesOf(seconds: number, rowAt: (second: number) => ProgressRow): string[] {
  const due = plainLines();
  return Array.from({ length: seconds }, (_, second) => due(second * 1000, [rowAt(second)])).flat();
}

it('prints nothing for a quick deploy and its watch, and a failure at once', () => {
  const kinds = (second: number) => row({ kind: second < 3 ? 'wait' : second < 18 ? 'watch' : 'done' });
  expect(linesOf(20, kinds)).toEqual([]);
  const failed = row({ kind: 'failure', state: 'failed', message: 'exited with code 1: no\rtable' });
  expect(linesOf(3, () => failed)).toEqual(['web.1 on h1: failed, exited with code 1: no table']);
});

it('prints each change once, and bytes every five seconds while they move', () => {
  const rowAt = (second: number) =>
    second < 30 ? row({ detail: `${Math.min(second, 12)} MiB` }) : row({ state: 'starting', message: null });
  expect(linesOf(60, rowAt)).toEqual([
    'web.1 on h1: pulling, web:2, 5 MiB',
    'web.1 on h1: pulling, web:2, 10 MiB',
    'web.1 on h1: pulling, web:2, 12 MiB',
    'web.1 on h1: starting',
  ]);
});

it('reminds of a long wait every 30 seconds, with a task that is not done', () => {
  const due = reminders();
  const rowsAt = (second: number) => [
    row({ name: 'db', host: null, kind: 'done' }),
    row({ name: 'web', host: null, state: '0 of 1 running' }),
    row({ detail: `${second} MiB` }),
  ];
  expect(Array.from({ length: 70 }, (_, second) => due(second * 1000, rowsAt(second))).flat()).toEqual([
    'still waiting for web.1 on h1: pulling, web:2, 30 MiB',
    'still waiting for web.1 on h1: pulling, web:2, 60 MiB',
  ]);
});

const spec: ServiceSpec = { Name: 'shop_web', TaskTemplate: { ContainerSpec: { Image: 'web' } } };

it.each<[string, (second: number) => number, WaitLimits, number]>([
  ['60 s after the bytes have stalled', (second) => Math.min(second, 300), {}, 360],
  ['at --timeout although bytes move', (second) => second, { timeoutMs: 90_000 }, 90],
  ['when a pull fails for the fourth time', (second) => (second % 10) + 1, {}, 89],
])('the wait runs out %s', (_, movesAt, limits, expected) => {
  const result = { id: 's1', service: 'shop_web', result: 'created' as const, changed: [] };
  const judgeNow = createDeployWait([{ result, spec }], limits);
  const lookAt = (second: number) => ({
    ageOf: () => 0,
    services: [service({ running: 0, desired: 1 })],
    tasks: [task({ state: 'starting', activity: { isPulling: true, moves: movesAt(second) } })],
  });
  let second = 0;
  while (second < 1000 && !judgeNow(second * 1000, lookAt(second)).isOver) second++;
  expect(second).toBe(expected);
});

it.each<[string, (second: number) => string, number]>([
  ['60 s after the start period', () => 'c1', 179],
  ['no later if it restarts', (second) => `c${Math.floor(second / 10)}`, 179],
])('the wait for a task that is not healthy yet runs out %s', (_, containerAt, expected) => {
  const result = { id: 's1', service: 'shop_web', result: 'created' as const, changed: [] };
  const ContainerSpec = { Image: 'web', Healthcheck: { StartPeriod: 120e9 } };
  const judgeNow = createDeployWait([{ result, spec: { ...spec, TaskTemplate: { ContainerSpec } } }], {});
  const lookAt = (second: number) => ({
    ageOf: () => 0,
    services: [service({ running: 0, desired: 1 })],
    tasks: [task({ state: 'starting', containerId: containerAt(second) })],
  });
  let second = 0;
  while (second < 1000 && !judgeNow(second * 1000, lookAt(second)).isOver) second++;
  expect(second).toBe(expected);
});

it('a wait ends as soon as the task was monitored in full, and the service has been complete for half a second', async () => {
  const time = fc.nat(60).map((tenths) => tenths * 100);
  const isOrNot = fc.boolean();
  await fc.assert(
    fc.property(
      time,
      time,
      fc.option(time, { freq: 2 }),
      isOrNot,
      (runsAt, monitorMs, updateMs, hasHealthCheck) => {
        const isUpdate = updateMs !== null;
        const completeAt = runsAt + (updateMs ?? 0);
        const result: DeployResult = {
          id: 's1',
          service: 'shop_web',
          result: isUpdate ? 'updated' : 'created',
          changed: ['TaskTemplate'],
        };
        const judgeNow = createDeployWait([{ result, spec }], { monitorMs });
        const lookAt = (now: number) => {
          const runs = now >= runsAt;
          const update = isUpdate && now < completeAt ? 'updating' : null;
          return {
            ageOf: () => 0,
            services: [
              service({ running: Number(runs), desired: 1, update, isWatched: runs && update !== null }),
            ],
            tasks: [task({ state: runs ? 'running' : 'starting', hasHealthCheck })],
          };
        };
        let now = 0;
        while (!judgeNow(now, lookAt(now)).isOver) now += 100;
        const monitoredAt = runsAt + (isUpdate || !hasHealthCheck ? monitorMs : 0);
        expect(now).toBe(Math.max(monitoredAt, completeAt + 500));
      },
    ),
  );
});

it('a wait without an answer asks once a second at most, and ends with the reason', async () => {
  const err = new PassThrough();
  const call = vi.fn(() => Promise.reject(unreachable('h1 refuses the login')));
  const context = {
    ...createContext({ stdout: err, stderr: err, env: {}, cwd: '/' }, { socket: '/nowhere' }),
    call,
  };
  const result = { id: 's1', service: 'shop_web', result: 'created' as const, changed: [] };
  expect(
    await settle(context, [{ result, spec }], { timeout: 900 }, { data: null, freshness: freshness() }),
  ).toBe(1);
  expect(String(err.read())).toMatch(/^shoal: .*h1 refuses the login$/m);
  // Each look is two calls, and one more asks for the last lines.
  expect(call).toHaveBeenCalledTimes(5);
});

it('repeats the progress of a long operation for a log, twice a minute', () => {
  const due = progressReminders(0);
  const seconds = Array.from({ length: 100 }, (_, second) => second);
  const printed = seconds.flatMap((second) => due(second * 1_000, second === 60 ? [] : [`${second} %`]));
  expect(printed).toEqual(['30 %', '61 %', '91 %']);
});
