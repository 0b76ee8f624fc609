/** Takes news of this host's part of the overlay network from its driver. */
import type { Event } from '../input.ts';
import { publishHost } from '../membership/self.ts';
import type { State } from '../state.ts';

export function onNetwork(state: State, { up, failure }: Event & { kind: 'network' }): void {
  const { network, dirty } = state;
  if ((up?.lost ?? []).join() !== (network.up?.lost ?? []).join()) {
    // The addresses of all tasks may change, so look at every service again.
    dirty.all = true;
    state.membership.isViewOld = true;
  }
  if ((up?.former ?? []).join() !== (network.up?.former ?? []).join()) network.planned = null;
  const hasNews = (up?.blocked ?? []).join() !== (network.up?.blocked ?? []).join();
  network.up = up;
  network.failure = failure;
  if (hasNews) publishHost(state);
  dirty.works = true;
}
