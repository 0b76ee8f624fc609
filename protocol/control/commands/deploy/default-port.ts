/** Keeps the default port of domains off SSH, mail and databases. A route that exists keeps its port. */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { DEFAULT_ROUTE_PORT_LABEL } from '../../../base/formats/labels.ts';
import { mayServeHttp } from '../../../base/formats/web-port.ts';
import { portsOf } from '../../../model/services/read.ts';
import { defaultRoutePort } from '../../../model/services/routes.ts';
import { routeWithoutPort } from '../../notes/domains.ts';

function withLabel(spec: ServiceSpec, port: string | undefined): ServiceSpec {
  const { [DEFAULT_ROUTE_PORT_LABEL]: held, ...others } = spec.Labels ?? {};
  if (held === port) return spec;
  return { ...spec, Labels: port === undefined ? others : { ...others, [DEFAULT_ROUTE_PORT_LABEL]: port } };
}

export function withDefaultRoutePort(held: ServiceSpec | undefined, spec: ServiceSpec): ServiceSpec {
  if (!routeWithoutPort(spec)) return spec;
  if (held && routeWithoutPort(held) && !mayServeHttp(defaultRoutePort(held))) {
    const kept = withLabel(spec, held.Labels?.[DEFAULT_ROUTE_PORT_LABEL]);
    if (defaultRoutePort(kept) === defaultRoutePort(held)) return kept;
  }
  if (mayServeHttp(defaultRoutePort(spec))) return spec;
  const other = portsOf(spec).find(
    ({ Protocol, TargetPort }) => Protocol !== 'udp' && mayServeHttp(TargetPort),
  );
  return other ? withLabel(spec, String(other.TargetPort)) : spec;
}
