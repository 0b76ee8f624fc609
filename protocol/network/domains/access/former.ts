/**
 * Remembers the access rule of a removed service for its return, and for the next service of its stack on
 * that name, until they are public (rule E22).
 */

import type { Failure } from '../../../base/contract/errors.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import {
  accessRuleFromText,
  accessRuleOf,
  accessRuleText,
  domainAccessLabelOf,
} from '../../../base/formats/access.ts';
import { DOMAIN_ACCESS_LABEL, EFFECTIVE_ACCESS_LABEL } from '../../../base/formats/labels.ts';
import { type DomainRoute, routeKey } from '../../../base/formats/route.ts';
import { STACK_LABEL } from '../../../base/formats/spec.ts';
import type { State } from '../../../base/state.ts';
import { readIfValid } from '../../../base/wire/shape.ts';
import {
  deleteObject,
  loadObject,
  loadObjects,
  objectsNamed,
  saveObject,
} from '../../../model/objects/store.ts';
import {
  accessRuleType,
  type KeptRule,
  keptRulesType,
  MAX_STACKS_WITH_KEPT_LABELS,
} from '../../../model/objects/types/access.ts';
import { stackVolumesAndExpiryType } from '../../../model/objects/types/stack-volumes.ts';
import { isAbsent } from '../../../model/services/deferred.ts';
import type { Service } from '../../../model/services/read.ts';
import { declaredRoutes, routesFromCompose, routesOf } from '../../../model/services/routes.ts';
import { withSpecLabels } from '../../../model/services/write.ts';
import { volumeExists } from '../../../model/volumes/home.ts';
import { knownVolumeNames } from '../../../model/volumes/known.ts';
import { removedFolders } from '../../../model/volumes/removed-folders.ts';
import { hasDomainRule } from './names.ts';

const ownerOf = (spec: ServiceSpec): string => spec.Labels?.[STACK_LABEL] ?? spec.Name;

/** Another service of the stack may have another path of that name, and a rule of its own. */
const isMeant = (kept: KeptRule, { Name }: ServiceSpec, route: DomainRoute): boolean =>
  kept.route === routeKey(route) || (kept.service === Name && kept.route.split('/')[0] === route.name);

const isMeantForAny = (kept: KeptRule, specs: readonly ServiceSpec[]): boolean =>
  specs.some((spec) => declaredRoutes(spec).some((route) => isMeant(kept, spec, route)));

const isPublic = (spec: ServiceSpec): boolean => accessRuleText(spec) === undefined;

const presentSpecsOf = (state: State, owner: string, removed: readonly Service[] = []): ServiceSpec[] =>
  [...state.services.values()]
    .filter(
      (one) => !isAbsent(one) && ownerOf(one.spec) === owner && removed.every(({ id }) => id !== one.id),
    )
    .map(({ spec }) => spec);

/** Lists the routes that the compose file defines, but whose access rule was set by `shoal domain add`. */
export const routesProtectedByCommand = ({ spec }: { spec: ServiceSpec }): DomainRoute[] =>
  !isPublic(spec) && domainAccessLabelOf(spec) === undefined ? routesFromCompose(spec) : [];

/** The routes of `shoal domain add` count too, since a restore brings them back. */
function rulesToKeep(state: State, spec: ServiceSpec): KeptRule[] {
  const rule = accessRuleText(spec);
  const isOfLabel = domainAccessLabelOf(spec) !== undefined;
  if (rule === undefined) return [];
  const isOfPreview = !!loadObject(state, stackVolumesAndExpiryType, ownerOf(spec))?.expiry;
  const origin = isOfLabel && { isOfLabel, ...(isOfPreview && { isOfPreview }) };
  return declaredRoutes(spec)
    .filter(({ name }) => !hasDomainRule(state, name, accessRuleOf(spec)?.rule))
    .map((route) => ({ route: routeKey(route), service: spec.Name, rule, ...origin }));
}

/** Stores these rules, except those of the routes that `present` serves to everybody. */
function storeRules(state: State, owner: string, rules: KeptRule[], present: ServiceSpec[]): Failure | null {
  const open = present.filter(isPublic);
  const opened = open.filter((spec) => declaredRoutes(spec).length > 0).map(({ Name }) => Name);
  const left = rules
    .filter((kept) => !isMeantForAny(kept, open))
    .map((kept) => (opened.includes(kept.service) ? { ...kept, service: '' } : kept));
  if (left.length > 0) return saveObject(state, keptRulesType, owner, left);
  deleteObject(state, keptRulesType, owner);
  return null;
}

/** Previews go first, and a stack stays for as long as it has data. */
function forgetOldestLabels(state: State): void {
  const rankOf = (rules: KeptRule[] | null) => Number(rules?.every(({ isOfPreview }) => isOfPreview));
  const surplus = loadObjects(state, keptRulesType)
    .filter(({ value }) => value?.every(({ isOfLabel }) => isOfLabel))
    .sort((a, b) => rankOf(a.value) - rankOf(b.value) || b.stamp - a.stamp)
    .slice(MAX_STACKS_WITH_KEPT_LABELS);
  if (surplus.length === 0) return;
  const volumes = knownVolumeNames(state).filter((volume) => volumeExists(state, volume));
  const folders = removedFolders(state).filter(({ path }) => volumes.includes(path));
  const hasData = (owner: string): boolean =>
    volumes.some((volume) => volume.startsWith(`${owner}_`)) ||
    folders.some(({ stack, service }) => (stack ?? service) === owner);
  for (const { name } of surplus) if (!hasData(name)) deleteObject(state, keptRulesType, name);
}

/** Replaces what was kept for the routes of these services. */
export function keepAccessRules(state: State, removed: readonly Service[]): void {
  for (const [owner, specs] of Map.groupBy(
    removed.map(({ spec }) => spec),
    ownerOf,
  )) {
    const held = loadObject(state, keptRulesType, owner) ?? [];
    const others = held.filter((kept) => !isMeantForAny(kept, specs));
    const added = specs.flatMap((spec) => rulesToKeep(state, spec));
    storeRules(state, owner, [...others, ...added], presentSpecsOf(state, owner, removed));
    if (added.length > 0) forgetOldestLabels(state);
  }
}

/** Forgets the rules of the routes that these services now serve to everybody. */
export function endKeptRules(state: State, written: readonly ServiceSpec[]): void {
  for (const [owner, specs] of Map.groupBy(written, ownerOf)) {
    const held = loadObject(state, keptRulesType, owner);
    if (held) storeRules(state, owner, held, specs);
  }
}

/** Stores the record of a backup. What is kept here stays. */
export function restoreKeptRules(state: State, owner: string, value: unknown): Failure | null {
  const saved = readIfValid(keptRulesType.shape, value, '');
  if (!saved) return saveObject<unknown>(state, keptRulesType, owner, value);
  const held = loadObject(state, keptRulesType, owner) ?? [];
  const added = saved.filter(({ route }) => held.every((kept) => kept.route !== route));
  return storeRules(state, owner, [...held, ...added], presentSpecsOf(state, owner));
}

const routeKeysOf = (specs: readonly ServiceSpec[]): string[] => specs.flatMap(routesOf).map(routeKey);

/**
 * Lists the kept rules for the routes that come back to their stack. If there are none, a service that comes
 * back at other names has its last rule.
 */
export function keptRulesOfRoutes(state: State, spec: ServiceSpec): KeptRule[] {
  const all = loadObject(state, keptRulesType, ownerOf(spec));
  if (!all) return [];
  const present = presentSpecsOf(state, ownerOf(spec));
  const served = routeKeysOf(present);
  const added = declaredRoutes(spec).filter((route) => !served.includes(routeKey(route)));
  const ofRoutes = all.filter((kept) => added.some((route) => isMeant(kept, spec, route)));
  const hasRoutes = routeKeysOf(present.filter(({ Name }) => Name === spec.Name)).length > 0;
  if (ofRoutes.length > 0 || added.length === 0 || hasRoutes) return ofRoutes;
  return all.filter(({ service }) => service === spec.Name).slice(-1);
}

/** Finds the kept rule for a route that comes back to its stack, unless the file says who may visit it. */
export const keptRuleFor = (state: State, spec: ServiceSpec): KeptRule | undefined =>
  domainAccessLabelOf(spec) === undefined ? keptRulesOfRoutes(state, spec)[0] : undefined;

/**
 * A rule covers all domains of its service. So a service does not get one unasked if it already has domains,
 * or takes over a public one.
 */
export function takesKeptRule(state: State, held: Service | undefined, spec: ServiceSpec): boolean {
  if (held && !isAbsent(held) && routesOf(held.spec).length > 0) return false;
  const open = routeKeysOf(presentSpecsOf(state, ownerOf(spec)).filter(isPublic));
  return !declaredRoutes(spec).some((route) => open.includes(routeKey(route)));
}

/** If the rule itself has been deleted since, the deploy asks. */
export function withKeptRule(state: State, held: Service | undefined, given: ServiceSpec): ServiceSpec {
  const kept = isPublic(given) && keptRuleFor(state, given);
  if (!kept || !takesKeptRule(state, held, given)) return given;
  const exists = objectsNamed(state, accessRuleType, accessRuleFromText(kept.rule)?.rule ?? '').length > 0;
  return exists ? withSpecLabels(given, { [EFFECTIVE_ACCESS_LABEL]: kept.rule }) : given;
}

export function keptRuleNotes(state: State, spec: ServiceSpec): string[] {
  const kept = keptRuleFor(state, spec);
  if (!kept || kept.rule !== accessRuleText(spec)) return [];
  return [
    `${spec.Name} starts with the access rule '${kept.rule}', which ${kept.route} had before its removal: the label \`${DOMAIN_ACCESS_LABEL}: public\` ends that`,
  ];
}
