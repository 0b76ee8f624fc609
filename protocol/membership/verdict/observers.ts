/**
 * The observers of each host in the present view. They are cached, because they are read constantly and
 * change seldom.
 */
import type { HostId } from '../../base/identity.ts';
import { isInSortedList } from '../../base/sorted-list.ts';
import type { State } from '../../base/state.ts';
import { possiblyObservedHosts, ringObservers } from './rings.ts';
import type { MembershipView } from './state.ts';
import { membershipView } from './view.ts';

/**
 * Returns the observers of a host. Hosts that are stalled or down for a while stay observers, or each restart
 * of an agent would change the rings. If at most one observer still has a vote, other hosts observe as well
 * (rule V13).
 */
export function currentObservers(state: State, host: HostId): readonly HostId[] {
  const view = membershipView(state);
  const { rings, withoutVote, observers, extendedObservers } = view;
  const k = state.config.tunables.observers;
  const found = observers.get(host) ?? ringObservers(rings, host, k, isMemberIn(view));
  observers.set(host, found);
  if (withoutVote.size === 0 || found.filter((observer) => !withoutVote.has(observer)).length > 1)
    return found;
  const all = extendedObservers.get(host) ?? [
    ...new Set([...found, ...ringObservers(rings, host, k, isVoterIn(view))]),
  ];
  extendedObservers.set(host, all);
  return all;
}

const isMemberIn =
  ({ members }: MembershipView) =>
  (host: HostId): boolean =>
    isInSortedList(members, host);

const isVoterIn =
  ({ members, withoutVote }: MembershipView) =>
  (host: HostId): boolean =>
    !withoutVote.has(host) && isInSortedList(members, host);

/** Returns this host's neighbours: the hosts that it observes, and those that observe it. */
export function neighboursOf(state: State): { observed: readonly HostId[]; observers: readonly HostId[] } {
  const { self } = state;
  const view = membershipView(state);
  const k = state.config.tunables.observers;
  const near = possiblyObservedHosts(view.rings, self, k, isMemberIn(view));
  // Additional observers skip the hosts without a vote, and so reach further.
  const further =
    view.withoutVote.size === 0 ? [] : possiblyObservedHosts(view.rings, self, k, isVoterIn(view));
  const observed = [...new Set([...near, ...further, ...view.withoutVote])].filter(
    (member) => member !== self && currentObservers(state, member).includes(self),
  );
  return { observed, observers: currentObservers(state, self) };
}
