/** The agent's wait for a drained host. */
import { expect, it } from 'vitest';
import { untilEmpty } from '../../agent/api/endpoints/drain.ts';
import type { Left } from '../../protocol/contract/moves.ts';
import { task } from '../cli/fake-agent.ts';

const never = new AbortController().signal;

it('a drain is done only when the containers of the host have ended', async () => {
  const looks: Left[] = [
    { tasks: [task()], containers: 0 },
    { tasks: [], containers: 1 },
    { tasks: [], containers: 0 },
  ];
  const told: object[] = [];
  const report = (news: object): void => void told.push(news);
  expect(await untilEmpty(() => looks.shift()!, 'alpha', 60_000, report, never)).toMatchObject({
    converged: true,
  });
  expect(told).toEqual([
    { progress: ['alpha: 1 to move, shop_web.1', '  shop_web.1  alpha  running'] },
    { progress: ['alpha: 1 container still stops'] },
  ]);
});

it('the wait ends at its timeout, and at a cancel', async () => {
  const look = (): Left => ({ tasks: [], containers: 2 });
  const wait = (ms: number, signal: AbortSignal) => untilEmpty(look, 'alpha', ms, () => undefined, signal);
  expect(await wait(1, never)).toMatchObject({ converged: false, containers: 2 });
  await expect(wait(60_000, AbortSignal.abort(new Error('cancelled')))).rejects.toThrow('cancelled');
});
