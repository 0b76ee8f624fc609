/** Waits for the tasks of a stack whose volumes have got other data. */
import type { FailoverProgress } from '../../../protocol/base/contract/failovers.ts';
import type { Context } from '../../connection/context.ts';
import { detachable } from './detachable.ts';
import { pollAgentUntil } from './look.ts';

/** A database first recovers as after a power failure. */
const WAIT_MS = 180_000;

export function waitForSwitchedStack(
  context: Context,
  stack: string,
  failedOver: readonly { name: string }[],
  timeoutMs = WAIT_MS,
): Promise<FailoverProgress> {
  if (!context.json) context.tell(`waiting for the tasks of ${stack}`);
  const query = { volumes: failedOver.map(({ name }) => name).join() };
  const look = async () => (await context.call('GET /failovers/:stack', { params: { stack }, query })).data;
  return detachable(context, () =>
    pollAgentUntil(look, (now) => now.waitsFor === null || now.hasFailed, { timeoutMs, everyMs: 500 }),
  );
}
