/** Derives the configuration of this host's proxy. */
import { hasProxy } from '../membership/proxies.ts';
import { backendKey, backendOf, localBackends } from '../network/backends.ts';
import type { State } from '../state.ts';
import { type Certificate, certificateOf, isImageSet, readDocument, settingsOf } from './documents.ts';
import { isOrdered } from './orders.ts';
import { domainsOf, type ServiceRoute } from './routes.ts';
import { rangesOf } from './trusted.ts';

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
  /** CIDR ranges and addresses of the trusted proxies in front */
  trusted: string[];
  /** public part of the ACME account; null: the mesh has none yet */
  thumbprint: string | null;
  /** empty: this host runs no proxy */
  sites: Site[];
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
