/** Reads and removes the addresses of a release: its ports on every host, such as `8080/tcp`, and its domains with their paths. */

import type { PortConfig, ServiceSpec } from '../../base/contract/spec.ts';
import { routeKey } from '../../base/formats/route.ts';
import { sharedPortsOf } from './parts.ts';
import { routesOf } from './routes.ts';

export const portKey = ({ PublishedPort = 0, Protocol = 'tcp' }: PortConfig): string =>
  `${PublishedPort}/${Protocol}`;

/** Returns the container port behind each address. */
export const containerPortsOf = (spec: ServiceSpec): Map<string, number> =>
  new Map([
    ...sharedPortsOf(spec).map((port) => [portKey(port), port.TargetPort] as const),
    ...routesOf(spec).map((route) => [routeKey(route), route.port] as const),
  ]);
