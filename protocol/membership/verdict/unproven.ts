/** Lists the members with which a joining host has not yet verified that it can communicate. */

import type { HostId, SocketAddress } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { neighboursOf } from './observers.ts';
import { dialAddressOf, reachabilityOf } from './reachability.ts';
import { votesAbout } from './verdict.ts';
import { hostBody, hostName, hostState, knownHosts } from './view.ts';

export interface UnreachedMember extends SocketAddress {
  host: HostId;
  name: string;
  /** `starting`: the member is joining too, or has never had an engine; `down`: other members miss it too */
  standing: 'live' | 'starting' | 'down';
  /** false: the member sends no heartbeats to this host, so an open port is proof enough */
  needsHeartbeats: boolean;
  /** true: the member must connect to this host */
  isBehindNat: boolean;
}

export function unreachedMembers(state: State): UnreachedMember[] {
  const { observed, observers } = neighboursOf(state);
  // A mesh in which no host has an engine yet must be checked too.
  const hasWorker = knownHosts(state).some(
    (host) => !isHostJoining(state, host) && hostState(state, host) !== 'left',
  );
  return knownHosts(state).flatMap((host) => {
    const at = dialAddressOf(state, host);
    if (host === state.self || !at || hostState(state, host) === 'left') return [];
    const { clockOriginMs = null, rttMs = null } = state.membership.peers.get(host) ?? {};
    // A round trip shows that this host's own heartbeats arrive too.
    if (clockOriginMs !== null && (rttMs !== null || !observers.includes(host))) return [];
    const standing = isDown(state, host)
      ? 'down'
      : hasWorker && isHostJoining(state, host)
        ? 'starting'
        : 'live';
    const needsHeartbeats = standing === 'live' && observed.includes(host);
    // A host behind NAT has no port to try until this host's network has started.
    const isBehindNat = reachabilityOf(state, host) === 'tunnel';
    if (isBehindNat && !needsHeartbeats) return [];
    return [{ host, name: hostName(state, host), ...at, standing, needsHeartbeats, isBehindNat }];
  });
}

/**
 * True if the host has never had an engine. A joining host starts its engine only after checking its
 * connections.
 */
export const isHostJoining = (state: State, host: HostId): boolean =>
  hostBody(state, host)?.engineStart === '';

/** Accusations of joining hosts do not count, since the fault may be their own. */
function isDown(state: State, host: HostId): boolean {
  if (hostBody(state, host)?.away) return true;
  const isAccused = [...votesAbout(state, host)].some(
    ([by, { says }]) => says !== 'alive' && by !== state.self && !isHostJoining(state, by),
  );
  return isAccused && ['failed', 'agent-down', 'stalled'].includes(hostState(state, host));
}
