/**
 * Lists what this host tests for `shoal doctor`: the published ports and domains of services, on itself and
 * on other hosts.
 */

import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { hasProxy } from '../../membership/verdict/proxies.ts';
import { isAtOtherSite } from '../../membership/verdict/sites.ts';
import { displayedAddress, hostBody, hostName, liveHosts } from '../../membership/verdict/view.ts';
import { INGRESS_PORTS_FEATURE } from '../../model/services/needs.ts';
import { ingressPortsOf } from '../../model/services/parts.ts';
import { certificateOf } from '../../network/domains/documents.ts';
import { domainsOf } from '../../network/domains/routes.ts';
import { backendOf } from '../../network/overlay/backends.ts';
import { ingressPortsToOpen } from '../../network/overlay/ingress-ports.ts';
import { hostOpensPort } from '../../network/overlay/port-hosts.ts';
import { hostAtUnreachedSite } from './tunnels.ts';

/** A host tries itself and the next hosts, so that the work does not grow with the square of their number. */
const MAX_HOSTS = 5;

export interface IngressTests {
  /** this host first; `closed`: the ports that a host keeps closed to this one */
  hosts: { name: string; address: string; hasPorts: boolean; hasProxy: boolean; closed?: number[] }[];
  /** TCP ports that are open on every host and have tasks */
  ports: { port: number; target: number }[];
  /** serial: of the certificate; null: the name has none */
  names: { name: string; serial: string | null }[];
  /** `endpoint`: `address:port` of one task that the proxy of this host sends requests to */
  backends: { name: string; service: string; port: number; endpoint: string }[];
  /** one line for each port or domain that is left out, since it leads into a tunnel that is down */
  cutOff?: string[];
}

const closedPortsOf = (state: State, host: HostId): number[] =>
  [...state.services.values()].flatMap(({ spec }) =>
    ingressPortsOf(spec)
      .filter((port) => port.Protocol !== 'udp' && !hostOpensPort(state, host, spec, port))
      .map(({ PublishedPort = 0 }) => PublishedPort),
  );

export function ingressTests(state: State): IngressTests {
  // The address of a host at another site may belong to a stranger here (rule V32).
  const near = liveHosts(state).filter((host) => !isAtOtherSite(state, host));
  const live = [...new Set([state.self, ...near])].sort();
  const own = live.indexOf(state.self);
  const domains = domainsOf(state);
  const routes = hasProxy(state, state.self)
    ? domains.flatMap((domain) => domain.routes).filter(({ redirect }) => redirect === null)
    : [];
  const cutOff: string[] = [];
  const isReached = (what: string, endpoint: string | undefined): endpoint is string => {
    const host = endpoint && hostAtUnreachedSite(state, endpoint);
    if (host) cutOff.push(`${what} leads to ${hostName(state, host)}, and the tunnel to that host is down`);
    return endpoint !== undefined && !host;
  };
  return {
    cutOff,
    hosts: [...live.slice(own), ...live.slice(0, own)].slice(0, MAX_HOSTS).map((host) => ({
      name: hostName(state, host),
      address: displayedAddress(state, host)?.address ?? '',
      hasPorts: hostBody(state, host)?.meets?.includes(INGRESS_PORTS_FEATURE) ?? false,
      hasProxy: hasProxy(state, host),
      closed: host === state.self ? [] : closedPortsOf(state, host),
    })),
    ports: (ingressPortsToOpen(state) ?? []).filter(
      ({ protocol, port, to }) => protocol === 'tcp' && isReached(`port ${port}`, to[0]),
    ),
    names: domains.map(({ name, isPlain }) => ({
      name,
      serial: isPlain ? null : (certificateOf(state, name)?.serial ?? null),
    })),
    backends: routes.flatMap(({ name, service, port }) => {
      const to = backendOf(state, service.id, port)?.to ?? [];
      const endpoint = to[own % to.length];
      return isReached(name, endpoint) ? { name, service: service.name, port, endpoint } : [];
    }),
  };
}
