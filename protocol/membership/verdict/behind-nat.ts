/**
 * Finds the hosts without a public address. They must all be at one site, since no host relays for others
 * (rule T14).
 */

import { HOST_SITE_LABEL, PUBLIC_ADDRESS_LABEL } from '../../base/formats/labels.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { shellQuote, shoalCommand } from '../../base/text/shell-word.ts';
import { publicIpOf, reachabilityBetween } from './reachability.ts';
import { confirmedSiteOf, hasSites, isSameSite, siteOf } from './sites.ts';
import { hostArgument, hostBody, labelsOf, presentHosts, sortedNames } from './view.ts';

export const ONE_NAT_SITE_MESSAGE = 'only one site can be behind NAT';

/**
 * Lists the hosts whose site label is confirmed, or absent. A site that a worker has given itself must not
 * make other hosts' commands fail (rule S3).
 */
export const hostsWithConfirmedSite = (state: State): HostId[] =>
  presentHosts(state).filter((host) => siteOf(state, host) === confirmedSiteOf(state, host));

export const hostsBehindNat = (state: State): HostId[] =>
  hostsWithConfirmedSite(state).filter((host) => publicIpOf(state, host) === undefined);

/** True if this host is known to take no connections from the internet, although other hosts are there. */
export const isBehindNat = (state: State): boolean =>
  state.facts.noCallBack === true ||
  presentHosts(state).some((host) => reachabilityBetween(state, host, state.self) === 'tunnel');

/** Returns the hosts of other sites with which this one can open no connection in either direction. */
export function hostsCutOffByNat(state: State, host: HostId): HostId[] {
  if (!hasSites(state) || publicIpOf(state, host) !== undefined) return [];
  return hostsBehindNat(state).filter((other) => !isSameSite(state, host, other));
}

/** Returns the site to suggest for a host behind NAT. */
export function suggestedNatSite(state: State): string {
  const sites = hostsBehindNat(state).map((host) => siteOf(state, host));
  return sites.find((site) => site !== '') ?? 'home';
}

/** Returns why this host cannot join at its site, or null. */
export function secondNatSiteError(state: State): string | null {
  const others = hostsCutOffByNat(state, state.self);
  if (others[0] === undefined) return null;
  const site = siteOf(state, others[0]);
  const names = shortList(sortedNames(state, others));
  const fix = site === '' ? 'omit --site' : `use --site ${shellQuote(site)}`;
  return `neither this host nor ${names} has a public address, and ${ONE_NAT_SITE_MESSAGE}: ${fix} if they are on one network. A cloud host needs --public-address ADDRESS, or the label ${PUBLIC_ADDRESS_LABEL} once it has joined`;
}

/** Says what to do about a host that no member can connect to (rule V35). */
export function unreachableHostAdvice(state: State, host: HostId): string {
  const ports = `open TCP and UDP ${hostBody(state, host)?.port} to it`;
  const label = ['host', 'label', hostArgument(state, host)];
  const hasPublicPeer = presentHosts(state).some((other) => other !== host && publicIpOf(state, other));
  const isAddressGiven = labelsOf(state, host)[PUBLIC_ADDRESS_LABEL] || hostBody(state, host)?.publicAddress;
  if (!hasPublicPeer) return `${ports}, since --site helps only if another host has a public address`;
  const removal = isAddressGiven ? ['--rm', PUBLIC_ADDRESS_LABEL] : [];
  if (siteOf(state, host) === '') {
    const site = `${HOST_SITE_LABEL}=${suggestedNatSite(state)}`;
    return `it is behind NAT or a firewall, and has joined without --site. Run \`${shoalCommand(...label, site, ...removal)}\`, or ${ports}`;
  }
  if (isAddressGiven)
    return `its public address lets no connections in. Run \`${shoalCommand(...label, ...removal)}\`, or ${ports}`;
  return `${ports}, or give hosts on different networks different sites`;
}
