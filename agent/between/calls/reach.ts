/** Opens a call to another host, or throws one line with the reason. */

import type { HostId } from '../../../protocol/base/identity.ts';
import { hostBody, hostName, hostState } from '../../../protocol/membership/verdict/view.ts';
import type { CallStream, MeshTransport } from '../../drivers/mesh/mesh.ts';
import type { Loop } from '../../loop/loop.ts';
import type { CalledHost } from './opening.ts';
import { withHostTimeout } from './timeouts.ts';

/** The parts of a member that calls to other hosts use. */
export interface PeerCallContext {
  mesh: Pick<MeshTransport, 'call'> & Partial<Pick<MeshTransport, 'overdueMs'>>;
  loop: Pick<Loop, 'read'>;
}

const REACH_MS = 2_000;

/**
 * Opens the call. The timeout covers only the opening; the call itself lasts until `signal` aborts, which may
 * take days.
 */
export const openCallTo = (
  member: PeerCallContext,
  host: HostId,
  signal: AbortSignal,
  ms = REACH_MS,
): Promise<CallStream> =>
  withHostTimeout(member, host, ms, (late) => member.mesh.call(host, AbortSignal.any([signal, late])));

export const calledHostOf = (member: Pick<PeerCallContext, 'loop'>, host: HostId): CalledHost =>
  member.loop.read((state) => ({
    name: hostName(state, host),
    version: hostBody(state, host)?.version ?? 'unknown',
  }));

export const isHostExpectedUp = (member: Pick<PeerCallContext, 'loop'>, host: HostId): boolean =>
  member.loop.read((state) => ['alive', 'suspect'].includes(hostState(state, host)));
