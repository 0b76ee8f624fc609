/** Finds content that strangers could visit, although the file means it to be private (rule E17). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { failure } from '../../base/failures/errors.ts';
import { accessRuleOf, allLabelKeys, domainAccessLabelOf, PUBLIC_ACCESS } from '../../base/formats/access.ts';
import { DOMAIN_ACCESS_LABEL, DOMAINS_LABEL } from '../../base/formats/labels.ts';
import { routeKey } from '../../base/formats/route.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import {
  explicitlyPublicRoutes,
  hasDomainRule,
  nonRedirectRoutes,
} from '../../network/domains/access/names.ts';
import { bypassablePaths } from '../../network/domains/access/ruled-routes.ts';
import { newlyPublicDomain } from './access-rules.ts';
import { type ChangeGuard, faultsPerService, specsAfterChange } from './change.ts';

const TRAEFIK_PROTECTION = /^traefik\..*\.(basicauth|digestauth|forwardauth|ip(allow|white)list)\./i;

/** Finds the domains of a service that only a middleware of Traefik is meant to protect. */
export const ignoredProtectionGuard: ChangeGuard = (state, change) =>
  faultsPerService(change, ({ spec }) => ignoredProtectionFaults(state, spec));

function ignoredProtectionFaults(state: State, spec: ServiceSpec): string[] {
  const label = allLabelKeys(spec).find((key) => TRAEFIK_PROTECTION.test(key));
  const rule = accessRuleOf(spec);
  if (!label || (rule ? !rule.only : domainAccessLabelOf(spec) === PUBLIC_ACCESS)) return [];
  const meant = explicitlyPublicRoutes(spec);
  const where = rule?.only ? ` outside ${rule.only.join(' ')}` : '';
  return nonRedirectRoutes(spec)
    .filter((route) => !hasDomainRule(state, route.name) && !meant.includes(routeKey(route)))
    .map(
      (route) =>
        `anyone can visit ${routeKey(route)}${where}, since shoal's proxy does not apply Traefik's middlewares: name an access rule in the label ${DOMAIN_ACCESS_LABEL}, or write \`${DOMAIN_ACCESS_LABEL}: ${PUBLIC_ACCESS}\``,
    );
}

/** Finds the public addresses of content that is private under another domain, or was private so far. */
export const openPathGuard: ChangeGuard = (state, change) => {
  const changed = change.services.map(({ spec }) => spec);
  const ofPaths = bypassablePaths(state, specsAfterChange(state, change))
    .filter(({ spec, closed }) => changed.includes(spec) || changed.includes(closed.spec))
    .map(({ open, spec, closed, rule }) =>
      failure(
        'BAD_SPEC',
        `anyone can visit ${open}, although ${routeKey(closed)} is private: give ${spec.Name} the label \`${DOMAIN_ACCESS_LABEL}: ${rule}, only ${closed.path}\`, or add that address to its ${DOMAINS_LABEL} if it should be open`,
      ),
    );
  const ofNames = faultsPerService(change, (step) => {
    const name = accessRuleOf(step.spec)?.only && newlyPublicDomain(state, step);
    return (
      name &&
      `it is private now, but anyone could visit ${name} outside the paths of 'only': \`${shoalCommand('access', 'set', 'RULE', '--domain', name)}\` protects all paths`
    );
  });
  return [...ofPaths, ...ofNames];
};
