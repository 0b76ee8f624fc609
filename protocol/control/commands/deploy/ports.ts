import type { PortConfig, ServiceSpec } from '../../../base/contract/spec.ts';
import type { State } from '../../../base/state.ts';
import { fewOf } from '../../../base/text/few-of.ts';
import { hostBody, liveHosts, sortedNames } from '../../../membership/verdict/view.ts';
import { EVERY_HOST } from '../../../model/services/needs.ts';
import { isOnMeshNetwork } from '../../../model/services/options/network-mode.ts';
import { portsOf, sharedPortsOf } from '../../../model/services/read.ts';

/**
 * Publishes a port only on the hosts of its tasks if it cannot open on every host: without the overlay
 * network, or without a fixed port number.
 */
export function settlePorts(state: State, spec: ServiceSpec): ServiceSpec {
  if (sharedPortsOf(spec).length === 0) return spec;
  const isFlat =
    isOnMeshNetwork(spec) &&
    liveHosts(state).some((host) => hostBody(state, host)?.meets?.includes(EVERY_HOST));
  const Ports = portsOf(spec).map(
    (port): PortConfig => ({
      ...port,
      PublishMode: isFlat && port.PublishedPort && port.PublishMode !== 'host' ? 'ingress' : 'host',
    }),
  );
  return { ...spec, EndpointSpec: { ...spec.EndpointSpec, Ports } };
}

/** Says that ports on every host answer no IPv6 clients, if a host has IPv6. Docker's `-p` would answer them. */
export function ipv6Notes(state: State, spec: ServiceSpec): string[] {
  const ports = sharedPortsOf(spec).map(
    ({ PublishedPort, Protocol = 'tcp' }) => `${PublishedPort}/${Protocol}`,
  );
  if (ports.length === 0) return [];
  const hosts = liveHosts(state).filter((host) => hostBody(state, host)?.ipv6);
  if (hosts.length === 0) return [];
  const names = sortedNames(state, hosts);
  return [
    `${spec.Name}: IPv6 clients of ${firstOf(names)} get no answer at ${firstOf(ports)}, since ports that are published on every host are IPv4 only; for IPv6 use \`mode: host\` or a domain`,
  ];
}

const NAMED = 3;
const firstOf = (all: readonly string[]): string => fewOf(all, NAMED);
