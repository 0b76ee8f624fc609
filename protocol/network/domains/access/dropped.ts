/** Keeps a private path closed while it is granted to a stack that does not serve it (rule E17). */

import { unlessPublic } from '../../../base/formats/access.ts';
import { baseName } from '../../../base/formats/grants.ts';
import type { State } from '../../../base/state.ts';
import { list } from '../../../model/objects/store.ts';
import { stackGrants } from '../../../model/objects/types/stack-grants.ts';
import type { SiteRoute } from '../proxy.ts';
import { ownRuleOf, protects } from './sites.ts';

/** Lists the private paths that are granted to stacks, each with its domain in front. */
export const grantedPrivatePaths = (state: State): string[] =>
  list(state, stackGrants)
    .flatMap(({ value }) => value?.grants ?? [])
    .filter(({ access }) => unlessPublic(access) !== undefined)
    .map(baseName);

/** `routes` and the result have the longest path first. */
export function withDroppedPaths(domain: string, routes: SiteRoute[], granted: string[]): SiteRoute[] {
  function fallsToOpenRoute(path: string): boolean {
    const heir = routes.find((route) => `${path}/`.startsWith(`${route.path.toLowerCase()}/`));
    if (!heir || heir.path.length === path.length || 'redirect' in heir.to) return false;
    return !protects(ownRuleOf(heir), path);
  }
  const closed = granted
    .filter((one) => one.startsWith(`${domain}/`))
    .map((one) => one.slice(domain.length))
    .filter(fallsToOpenRoute)
    .map((path): SiteRoute => ({ path, to: { isStopped: true } }));
  return [...routes, ...closed].sort((a, b) => b.path.length - a.path.length);
}
