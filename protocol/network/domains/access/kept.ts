/**
 * Keeps a domain private when its service is removed, if the compose file would bring it back without its
 * rule (rule E22).
 */

import {
  type AccessRule,
  accessRuleOf,
  accessRuleText,
  formatAccessRule,
} from '../../../base/formats/access.ts';
import type { DomainRoute } from '../../../base/formats/route.ts';
import type { State } from '../../../base/state.ts';
import { shoalCommand } from '../../../base/text/shell-word.ts';
import { saveObject } from '../../../model/objects/store.ts';
import { domainRuleType } from '../../../model/objects/types/access.ts';
import type { Service } from '../../../model/services/read.ts';
import { consoleRoute } from '../routes.ts';
import { routesProtectedByCommand } from './former.ts';
import { domainCovers, hasDomainRule, routesUnder } from './names.ts';

/** `canStay`: the rule can be attached to the name without covering anything else. */
type EndingAccessRule = { route: DomainRoute; lock: AccessRule; canStay: boolean };

export function rulesEndingWithService(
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
    domainCovers(name, consoleRoute(state)?.domain ?? '') ||
    others.some(({ spec }) => routesUnder(name, spec).length > 0);
  return routesProtectedByCommand(service)
    .filter(({ name }) => !hasDomainRule(state, name))
    .map((route) => ({ route, lock: accessRule, canStay: !accessRule.only && !isShared(route.name) }));
}

/** Attaches the rules to their names, and returns a note for each name. */
export function moveRulesToDomains(state: State, ending: readonly EndingAccessRule[]): string[] {
  const notes = ending.map(({ route: { name }, lock, canStay }) => {
    const { rule, except } = lock;
    const isKept = canStay && !saveObject(state, domainRuleType, name, { rule, except });
    return isKept
      ? `${name} stays private: \`${shoalCommand('access', 'set', rule, '--rm-domain', name)}\` removes its access rule`
      : `${name} gets the access rule '${formatAccessRule(lock)}' again when this stack next serves it`;
  });
  return [...new Set(notes)];
}
