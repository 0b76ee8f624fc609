/**
 * The observers of each host in the present view. They are cached, because they are read constantly and
 * change seldom.
 */
import type { HostId } from '../../base/identity.ts';
import { isListed } from '../../base/sorted-list.ts';
import type { State } from '../../base/state.ts';
import { mayBeObservedBy, observersOf } from './rings.ts';
import type { View } from './state.ts';
import { viewOf } from './view.ts';

/**
 * Returns the observers of a host. Hosts that are stalled or down for a while stay observers, or each restart of an
 * agent would change the rings. If at most one observer still has a vote, other hosts observe as well (rule V13).
 */
export function observersIn(state: State, host: HostId): readonly HostId[] {
  const view = viewOf(state);
  const { rings, withoutVote, observers, extendedObservers } = view;
  const k = state.config.tunables.observers;
  const found = observers.get(host) ?? observersOf(rings, host, k, isMemberIn(view));
  observers.set(host, found);
  if (withoutVote.size === 0 || found.filter((observer) => !withoutVote.has(observer)).length > 1)
    return found;
  const all = extendedObservers.get(host) ?? [
    ...new Set([...found, ...observersOf(rings, host, k, isVoterIn(view))]),
  ];
  extendedObservers.set(host, all);
  return all;
}

const isMemberIn =
  ({ members }: View) =>
  (host: HostId): boolean =>
    isListed(members, host);

const isVoterIn =
  ({ members, withoutVote }: View) =>
  (host: HostId): boolean =>
    !withoutVote.has(host) && isListed(members, host);

/** Returns this host's neighbours: the hosts that it observes, and those that observe it. */
export function neighboursOf(state: State): { observed: readonly HostId[]; observers: readonly HostId[] } {
  const { self } = state;
  const view = viewOf(state);
  const k = state.config.tunables.observers;
  const near = mayBeObservedBy(view.rings, self, k, isMemberIn(view));
  // Additional observers skip the hosts without a vote, and so reach further.
  const further = view.withoutVote.size === 0 ? [] : mayBeObservedBy(view.rings, self, k, isVoterIn(view));
  const observed = [...new Set([...near, ...further, ...view.withoutVote])].filter(
    (member) => member !== self && observersIn(state, member).includes(self),
  );
  return { observed, observers: observersIn(state, self) };
}
