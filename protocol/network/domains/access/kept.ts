/** Keeps a domain private when its service is removed, if the compose file would bring it back without its rule (rule E22). */

import {
  type AccessRule,
  accessOf,
  accessRuleOf,
  accessRuleText,
  textOfAccessRule,
} from '../../../base/formats/access.ts';
import { ACCESS_LABEL } from '../../../base/formats/labels.ts';
import type { Route } from '../../../base/formats/route.ts';
import type { State } from '../../../base/state.ts';
import { put } from '../../../model/objects/store.ts';
import { domainRule } from '../../../model/objects/types/access.ts';
import type { Service } from '../../../model/services/read.ts';
import { writtenRoutes } from '../../../model/services/routes.ts';
import { consoleOf } from '../routes.ts';
import { covers, hasDomainRule, routesUnder } from './names.ts';

/** Lists the routes that the compose file defines, but whose access rule was set by `shoal domain add`. */
export const protectedByHand = ({ spec }: Service): Route[] =>
  accessRuleText(spec) !== undefined && accessOf(spec) === undefined ? writtenRoutes(spec) : [];

/** `canStay`: the rule can be attached to the name without covering anything else. */
type EndingAccessRule = { route: Route; lock: AccessRule; canStay: boolean };

export function endingAccessRules(
  state: State,
  service: Service,
  removed: readonly Service[],
): EndingAccessRule[] {
  const accessRule = accessRuleOf(service.spec);
  if (!accessRule) return [];
  const alike = removed
    .filter(({ spec }) => accessRuleText(spec) === accessRuleText(service.spec))
    .map(({ id }) => id);
  const others = [...state.services.values()].filter(({ id }) => !alike.includes(id));
  const isShared = (name: string): boolean =>
    covers(name, consoleOf(state)?.domain ?? '') ||
    others.some(({ spec }) => routesUnder(name, spec).length > 0);
  return protectedByHand(service)
    .filter(({ name }) => !hasDomainRule(state, name))
    .map((route) => ({ route, lock: accessRule, canStay: !accessRule.only && !isShared(route.name) }));
}

/** Attaches the rules to their names, and returns a note for each name. */
export function keepAccessRules(state: State, ending: readonly EndingAccessRule[]): string[] {
  const notes = ending.map(({ route: { name }, lock, canStay }) => {
    const { rule, except } = lock;
    const isKept = canStay && !put(state, domainRule, name, { rule, except });
    return isKept
      ? `${name} stays private: \`shoal access set ${rule} --rm-domain '${name}'\` removes its access rule`
      : `the next deploy serves ${name} to everybody, unless you add the label \`${ACCESS_LABEL}: ${textOfAccessRule(lock)}\` to the compose file`;
  });
  return [...new Set(notes)];
}
