/** Settles on which hosts the ports of deployed services open, and refuses a port that another service has (rule E1). */
import type { Failure } from '../contract/errors.ts';
import type { PortConfig, ServiceSpec } from '../contract/spec.ts';
import { hostBody, liveHosts, sortedNames } from '../membership/view.ts';
import { isOneOff } from '../placement/one-off.ts';
import { EVERY_HOST } from '../services/needs.ts';
import { isOnMeshNetwork } from '../services/options/network-mode.ts';
import { portsOf, sharedPortsOf } from '../services/read.ts';
import { failure } from '../shared/errors.ts';
import { fewOf } from '../shared/few-of.ts';
import type { State } from '../state.ts';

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
    `${spec.Name}: IPv6 clients of ${firstOf(names)} get no answer at ${firstOf(ports)}, since ports on every host are IPv4 only; for IPv6 use mode: host, or a domain`,
  ];
}

const NAMED = 3;
const firstOf = (all: readonly string[]): string => fewOf(all, NAMED);

interface Held {
  name: string;
  /** the service stays in the stack although the deployed file no longer has it */
  isLeftOver: boolean;
  spec: ServiceSpec;
}

/**
 * Refuses a port that another service publishes. Two services may share a port only if both use `mode: host`:
 * placement then keeps them apart.
 */
export function refusePorts(
  state: State,
  specs: readonly ServiceSpec[],
  stack: string | null,
  prune: boolean,
): Failure | null {
  const names = new Set(specs.map(({ Name }) => Name));
  const others = [...state.services.values()]
    .filter((service) => !names.has(service.ownName))
    .map((service) => ({
      ...service,
      isLeftOver: stack !== null && service.stack === stack && !isOneOff(service),
    }))
    .filter(({ isLeftOver }) => !(prune && isLeftOver));
  const given = specs.map((spec): Held => ({ name: spec.Name, isLeftOver: false, spec }));
  for (const [at, { Name, EndpointSpec }] of specs.entries())
    for (const port of EndpointSpec?.Ports ?? []) {
      const holder = [...given.slice(0, at), ...others].find(({ spec }) =>
        portsOf(spec).some((one) => clash(one, port)),
      );
      if (holder) return failure('BAD_SPEC', `service ${Name}: ${faultOf(port, holder)}`);
    }
  return null;
}

const clash = (one: PortConfig, other: PortConfig): boolean =>
  (one.PublishedPort ?? 0) > 0 &&
  one.PublishedPort === other.PublishedPort &&
  (one.Protocol ?? 'tcp') === (other.Protocol ?? 'tcp') &&
  !(one.PublishMode === 'host' && other.PublishMode === 'host');

function faultOf({ PublishedPort, Protocol = 'tcp' }: PortConfig, { name, isLeftOver }: Held): string {
  const taken = `port ${PublishedPort}/${Protocol} belongs to service ${name}`;
  return isLeftOver
    ? `${taken}, which is no longer in the file: repeat the command with --prune to remove it`
    : `${taken}: choose another port`;
}
