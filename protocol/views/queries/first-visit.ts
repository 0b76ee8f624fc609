/** Lists what the agent asks a new version's container before that gets any visitor (rule C57). */

import type { ObservedContainer } from '../../base/engine.ts';
import { isWildcard } from '../../base/formats/route.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Service } from '../../model/services/read.ts';
import { backendsIn } from '../../network/dns/entries.ts';
import { optionsOf, routesOf } from '../../network/domains/routes.ts';
import { watchesRequests } from '../trial/failing-path.ts';
import { checkedOf } from './checks.ts';
import { type SignInTarget, signInTargets } from './visits.ts';

const MAX_PAGES = 10;
const MAX_COMPARED = 3;

export interface FrontPage {
  /** as a visitor types it */
  url: string;
  /** as the container gets it */
  path: string;
  port: number;
  /** `address:port` of some tasks that serve it now */
  serving: string[];
}

export interface FirstVisit {
  address: string | null;
  pages: FrontPage[];
  signIns: SignInTarget[];
}

function frontPages(state: State, service: Service): FrontPage[] {
  const zone = state.zone.services.get(service.id);
  const backends = zone ? backendsIn(state, service, zone) : [];
  return routesOf(service.spec).flatMap((route) => {
    const { name, port, isPlain, redirect } = route;
    const options = optionsOf(service.spec, route);
    const serving = backends.find((one) => one.port === port)?.to.slice(0, MAX_COMPARED) ?? [];
    if (redirect !== null || isWildcard(name) || options.includes('https-task')) return [];
    const url = `${isPlain ? 'http' : 'https'}://${name}${route.path}/`;
    const path = options.includes('strip-path') ? '/' : `${route.path}/`;
    return serving.length > 0 ? { url, path, port, serving } : [];
  });
}

/** Returns null if there is nothing to ask, as in a first deploy or a rollback. */
export function firstVisitOf(state: State, container: ObservedContainer): FirstVisit | null {
  const service = state.services.get(slotService(container.claim));
  const checked = checkedOf(state, container);
  if (!service || !checked?.mustListen || !watchesRequests(service)) return null;
  const pages = frontPages(state, service).slice(0, MAX_PAGES);
  const signIns = signInTargets(state).filter(({ ask }) => ask.mustRefuse && ask.service === service.name);
  return pages.length + signIns.length > 0 ? { address: checked.address, pages, signIns } : null;
}
