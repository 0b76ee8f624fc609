/** Chooses the port of `expose` that domains lead to if they name no port and the service publishes none. */

import { DOMAINS_LABEL } from '../../../protocol/shared/labels.ts';
import { HTTP_PORT, readRoutes, routeText } from '../../../protocol/shared/route.ts';
import type { ServiceDraft } from '../draft.ts';
import { note, type Report } from '../report.ts';

/** The first TCP port. Undefined if `ports` decides, or if port 80 is exposed, which needs no label. */
export const exposedPort = ({ expose = [], ports = [] }: ServiceDraft): number | undefined =>
  ports.some(({ Protocol }) => Protocol !== 'udp') ||
  expose.some(({ first, last }) => first <= HTTP_PORT && HTTP_PORT <= last)
    ? undefined
    : expose[0]?.first;

/** Says which port a domain of the file gets, if `expose` has several. */
export function noteExposedPort(draft: ServiceDraft, key: string, report: Report): void {
  const port = exposedPort(draft);
  const other = draft.expose?.find(({ first, last }) => first !== port || last !== port);
  if (port === undefined || !other) return;
  const routes = readRoutes(
    [draft.labels, draft.deploy?.labels].map((one) => one?.get(DOMAINS_LABEL)).join(),
  );
  const route = 'why' in routes ? undefined : routes.find((one) => one.port === null && !one.redirect);
  if (!route) return;
  const example = routeText({ ...route, port: other.last === port ? other.first : other.last });
  const message = `${route.name} leads to the first port, ${port}; for another one write ${example} in ${DOMAINS_LABEL}`;
  note(report, other.at, `${key}.expose`, message);
}
