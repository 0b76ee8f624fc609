/**
 * Remembers the access rule that a command gave a removed service, for the next service of its stack on that
 * name (rule E22).
 */

import type { Failure } from '../../../base/contract/errors.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { accessRuleText, domainAccessLabelOf } from '../../../base/formats/access.ts';
import { DOMAIN_ACCESS_LABEL, EFFECTIVE_ACCESS_LABEL } from '../../../base/formats/labels.ts';
import { type DomainRoute, routeKey } from '../../../base/formats/route.ts';
import { STACK_LABEL } from '../../../base/formats/spec.ts';
import type { State } from '../../../base/state.ts';
import { readIfValid } from '../../../base/wire/shape.ts';
import { deleteObject, loadObject, saveObject } from '../../../model/objects/store.ts';
import type { ObjectValueOf } from '../../../model/objects/type.ts';
import { keptRulesType } from '../../../model/objects/types/access.ts';
import { isAbsent } from '../../../model/services/deferred.ts';
import type { Service } from '../../../model/services/read.ts';
import { declaredRoutes, routesFromCompose, routesOf } from '../../../model/services/routes.ts';
import { withSpecLabels } from '../../../model/services/write.ts';
import { hasDomainRule } from './names.ts';

type KeptRule = ObjectValueOf<typeof keptRulesType>[number];

const ownerOf = (spec: ServiceSpec): string => spec.Labels?.[STACK_LABEL] ?? spec.Name;

/** Another service of the stack may have another path of that name, and a rule of its own. */
const isMeant = (kept: KeptRule, { Name }: ServiceSpec, route: DomainRoute): boolean =>
  kept.route === routeKey(route) || (kept.service === Name && kept.route.split('/')[0] === route.name);

const hasRuleOfCommand = (spec: ServiceSpec): boolean =>
  accessRuleText(spec) !== undefined && domainAccessLabelOf(spec) === undefined;

/** Lists the routes that the compose file defines, but whose access rule was set by `shoal domain add`. */
export const routesProtectedByCommand = ({ spec }: { spec: ServiceSpec }): DomainRoute[] =>
  hasRuleOfCommand(spec) ? routesFromCompose(spec) : [];

/** The routes of `shoal domain add` count too, since a restore brings them back. */
function rulesToKeep(state: State, spec: ServiceSpec): KeptRule[] {
  const rule = accessRuleText(spec) ?? '';
  return (hasRuleOfCommand(spec) ? declaredRoutes(spec) : [])
    .filter(({ name }) => !hasDomainRule(state, name))
    .map((route) => ({ route: routeKey(route), service: spec.Name, rule }));
}

/** Replaces what was kept for the routes of these services, so a route that has become public stays so. */
export function keepAccessRules(state: State, removed: readonly Service[]): void {
  for (const [owner, specs] of Map.groupBy(
    removed.map(({ spec }) => spec),
    ownerOf,
  )) {
    const isOutdated = (kept: KeptRule): boolean =>
      specs.some((spec) => declaredRoutes(spec).some((route) => isMeant(kept, spec, route)));
    const others = (loadObject(state, keptRulesType, owner) ?? []).filter((kept) => !isOutdated(kept));
    const all = [...others, ...specs.flatMap((spec) => rulesToKeep(state, spec))];
    if (all.length > 0) saveObject(state, keptRulesType, owner, all);
    else deleteObject(state, keptRulesType, owner);
  }
}

/** Stores the record of a backup. What is kept here stays. */
export function restoreKeptRules(state: State, owner: string, value: unknown): Failure | null {
  const held = loadObject(state, keptRulesType, owner) ?? [];
  const added = readIfValid(keptRulesType.shape, value, '')?.filter(({ route }) =>
    held.every((kept) => kept.route !== route),
  );
  return saveObject<unknown>(state, keptRulesType, owner, added ? [...held, ...added] : value);
}

/** Lists the kept rules for the routes that come back to their stack. */
export function keptRulesOfRoutes(state: State, spec: ServiceSpec): KeptRule[] {
  const all = loadObject(state, keptRulesType, ownerOf(spec));
  if (!all) return [];
  const served = [...state.services.values()]
    .filter((one) => !isAbsent(one) && ownerOf(one.spec) === ownerOf(spec))
    .flatMap((one) => routesOf(one.spec).map(routeKey));
  const added = declaredRoutes(spec).filter((route) => !served.includes(routeKey(route)));
  return all.filter((kept) => added.some((route) => isMeant(kept, spec, route)));
}

/** Finds the kept rule for a route that comes back to its stack, unless the file says who may visit it. */
export const keptRuleFor = (state: State, spec: ServiceSpec): KeptRule | undefined =>
  domainAccessLabelOf(spec) === undefined ? keptRulesOfRoutes(state, spec)[0] : undefined;

export const servesDomains = (held: Service | undefined): boolean =>
  held !== undefined && !isAbsent(held) && routesOf(held.spec).length > 0;

/** A rule covers all domains of its service, so one that already has some does not get it unasked. */
export function withKeptRule(state: State, held: Service | undefined, given: ServiceSpec): ServiceSpec {
  const kept =
    servesDomains(held) || accessRuleText(given) !== undefined ? undefined : keptRuleFor(state, given);
  return kept ? withSpecLabels(given, { [EFFECTIVE_ACCESS_LABEL]: kept.rule }) : given;
}

export function keptRuleNotes(state: State, spec: ServiceSpec): string[] {
  const kept = keptRuleFor(state, spec);
  if (!kept || kept.rule !== accessRuleText(spec)) return [];
  return [
    `${spec.Name} starts with the access rule '${kept.rule}', which ${kept.route} had before its removal: the label \`${DOMAIN_ACCESS_LABEL}: public\` ends that`,
  ];
}
