/** Finds open paths of names that are meant to be private. */

import { accessOf, lockText } from '../../base/formats/access.ts';
import { routeKey } from '../../base/formats/route.ts';
import type { State } from '../../base/state.ts';
import { knownUsers } from '../../model/objects/users.ts';
import type { Service } from '../../model/services/read.ts';
import { hasDomainRule, openBesidePrivate, routesUnder } from '../../network/domains/access/names.ts';

export function openPaths(state: State, services: readonly Service[]): string[] {
  const all = [...state.services.values()].map(({ spec }) => spec);
  // The rule of a user that 0.4 has added is not attached to the user's domains.
  const ofUsers = knownUsers(state).flatMap(({ access, domains }) => (access === null ? [] : domains));
  const routes = services
    .filter(({ spec }) => lockText(spec) === undefined && accessOf(spec) === undefined)
    .flatMap(({ spec }) => [
      ...openBesidePrivate(state, spec, all),
      ...ofUsers.flatMap((domain) => routesUnder(domain, spec)),
    ]);
  return [...new Set(routes.filter(({ name }) => !hasDomainRule(state, name)).map(routeKey))];
}
