/** Opens a call to another host, or throws one line with the reason. */
import type { HostId } from '../../../protocol/identity.ts';
import { hostBody, hostName, hostState } from '../../../protocol/membership/view.ts';
import { noAnswer, within } from '../../base/waiting.ts';
import type { CallStream, Mesh } from '../../drivers/mesh/mesh.ts';
import type { Loop } from '../../loop/loop.ts';
import type { Peer } from './opening.ts';

/** The parts of a member that calls to other hosts use. */
export interface Reaching {
  mesh: Pick<Mesh, 'call'>;
  loop: Pick<Loop, 'read'>;
}

const REACH_MS = 2_000;

/**
 * Opens the call. The timeout covers only the opening; the call itself lasts until `signal` aborts, which may take
 * days.
 */
export async function reach(
  member: Reaching,
  host: HostId,
  signal: AbortSignal,
  ms = REACH_MS,
): Promise<CallStream> {
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(), ms);
  try {
    const opening = member.mesh.call(host, AbortSignal.any([signal, late.signal]));
    // A dial in progress ignores the signal.
    return await within(opening, late.signal);
  } catch (error) {
    throw late.signal.aborted ? noAnswer(ms) : error;
  } finally {
    clearTimeout(timer);
  }
}

export const peerOf = (member: Pick<Reaching, 'loop'>, host: HostId): Peer =>
  member.loop.read((state) => ({
    name: hostName(state, host),
    version: hostBody(state, host)?.version ?? 'unknown',
  }));

/** True if the agent of this host should answer. */
export const isAnswering = (member: Pick<Reaching, 'loop'>, host: HostId): boolean =>
  member.loop.read((state) => ['alive', 'suspect'].includes(hostState(state, host)));
