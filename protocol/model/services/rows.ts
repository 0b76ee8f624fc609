/**
 * Gives other folders the rows of a service, so that they need not name the stored kind `service`, which
 * objects have too (rule O1).
 */
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import type { RowEntry } from '../../rows/records/kind.ts';
import { isOwnEditOverwritten } from '../../rows/records/overwritten.ts';
import type { Row } from '../../rows/records/row.ts';
import type { ServiceBody } from '../../rows/records/service.ts';
import { entriesOf, entryOf, latestEntry, rowIds, type Table } from '../../rows/records/table.ts';

type Group = RowEntry<ServiceBody>;

export const isServiceOrObjectRow = ({ kind }: Pick<Row, 'kind'>): boolean => kind === 'service';

export const serviceRows = (table: Table, id: string): readonly Group[] => entriesOf(table, 'service', id);

/** Returns the newest row of a field group. */
export const fieldGroupRow = (table: Table, id: string, group: string): Group | undefined =>
  latestEntry(table, 'service', id, group);

export const fieldGroupRowBy = (table: Table, id: string, group: string, origin: HostId): Group | undefined =>
  entryOf(table, 'service', id, group, origin);

export const isServiceOverwritten = (state: State, id: string, groups: string[]): boolean =>
  isOwnEditOverwritten(state, 'service', id, groups);

/** True once any service or object was stored, even if it has been removed since. */
export const hasServiceOrObjectRows = (table: Table): boolean => rowIds(table, 'service').length > 0;

/** True for a row that changed nothing on the host that wrote it (rule R2). */
export const isNoOpRow = (table: Table, { id, group, origin }: Row): boolean =>
  fieldGroupRowBy(table, id, group, origin)?.body.isRepeat === true;
