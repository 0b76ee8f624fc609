/**
 * Gives a slow host more time for its answers: its timeouts double after one has expired while the host was
 * alive.
 */
import type { HostId } from '../../../protocol/base/identity.ts';
import { hostState } from '../../../protocol/membership/verdict/view.ts';
import { timeoutError, withTimeout } from '../../base/waiting.ts';
import type { Loop } from '../../loop/loop.ts';

const MAX_FACTOR = 4;
const FORGET_MS = 10 * 60_000;

type Asker = { loop: Pick<Loop, 'read'> };
/** by the agent's loop, since tests run many agents in one process */
const slowHosts = new WeakMap<object, Map<HostId, { factor: number; at: number }>>();

/** Rejects once `usualMs`, or the longer limit of a slow host, have passed. `late` aborts then. */
export async function withHostTimeout<T>(
  { loop }: Asker,
  host: HostId,
  usualMs: number,
  ask: (late: AbortSignal) => Promise<T>,
): Promise<T> {
  const slow = slowHosts.getOrInsertComputed(loop, () => new Map());
  const isAlive = (): boolean => loop.read((state) => hostState(state, host)) === 'alive';
  const known = slow.get(host);
  const factor = known && performance.now() - known.at < FORGET_MS && isAlive() ? known.factor : 1;
  const late = new AbortController();
  return withTimeout(ask(late.signal), usualMs * factor, () => {
    if (isAlive()) slow.set(host, { factor: Math.min(MAX_FACTOR, 2 * factor), at: performance.now() });
    // The error of the aborted work must not come first.
    queueMicrotask(() => late.abort());
    return timeoutError(usualMs * factor);
  });
}
