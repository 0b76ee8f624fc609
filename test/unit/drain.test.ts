/** The agent's wait for a drained host. */
import { expect, it } from 'vitest';
import { waitUntilDrained } from '../../agent/serve/api/endpoints/drain.ts';
import type { DrainRemainder } from '../../protocol/base/contract/moves.ts';
import { containerCountOn } from '../../protocol/base/words/moves.ts';
import { host, task } from '../cli/fake-agent.ts';

const never = new AbortController().signal;

it('a drain is done only when the containers of the host have ended', async () => {
  const looks: DrainRemainder[] = [
    { tasks: [task()], containers: 0 },
    { tasks: [], containers: 1 },
    { tasks: [], containers: 0 },
  ];
  const told: object[] = [];
  const report = (news: object): void => void told.push(news);
  expect(await waitUntilDrained(() => looks.shift()!, 'alpha', 60_000, report, never)).toMatchObject({
    converged: true,
  });
  expect(told).toEqual([
    { progress: ['alpha: 1 still to move (shop_web.1)', '  shop_web.1  alpha  running'] },
    { progress: ['alpha: 1 container is still stopping'] },
  ]);
});

it('a host is not taken for empty by a report from before the wait, or without one', () => {
  const load = { cpuMille: 0, memoryMille: 0, containers: 0, ageMs: 400 };
  expect(containerCountOn(host({ self: false, load }), 1_000)).toBeNull();
  expect(containerCountOn(host({ self: false, load }), 2_000)).toBe(0);
  expect(containerCountOn(host({ self: false, state: 'unknown', load: null }), 2_000)).toBeNull();
  expect(containerCountOn(host({ self: false, state: 'failed', load: null }), 0)).toBe(0);
});

it('the wait ends at its timeout, and at a cancel', async () => {
  const look = (): DrainRemainder => ({ tasks: [], containers: 2 });
  const wait = (ms: number, signal: AbortSignal) =>
    waitUntilDrained(look, 'alpha', ms, () => undefined, signal);
  expect(await wait(1, never)).toMatchObject({ converged: false, containers: 2 });
  await expect(wait(60_000, AbortSignal.abort(new Error('cancelled')))).rejects.toThrow('cancelled');
});
