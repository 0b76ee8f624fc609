/**
 * Finds domains of `shoal domain add` that a rename would take offline, since no file gives them to the
 * successor.
 */

import { failure } from '../../base/failures/errors.ts';
import { accessRuleText } from '../../base/formats/access.ts';
import { DOMAIN_ACCESS_LABEL, DOMAINS_LABEL } from '../../base/formats/labels.ts';
import { routeKey } from '../../base/formats/route.ts';
import { publishedAddresses, routesLabel } from '../../model/services/published.ts';
import type { Service } from '../../model/services/read.ts';
import { routesOf } from '../../model/services/routes.ts';
import { domainsAddedByCommand } from '../../network/domains/routes.ts';
import type { Change, ChangeGuard } from './change.ts';

/** Lists the removed services with those of their added domains that no service of the change has. */
export function orphanedAddedDomains({
  services,
  removed = [],
}: Change): { service: Service; domains: string[] }[] {
  const named = removed.length > 0 ? services.flatMap(({ spec }) => publishedAddresses(spec)) : [];
  return removed
    .map((service) => ({
      service,
      domains: domainsAddedByCommand(service).filter((one) => !named.includes(one)),
    }))
    .filter(({ domains }) => domains.length > 0);
}

export const addedDomainLossGuard: ChangeGuard = (_, change) => {
  const successor = change.services.find(({ held }) => !held)?.spec.Name;
  if (successor === undefined) return [];
  return orphanedAddedDomains(change).map(({ service, domains }) => {
    const routes = routesOf(service.spec).filter((route) => domains.includes(routeKey(route)));
    const access = accessRuleText(service.spec);
    const rule = access === undefined ? '' : ` and \`${DOMAIN_ACCESS_LABEL}: ${access}\``;
    return failure(
      'BAD_SPEC',
      `${domains.join(', ')} would go offline with ${service.name}: write \`${DOMAINS_LABEL}: ${routesLabel(routes)}\`${rule} under the deploy.labels of its successor, such as ${successor}, to keep them`,
    );
  });
};
