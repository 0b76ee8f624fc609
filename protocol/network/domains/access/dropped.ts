/** Keeps a private path closed while it is granted to a stack that does not serve it (rule E17). */

import { ruleUnlessPublic } from '../../../base/formats/access.ts';
import { bareGrantName } from '../../../base/formats/grants.ts';
import type { State } from '../../../base/state.ts';
import { loadObjects } from '../../../model/objects/store.ts';
import { stackGrantsType } from '../../../model/objects/types/stack-grants.ts';
import type { ProxyRoute } from '../proxy.ts';
import { ownRuleOf, protectsPath } from './sites.ts';

/** Lists the private paths that are granted to stacks, each with its domain in front. */
export const privatePathsOfStacks = (state: State): string[] =>
  loadObjects(state, stackGrantsType)
    .flatMap(({ value }) => value?.grants ?? [])
    .filter(({ access }) => ruleUnlessPublic(access) !== undefined)
    .map(bareGrantName);

/** `routes` and the result have the longest path first. */
export function withClosedPrivatePaths(
  domain: string,
  routes: ProxyRoute[],
  granted: string[],
): ProxyRoute[] {
  function fallsToOpenRoute(path: string): boolean {
    const heir = routes.find((route) => `${path}/`.startsWith(`${route.path.toLowerCase()}/`));
    if (!heir || heir.path.length === path.length || 'redirect' in heir.to) return false;
    return !protectsPath(ownRuleOf(heir), path);
  }
  const closed = granted
    .filter((one) => one.startsWith(`${domain}/`))
    .map((one) => one.slice(domain.length))
    .filter(fallsToOpenRoute)
    .map((path): ProxyRoute => ({ path, to: { isStopped: true } }));
  return [...routes, ...closed].sort((a, b) => b.path.length - a.path.length);
}
