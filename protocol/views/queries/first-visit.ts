/** Lists what the agent asks a new version's container before that gets any visitor (rule C57). */

import type { ObservedContainer } from '../../base/engine.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { watchesRequests } from '../trial/failing-path.ts';
import { checkedOf } from './checks.ts';
import { type FrontPage, frontPages } from './front-pages.ts';
import { type SignInTarget, signInTargets } from './visits.ts';

export interface FirstVisit {
  address: string | null;
  pages: FrontPage[];
  signIns: SignInTarget[];
}

/** Returns null if there is nothing to ask, as in a first deploy or a rollback. */
export function firstVisitOf(state: State, container: ObservedContainer): FirstVisit | null {
  const service = state.services.get(slotService(container.claim));
  const checked = checkedOf(state, container);
  if (!service || !checked?.mustListen || !watchesRequests(service)) return null;
  const pages = frontPages(state, service);
  const signIns = signInTargets(state).filter(({ ask }) => ask.mustRefuse && ask.service === service.name);
  return pages.length + signIns.length > 0 ? { address: checked.address, pages, signIns } : null;
}
