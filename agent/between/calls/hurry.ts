/** Stops waiting for a host whose kernel no longer acknowledges packets, seconds before any verdict (rule N24). */
import type { HostId } from '../../../protocol/base/identity.ts';
import { isLinkMissing } from '../../../protocol/gossip/unlinked.ts';
import { until, withTimeout } from '../../base/waiting.ts';
import type { CallerContext } from './reach.ts';

/** Long enough for the kernel to repeat one lost packet. */
const OVERDUE_MS = 300;
const LOOK_MS = 25;

/** Settles as `answer` does, or rejects once nothing gets through to the host. */
export function rejectIfUnreachable<T>({ mesh, loop }: CallerContext, host: HostId, answer: Promise<T>): Promise<T> {
  const over = new AbortController();
  const isSilent = (): boolean =>
    (mesh.overdueMs?.(host) ?? 0) >= OVERDUE_MS || loop.read((state) => isLinkMissing(state, host));
  const end = (): void => over.abort(new Error('it is unreachable'));
  until(isSilent, { everyMs: LOOK_MS, signal: over.signal }).then(end, end);
  return withTimeout(answer, over.signal).finally(end);
}
