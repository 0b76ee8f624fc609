/**
 * Chooses the port of `expose` that domains lead to if they name no port and the service publishes none for
 * HTTP.
 */

import { DOMAINS_LABEL, LISTEN_PORTS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { HTTP_PORT, readDomainRoutes, routeText } from '../../../protocol/base/formats/route.ts';
import { mayServeHttp } from '../../../protocol/base/formats/web-port.ts';
import type { ServiceDraft } from '../draft.ts';
import { note, type Report } from '../report.ts';

/**
 * The first TCP port that may serve HTTP. Undefined if `ports` decides, or if port 80 is the default anyway,
 * which needs no label.
 */
export function exposedPort({ expose = [], ports = [] }: ServiceDraft): number | undefined {
  const published = ports.filter(({ Protocol }) => Protocol !== 'udp');
  if (published.some(({ TargetPort }) => mayServeHttp(TargetPort))) return undefined;
  if (expose.some(({ first, last }) => first <= HTTP_PORT && HTTP_PORT <= last))
    return published.length > 0 ? HTTP_PORT : undefined;
  const firsts = expose.map(({ first }) => first);
  return firsts.find(mayServeHttp) ?? (published.length > 0 ? undefined : firsts[0]);
}

/** The label with all ports of `expose`, which updates wait for (rule C57). */
export function listensLabel(draft: ServiceDraft): [string, string][] {
  if (!draft.expose) return [];
  const ranges = draft.expose.map(({ first, last }) => (first === last ? `${first}` : `${first}-${last}`));
  const text = [...new Set(ranges)].join(',') || 'none';
  return text === String(exposedPort(draft)) ? [] : [[LISTEN_PORTS_LABEL, text]];
}

/** Says which port a domain of the file gets, if `expose` has several. */
export function noteExposedPort(draft: ServiceDraft, key: string, report: Report): void {
  const port = exposedPort(draft);
  const other = draft.expose?.find(
    ({ first, last }) => mayServeHttp(first) && (first !== port || last !== port),
  );
  if (port === undefined || !other) return;
  const routes = readDomainRoutes(
    [draft.labels, draft.deploy?.labels].map((one) => one?.get(DOMAINS_LABEL)).join(),
  );
  const route = 'why' in routes ? undefined : routes.find((one) => one.port === null && !one.redirect);
  if (!route) return;
  const example = routeText({ ...route, port: other.last === port ? other.first : other.last });
  const message = `${route.name} routes to the first port, ${port}; for another one write ${example} in ${DOMAINS_LABEL}`;
  note(report, 'exposed-port', other.at, `${key}.expose`, message);
}
