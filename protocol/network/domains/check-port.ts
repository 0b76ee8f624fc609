/** Gives a check the port and the names of the service's domains (rule C31). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { httpCheckOf, readHttpCheck } from '../../base/formats/check.ts';
import { CHECK_DOMAINS_LABEL, HTTP_CHECK_LABEL } from '../../base/formats/labels.ts';
import { type DomainRoute, isWildcardDomain } from '../../base/formats/route.ts';
import { defaultRoutePort, routedPorts, routesOf } from '../../model/services/routes.ts';

const MAX_ORIGINS = 3;

export const routeOrigin = ({ isPlain, name }: DomainRoute): string =>
  `${isPlain ? 'http' : 'https'}://${name}`;

/** Lists the routes that lead to the tasks by a known name. */
export const visitableRoutes = (spec: ServiceSpec) =>
  routesOf(spec).filter(({ redirect, name }) => redirect === null && !isWildcardDomain(name));

/**
 * A container keeps the port and the names of its check. Otherwise a release with others would make all old
 * tasks unhealthy. A clone keeps them too, since it has no domain.
 */
export function httpCheckLabels(spec: ServiceSpec): Record<string, string> {
  const check = readHttpCheck(httpCheckOf(spec) ?? '');
  if (!check) return {};
  const port = check.port ?? routedPorts(spec)[0] ?? defaultRoutePort(spec);
  const labels: Record<string, string> = { [HTTP_CHECK_LABEL]: `${port}${check.path}` };
  const origins = new Set(
    visitableRoutes(spec)
      .filter((route) => route.port === port)
      .map(routeOrigin),
  );
  if (origins.size > 0) labels[CHECK_DOMAINS_LABEL] = [...origins].slice(0, MAX_ORIGINS).join(' ');
  return labels;
}
