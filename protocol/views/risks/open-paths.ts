/** Finds open paths of names that are meant to be private. */

import { routeKey } from '../../base/formats/route.ts';
import type { State } from '../../base/state.ts';
import type { Service } from '../../model/services/read.ts';
import { explicitlyPublicRoutes, implicitlyOpenRoutes } from '../../network/domains/access/names.ts';
import { openDeployerRoutes } from '../../network/domains/access/notes.ts';
import { bypassablePaths } from '../../network/domains/access/ruled-routes.ts';

export function unintendedPublicPaths(state: State, services: readonly Service[]): string[] {
  const all = [...state.services.values()].map(({ spec }) => spec);
  const paths = services.flatMap(({ spec }) => {
    const ofUsers = openDeployerRoutes(state, spec).map(({ route }) => route);
    const open = [...implicitlyOpenRoutes(state, spec, all), ...ofUsers].map(routeKey);
    return open.filter((key) => !explicitlyPublicRoutes(spec).includes(key));
  });
  const bypassed = bypassablePaths(state, all).filter(({ spec }) =>
    services.some((one) => one.spec === spec),
  );
  return [...new Set([...paths, ...bypassed.map(({ open }) => open)])];
}
