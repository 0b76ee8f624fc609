/** Finds paths that are private now, and that the services of a backup would open (rule E17). */

import type { RestoreScope } from '../../base/contract/backup.ts';
import type { Failure } from '../../base/contract/errors.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { failure } from '../../base/failures/errors.ts';
import { accessRuleText, formatAccessRule } from '../../base/formats/access.ts';
import { routeKey } from '../../base/formats/route.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { serviceNamed } from '../../model/services/find.ts';
import { isOnHostNetwork } from '../../model/services/options/network-mode.ts';
import { keptRulesOfRoutes } from '../../network/domains/access/former.ts';
import {
  type DomainAccessRule,
  domainAccessRules,
  hasDomainRule,
  routesUnder,
} from '../../network/domains/access/names.ts';
import { withPresentRules } from '../../network/domains/access/restored.ts';
import { bypassablePaths, routesAndRules } from '../../network/domains/access/ruled-routes.ts';
import { type Change, type ChangeGuard, specsAfterChange } from './change.ts';
import type { FormerRoute } from './opened-paths.ts';
import { unclosedPrivatePaths } from './private-path.ts';

/** The form of a route in `RestoreScope`. */
export const privateRouteText = (route: FormerRoute): string =>
  `${routeKey(route)} ${route.lock ? formatAccessRule(route.lock) : ''}`;

/**
 * Lists the rules of domains that visitors get round, since the service is on the host's network. `text` is
 * the form in `RestoreScope`.
 */
export const rulesBypassedOnHost = (rules: readonly DomainAccessRule[], spec: ServiceSpec | undefined) =>
  spec && isOnHostNetwork(spec)
    ? rules
        .filter(({ domain }) => routesUnder(domain, spec).length > 0)
        .map(({ domain, rule }) => ({ domain, rule, text: `${spec.Name} bypasses ${domain} ${rule}` }))
    : [];

/** A bypass that exists now, or that the backup has together with its rule, is no news. */
function hostNetworkFaults(state: State, { services, scope }: Change): Failure[] {
  const rules = domainAccessRules(state);
  return services.flatMap(({ held, spec }) => {
    const old = [
      ...rulesBypassedOnHost(rules, held?.spec).map(({ text }) => text),
      ...(scope?.privateRoutes ?? []),
    ];
    return rulesBypassedOnHost(rules, spec)
      .filter(({ text }) => !old.includes(text))
      .map(({ domain, rule }) =>
        failure(
          'NOT_ALLOWED',
          `${spec.Name} has network_mode: host in the backup, which bypasses the access rule of ${domain}: choose a later backup, or first open that domain with \`${shoalCommand('access', 'set', rule, '--rm-domain', domain)}\``,
        ),
      );
  });
}

/** Lists the addresses that would newly lead round a route that is private now. */
function newBypasses(state: State, change: Change) {
  const present = [...state.services.values()].map(({ spec }) => spec);
  const privateNow = routesAndRules(present).flatMap((route) => (route.lock ? routeKey(route) : []));
  const old = bypassablePaths(state, present).map(({ open }) => open);
  return bypassablePaths(state, specsAfterChange(state, change))
    .filter(({ open, closed }) => !old.includes(open) && privateNow.includes(routeKey(closed)))
    .map(({ open, closed }) => ({ path: open, former: closed }));
}

const domainOf = (path: string): string => path.replace(/\/.*/, '');

/** Lists the private routes of removed services that would join a public service (rule E22). */
const keptRoutesOpened = (state: State, { services }: Change): string[] =>
  services
    .flatMap(({ spec }) => (accessRuleText(spec) === undefined ? keptRulesOfRoutes(state, spec) : []))
    .flatMap(({ route }) => (hasDomainRule(state, domainOf(route)) ? [] : route));

/**
 * On new hosts services come one after the other, so an open one may follow the private one under whose name
 * it has always run. So if services are only created, a private route that their backup has too is ignored.
 */
export const restoredPathGuard: ChangeGuard = (state, given) => {
  const { removes = [], privateRoutes = [] } = given.scope ?? {};
  const removed = [...(given.removed ?? []), ...removes.flatMap((name) => serviceNamed(state, name) ?? [])];
  const change = { ...given, removed };
  const onlyCreates = change.services.every(({ held }) => !held) && removed.length === 0;
  const opened = [...unclosedPrivatePaths(state, change), ...newBypasses(state, change)].filter(
    ({ former }) => !onlyCreates || !privateRoutes.includes(privateRouteText(former)),
  );
  const ofPaths = [...opened.map(({ path }) => path), ...keptRoutesOpened(state, change)].map((path) => {
    const protect = shoalCommand('access', 'set', 'RULE', '--domain', domainOf(path));
    return failure(
      'NOT_ALLOWED',
      `the backup would open private pages at ${path} to everybody: first protect that domain with \`${protect}\`, or remove the private route`,
    );
  });
  return [...ofPaths, ...hostNetworkFaults(state, change)];
};

/** Lets the agent ask before it stops or replaces anything. */
export function refuseOpeningRestore(
  state: State,
  specs: readonly ServiceSpec[],
  scope: RestoreScope,
): Failure | null {
  const services = specs.map((spec) => {
    const held = serviceNamed(state, spec.Name);
    return { held, spec: withPresentRules(state, held, spec).spec };
  });
  return restoredPathGuard(state, { origin: 'restore', services, scope })[0] ?? null;
}
