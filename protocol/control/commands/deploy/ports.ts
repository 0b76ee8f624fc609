import type { PortConfig, ServiceSpec } from '../../../base/contract/spec.ts';
import type { State } from '../../../base/state.ts';
import { hostBody, liveHosts } from '../../../membership/verdict/view.ts';
import { INGRESS_PORTS_FEATURE } from '../../../model/services/needs.ts';
import { isOnMeshNetwork } from '../../../model/services/options/network-mode.ts';
import { ingressPortsOf, portsOf } from '../../../model/services/read.ts';

/**
 * Publishes a port only on the hosts of its tasks if it cannot open on every host: without the overlay
 * network, or without a fixed port number.
 */
export function withHostPortFallback(state: State, spec: ServiceSpec): ServiceSpec {
  if (ingressPortsOf(spec).length === 0) return spec;
  const isFlat =
    isOnMeshNetwork(spec) &&
    liveHosts(state).some((host) => hostBody(state, host)?.meets?.includes(INGRESS_PORTS_FEATURE));
  const Ports = portsOf(spec).map(
    (port): PortConfig => ({
      ...port,
      PublishMode: isFlat && port.PublishedPort && port.PublishMode !== 'host' ? 'ingress' : 'host',
    }),
  );
  return { ...spec, EndpointSpec: { ...spec.EndpointSpec, Ports } };
}
