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
import { keptRulesOfRoutes } from '../../network/domains/access/former.ts';
import { hasDomainRule } from '../../network/domains/access/names.ts';
import { withPresentRules } from '../../network/domains/access/restored.ts';
import { bypassablePaths, routesAndRules } from '../../network/domains/access/ruled-routes.ts';
import { type Change, type ChangeGuard, specsAfterChange } from './change.ts';
import type { FormerRoute } from './opened-paths.ts';
import { unclosedPrivatePaths } from './private-path.ts';

/** The form of a route in `RestoreScope`. */
export const privateRouteText = (route: FormerRoute): string =>
  `${routeKey(route)} ${route.lock ? formatAccessRule(route.lock) : ''}`;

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
  return [...opened.map(({ path }) => path), ...keptRoutesOpened(state, change)].map((path) => {
    const protect = shoalCommand('access', 'set', 'RULE', '--domain', domainOf(path));
    return failure(
      'NOT_ALLOWED',
      `the backup would open private pages at ${path} to everybody: first protect that domain with \`${protect}\`, or remove the private route`,
    );
  });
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
