/** Tells at which hosts visitors can arrive in a mesh with sites. */
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { hasProxy } from '../../membership/verdict/proxies.ts';
import { reachabilityBetween } from '../../membership/verdict/reachability.ts';
import { isRebooting } from '../../membership/verdict/shutdown.ts';
import { hasSites } from '../../membership/verdict/sites.ts';
import { hostState, knownHosts, presentHosts, sortedNames } from '../../membership/verdict/view.ts';

/** Visitors do not get through to the proxy of a host behind NAT. */
export function isPublicEntrance(state: State, host: HostId): boolean {
  const isHidden =
    hasSites(state) && knownHosts(state).some((from) => reachabilityBetween(state, from, host) === 'tunnel');
  return !isHidden && hasProxy(state, host);
}

/**
 * Returns a line if all hosts that take visitors have failed. The proxies behind NAT still work then, so they
 * report nothing.
 */
export function entrancesDownFault(state: State): string | null {
  if (!hasSites(state) || isPublicEntrance(state, state.self)) return null;
  const entrances = presentHosts(state).filter((host) => isPublicEntrance(state, host));
  const isDown = (host: HostId): boolean => hostState(state, host) === 'failed' && !isRebooting(state, host);
  if (entrances.length === 0 || !entrances.every(isDown)) return null;
  return `visitors from the internet can only arrive at ${shortList(sortedNames(state, entrances), 3)}, which this site cannot reach: check the line, and bring back or add a host with a public address`;
}
