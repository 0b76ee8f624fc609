/** Derives the configuration of this host's proxy. */

import { hasProxy } from '../membership/proxies.ts';
import { backendKey, backendOf, localBackends } from '../network/backends.ts';
import type { State } from '../state.ts';
import type { Millis } from '../time.ts';
import { type Certificate, certificateOf, isImageSet, readDocument, settingsOf } from './documents.ts';
import { isOrdered } from './orders.ts';
import { domainsOf, type ServiceRoute } from './routes.ts';
import { rangesOf } from './trusted.ts';
import { cachedMs, fitnessByAddress, publicAddressesOf, renewingHosts } from './zones/hosts.ts';
import { memoryOfZone, zonesOf } from './zones/zone.ts';

/** The destination of requests: another name, a backend of the kernel, or the `address:port` of tasks. */
export type Destination = { redirect: string } | { prefix: string } | { endpoints: string[] };

export interface Site {
  name: string;
  isPlain: boolean;
  /** the proxy answers the CA's challenges for this domain */
  isOrdered: boolean;
  certificate: Certificate | null;
  /** the longest path first */
  routes: { path: string; to: Destination }[];
}

export interface ProxyPlan {
  image: string;
  /** false: a proxy that exists keeps its own image */
  isImageSet: boolean;
  /** how long a serving proxy with another image may still wait for its visitors to leave; null: it is another host's turn (rule E16) */
  patienceMs: Millis | null;
  /** CIDR ranges and addresses of the trusted proxies in front */
  trusted: string[];
  /** public part of the ACME account; null: the mesh has none yet */
  thumbprint: string | null;
  /** empty: this host runs no proxy */
  sites: Site[];
}

/** A provider that is down delays a new image by this time and the TTL. */
const REMOVAL_MS = 60_000;

function patienceOf(state: State): Millis | null {
  if (renewingHosts(state)[0] !== state.self) return null;
  const own = publicAddressesOf(state, state.self);
  if ([...fitnessByAddress(state).keys()].every((address) => own.includes(address))) return 0;
  const naming = zonesOf(state)
    .flatMap((zone) => memoryOfZone(state, zone) ?? [])
    .filter((memory) => cachedMs(state, memory, state.self) !== 0);
  return Math.max(0, ...naming.map(({ ttl }) => ttl * 1000 + REMOVAL_MS));
}

/** Returns null until this host knows the tasks. A running proxy then keeps its present configuration. */
export function proxyPlan(state: State): ProxyPlan | null {
  if (state.zone.serial === 0) return null;
  const domains = hasProxy(state, state.self) ? domainsOf(state) : [];
  const local = localBackends(state);
  const destinationOf = ({ redirect, isPlain, service, port }: ServiceRoute): Destination => {
    if (redirect !== null) {
      const isToPlain = domains.find(({ name }) => name === redirect)?.isPlain ?? isPlain;
      return { redirect: `${isToPlain ? 'http' : 'https'}://${redirect}` };
    }
    const prefix = local.get(backendKey(service.id, port))?.prefix;
    return prefix ? { prefix } : { endpoints: backendOf(state, service.id, port)?.to ?? [] };
  };
  const thumbprint = readDocument(state, 'challenge')?.thumbprint ?? '';
  const { image, trustedProxies } = settingsOf(state);
  return {
    image,
    isImageSet: isImageSet(state),
    patienceMs: patienceOf(state),
    trusted: rangesOf(trustedProxies),
    // Accept only base64url: Caddy would expand placeholders in any other text.
    thumbprint: /^[\w-]+$/.test(thumbprint) ? thumbprint : null,
    sites: domains.map((domain) => ({
      name: domain.name,
      isPlain: domain.isPlain,
      isOrdered: isOrdered(state, domain),
      certificate: domain.isPlain ? null : certificateOf(state, domain.name),
      routes: domain.routes.map((route) => ({ path: route.path, to: destinationOf(route) })),
    })),
  };
}
