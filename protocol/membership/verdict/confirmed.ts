/**
 * The attributes of a worker that operators have set or confirmed, as opposed to those of its own record
 * (rule S3).
 */

import { CONFIRMED_ATTR_PREFIX } from '../../base/formats/labels.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { isWorker } from '../../rows/records/member.ts';
import { labelsOf, operatorLabels } from './view.ts';

export const NODE_LABELS_PREFIX = 'node.labels.';

/** Returns the values whose keys begin with `prefix`, by the rest of the key. */
export const entriesUnder = (prefix: string, facts: Record<string, string | null>): Record<string, string> =>
  Object.fromEntries(
    Object.entries(facts).flatMap(([key, value]) =>
      value !== null && key.startsWith(prefix) ? [[key.slice(prefix.length), value]] : [],
    ),
  );

/** Returns the attributes of a host that operators have confirmed, by their names in constraints. */
export const confirmedAttributes = (state: State, host: HostId): Record<string, string> =>
  entriesUnder(CONFIRMED_ATTR_PREFIX, operatorLabels(state, host));

/** Returns the labels that count for secrets. A label that an operator has removed is empty. */
export function confirmedLabels(state: State, host: HostId): Record<string, string> {
  if (!isWorker(state.table, host)) return labelsOf(state, host);
  const set = operatorLabels(state, host);
  const labels = { ...entriesUnder(CONFIRMED_ATTR_PREFIX + NODE_LABELS_PREFIX, set), ...set };
  return Object.fromEntries(Object.entries(labels).map(([key, value]) => [key, value ?? '']));
}

/** Returns the keys of the labels that a host has set for itself, and no operator has confirmed. */
export function unconfirmedLabels(state: State, host: HostId): string[] {
  const confirmed = confirmedLabels(state, host);
  return Object.entries(labelsOf(state, host)).flatMap(([key, value]) =>
    (confirmed[key] ?? '') === value ? [] : key,
  );
}
