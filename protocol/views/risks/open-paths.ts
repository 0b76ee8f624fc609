/** Finds open paths of names that are meant to be private. */

import { routeKey } from '../../base/formats/route.ts';
import type { State } from '../../base/state.ts';
import type { Service } from '../../model/services/read.ts';
import { exposedAsPublic, openBesidePrivate } from '../../network/domains/access/names.ts';
import { openUnderUsers } from '../../network/domains/access/notes.ts';
import { bypassedPaths } from '../../network/domains/access/ruled-routes.ts';

export function openPaths(state: State, services: readonly Service[]): string[] {
  const all = [...state.services.values()].map(({ spec }) => spec);
  const paths = services.flatMap(({ spec }) => {
    const ofUsers = openUnderUsers(state, spec).map(({ route }) => route);
    const open = [...openBesidePrivate(state, spec, all), ...ofUsers].map(routeKey);
    return open.filter((key) => !exposedAsPublic(spec).includes(key));
  });
  const bypassed = bypassedPaths(state, all).filter(({ spec }) => services.some((one) => one.spec === spec));
  return [...new Set([...paths, ...bypassed.map(({ open }) => open)])];
}
