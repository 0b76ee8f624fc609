/** Tells which site each host is at. A site is the label `shoal.site`, and all hosts without it form one more site. */

import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { viewOf } from './view.ts';

/** Returns the name of the host's site, which is empty for a host without the label. */
export const siteOf = (state: State, host: HostId): string => viewOf(state).sites.get(host) ?? '';

/** True if a host that has not left has the label. */
export const hasSites = (state: State): boolean => viewOf(state).sites.size > 0;

export const isSameSite = (state: State, one: HostId, other: HostId): boolean =>
  siteOf(state, one) === siteOf(state, other);

export const isAtOtherSite = (state: State, host: HostId): boolean => !isSameSite(state, state.self, host);
