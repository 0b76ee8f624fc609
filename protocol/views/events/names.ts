/** Names services and field groups in events. */

import type { State } from '../../base/state.ts';
import { SERVICE_GROUPS } from '../../model/services/join.ts';
import { fieldGroupRow } from '../../model/services/rows.ts';
import { isLabelGroup, labelKeyOfGroup } from '../../rows/records/label.ts';

export const fieldGroupText = (group: string): string =>
  isLabelGroup(group) ? `label ${labelKeyOfGroup(group)}` : group;

/** A removed service that this host never had has no name, so nothing is reported. */
export function serviceNameForEvent(state: State, id: string): string | undefined {
  const known = state.services.get(id)?.name;
  if (known !== undefined) return known;
  const value = fieldGroupRow(state.table, id, SERVICE_GROUPS.name)?.body.value;
  return typeof value === 'string' ? value : undefined;
}
