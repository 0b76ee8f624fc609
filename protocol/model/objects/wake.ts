/**
 * Marks what must be computed again after objects were added, changed or removed. The field `wakes` of their
 * type says what that is.
 */

import type { State } from '../../base/state.ts';
import { decode } from '../../base/wire/codec.ts';
import { markAllServicesDirty } from '../../rows/records/changed.ts';
import type { Row } from '../../rows/records/row.ts';
import { isObjectHeaderGroup, objectHeader, objectTypeInRow } from './headers.ts';
import { objectTypeNamed } from './index.ts';

export function markDirtyForObjects(state: State): void {
  for (const row of state.dirty.objects.splice(0)) {
    const wakes = objectTypeNamed(typeOfRow(state, row) ?? '')?.wakes ?? 'nothing';
    if (wakes !== 'nothing') markAllServicesDirty(state);
    if (wakes === 'hosts') state.dirty.view = true;
  }
}

/** A row that names an object is decoded, since the table has it no more if the object was removed. */
function typeOfRow({ table }: State, { id, group, body }: Row): string | undefined {
  const type = isObjectHeaderGroup(group)
    ? objectTypeInRow(group, Object(decode(body)).value)
    : objectHeader(table, id)?.type;
  return typeof type === 'string' ? type : undefined;
}
