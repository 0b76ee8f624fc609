/** Names services and field groups in events. */

import type { State } from '../../base/state.ts';
import { GROUPS } from '../../model/services/read.ts';
import { groupRow } from '../../model/services/rows.ts';
import { isLabelGroup, labelKey } from '../../rows/records/label.ts';

export const groupName = (group: string): string =>
  isLabelGroup(group) ? `label ${labelKey(group)}` : group;

/** A removed service that this host never had has no name, so nothing is reported. */
export function serviceName(state: State, id: string): string | undefined {
  const known = state.services.get(id)?.name;
  if (known !== undefined) return known;
  const value = groupRow(state.table, id, GROUPS.name)?.body.value;
  return typeof value === 'string' ? value : undefined;
}
