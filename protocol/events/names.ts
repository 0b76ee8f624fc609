/** Names services and field groups in events. */

import { isLabelGroup, labelKey } from '../records/label.ts';
import { GROUPS } from '../services/read.ts';
import { groupRow } from '../services/rows.ts';
import type { State } from '../state.ts';

export const groupName = (group: string): string =>
  isLabelGroup(group) ? `label ${labelKey(group)}` : group;

/** A removed service that this host never had has no name, so nothing is reported. */
export function serviceName(state: State, id: string): string | undefined {
  const known = state.services.get(id)?.name;
  if (known !== undefined) return known;
  const value = groupRow(state.table, id, GROUPS.name)?.body.value;
  return typeof value === 'string' ? value : undefined;
}
