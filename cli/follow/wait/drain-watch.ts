/** Waits for a drained host by polling, after a restart of the agent has ended its drain operation. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { HostInfo } from '../../../protocol/base/contract/api.ts';
import type { DrainResult, DrainRemainder } from '../../../protocol/base/contract/moves.ts';
import { containerCountOn, isDrainComplete, remainderLines } from '../../../protocol/base/words/moves.ts';
import { unreachable } from '../../base/failure.ts';
import { sanitizeLine } from '../../base/output/harmless.ts';
import type { Context } from '../../connection/context.ts';
import { detachable } from './detachable.ts';
import { orSilence } from './look.ts';

const POLL_MS = 250;

async function leftOn(context: Context, host: string, heardMs: number): Promise<DrainRemainder> {
  const { data } = await context.call('GET /tasks', { query: { host } });
  const tasks = data.filter(({ state }) => state !== 'finished');
  if (tasks.length > 0) return { tasks, containers: 0 };
  const found = (await context.call('GET /hosts', {})).data.find(({ id }) => id === host);
  return { tasks, containers: found ? containerCountOn(found, heardMs) : 0 };
}

/** `since`: `performance.now()` when the host was drained. Throws if the agent does not answer when the time is up. */
export const watchDrain = (
  context: Context,
  host: HostInfo,
  since: number,
  timeoutMs: number,
): Promise<DrainResult> =>
  detachable(context, async (progress) => {
    let heardSince = performance.now();
    for (;;) {
      const { answer: left, silence } = await orSilence(
        leftOn(context, host.id, performance.now() - heardSince),
      );
      if (!left) heardSince = performance.now();
      const waitedMs = Math.round(performance.now() - since);
      if (left && (isDrainComplete(left) || waitedMs >= timeoutMs))
        return { host, ...left, converged: isDrainComplete(left), waitedMs };
      if (waitedMs >= timeoutMs)
        throw unreachable(
          `${host.name} stays drained, but the agent no longer answers (${silence}): \`shoal ps\` on another host shows whether its tasks have moved`,
        );
      progress.show(left ? remainderLines(left, host.name).map(sanitizeLine) : [`waiting for the agent: ${silence}`]);
      await sleep(POLL_MS);
    }
  });
