/** Sends the same request to many hosts at once. */

import type { HostId } from '../../../protocol/base/identity.ts';
import { isLinkMissing } from '../../../protocol/gossip/unlinked.ts';
import { hostState, knownHosts } from '../../../protocol/membership/verdict/view.ts';
import { errorText } from '../../base/system/error-text.ts';
import { until, withTimeout } from '../../base/waiting.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import type { CalledHost } from './opening.ts';
import { calledHostOf, openCallTo, type PeerCallContext } from './reach.ts';
import { withHostTimeout } from './timeouts.ts';

/** The answer of a host, or the reason why there is none. */
export type HostAnswer<T> = { host: HostId; answer: T } | { host: HostId; reason: string };

/** What a host needs to ask any host, including itself. */
export interface AskContext extends PeerCallContext {
  identity: { host: HostId };
}

interface Ways<T> {
  here(): Promise<T>;
  there(stream: CallStream, peer: CalledHost): Promise<T>;
  /** The caller can do without an answer, so it does not wait for a host that is probably lost (rule N24). */
  isOptional?: boolean;
}

/** Leaves out the hosts that have not answered. */
export const answeredOnly = <T>(asked: readonly HostAnswer<T>[]) => asked.filter((one) => 'answer' in one);

export const hostsNotLeft = (member: Pick<AskContext, 'loop'>): HostId[] =>
  member.loop.read((state) => knownHosts(state).filter((host) => hostState(state, host) !== 'left'));

/**
 * Resolves after `ms` at the latest, unless a host is known to be slow. Hosts that have failed are not asked.
 */
export const askHosts = <T>(
  member: AskContext,
  hosts: HostId[],
  ms: number,
  ways: Ways<T>,
): Promise<HostAnswer<T>[]> => Promise.all(hosts.map((host) => ask(member, host, ms, ways)));

async function ask<T>(member: AskContext, host: HostId, ms: number, ways: Ways<T>): Promise<HostAnswer<T>> {
  const { here, there, isOptional } = ways;
  if (member.loop.read((state) => hostState(state, host)) === 'failed')
    return { host, reason: 'it has failed' };
  const over = new AbortController();
  const answer = async (): Promise<T> =>
    host === member.identity.host
      ? here()
      : there(await openCallTo(member, host, over.signal), calledHostOf(member, host));
  try {
    const answered = withHostTimeout(member, host, ms, answer);
    return { host, answer: await (isOptional ? rejectIfUnreachable(member, host, answered) : answered) };
  } catch (error) {
    over.abort();
    return { host, reason: errorText(error) };
  } finally {
    // The call ends in any case, but its last messages get some time.
    setTimeout(() => over.abort(), ms).unref();
  }
}

/** Long enough for the kernel to repeat one lost packet. */
const OVERDUE_MS = 300;
const LOOK_MS = 25;

/**
 * Stops waiting for a host whose kernel no longer acknowledges packets, seconds before any verdict
 * (rule N24). Settles as `answer` does, or rejects once nothing gets through to the host.
 */
function rejectIfUnreachable<T>(
  { mesh, loop }: PeerCallContext,
  host: HostId,
  answer: Promise<T>,
): Promise<T> {
  const over = new AbortController();
  const isSilent = (): boolean =>
    (mesh.overdueMs?.(host) ?? 0) >= OVERDUE_MS || loop.read((state) => isLinkMissing(state, host));
  const end = (): void => over.abort(new Error('it is unreachable'));
  until(isSilent, { everyMs: LOOK_MS, signal: over.signal }).then(end, end);
  return withTimeout(answer, over.signal).finally(end);
}
