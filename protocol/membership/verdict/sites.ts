/**
 * Tells which site each host is at. A site is the label `shoal.site`, and all hosts without it form one more
 * site.
 */

import { HOST_SITE_LABEL } from '../../base/formats/labels.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { confirmedLabels } from './confirmed.ts';
import { membershipView } from './view.ts';

/** Returns the name of the host's site, which is empty for a host without the label. */
export const siteOf = (state: State, host: HostId): string => membershipView(state).sites.get(host) ?? '';

/**
 * Returns the site that counts for data and for refusals. A worker's unconfirmed label decides only how it is
 * reached (rule S3).
 */
export function confirmedSiteOf(state: State, host: HostId): string {
  const site = siteOf(state, host);
  return site !== '' && confirmedLabels(state, host)[HOST_SITE_LABEL] === site ? site : '';
}

/** True if any host that has not left has a site label. */
export const hasSites = (state: State): boolean => membershipView(state).sites.size > 0;

export const isSameSite = (state: State, one: HostId, other: HostId): boolean =>
  siteOf(state, one) === siteOf(state, other);

export const isAtOtherSite = (state: State, host: HostId): boolean => !isSameSite(state, state.self, host);
