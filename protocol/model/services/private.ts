/**
 * A service with an access rule has its routes in field groups of their own, which count only together with
 * the rule (rule E17).
 */

import { ADDED_ROUTES_LABEL, DOMAINS_LABEL, EFFECTIVE_ACCESS_LABEL } from '../../base/formats/labels.ts';
import { labelGroup } from '../../rows/records/label.ts';
import { latestEntry, type Table } from '../../rows/records/table.ts';

type Labels = Readonly<Record<string, string>>;

export const ACCESS_RULE_GROUP = 'Access';
export const PROTECTED_DOMAINS_GROUP = 'PrivateDomains';

const GROUPS = {
  [EFFECTIVE_ACCESS_LABEL]: ACCESS_RULE_GROUP,
  [DOMAINS_LABEL]: PROTECTED_DOMAINS_GROUP,
  [ADDED_ROUTES_LABEL]: 'PrivateExposed',
};

const textIn = (table: Table, id: string, group: string): string | undefined => {
  const value = latestEntry(table, 'service', id, group)?.body.value;
  return typeof value === 'string' ? value : undefined;
};

/** Returns the stamp of the last change of the rule, or of its routes. */
export const accessRuleStamp = (table: Table, id: string): number =>
  Math.max(...Object.values(GROUPS).map((group) => latestEntry(table, 'service', id, group)?.row.hlc ?? 0));

export const isProtectedRouteGroup = (group: string): boolean => Object.values(GROUPS).includes(group);

/**
 * Returns the labels of the access rule and its routes. The routes count only together with their rule,
 * whichever row arrives first.
 */
export function protectedRouteLabels(table: Table, id: string): Labels {
  if (textIn(table, id, GROUPS[EFFECTIVE_ACCESS_LABEL]) === undefined) return {};
  const all = Object.entries(GROUPS).map(([label, group]) => [label, textIn(table, id, group)]);
  return Object.fromEntries(all.filter(([, text]) => text !== undefined));
}

/** Returns the field group of each label, with its value. */
export function labelFieldGroups(labels: Labels): [group: string, value: string | undefined][] {
  const isPrivate = (key: string): boolean => EFFECTIVE_ACCESS_LABEL in labels && Object.hasOwn(GROUPS, key);
  return [
    ...Object.entries(GROUPS).map(([key, group]) => [group, isPrivate(key) ? labels[key] : undefined]),
    ...Object.entries(labels).flatMap(([key, value]) => (isPrivate(key) ? [] : [[labelGroup(key), value]])),
  ] as [string, string | undefined][];
}

/** True if an ordinary label of the service has a route. */
export const hasUnprotectedRouteLabel = (table: Table, id: string): boolean =>
  [DOMAINS_LABEL, ADDED_ROUTES_LABEL].some((label) => textIn(table, id, labelGroup(label)));
