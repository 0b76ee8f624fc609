/** The declaration of a record kind. The registry in index.ts lists all kinds. */

import type { HostId } from '../../base/identity.ts';
import type { Row } from './row.ts';
import type { Table } from './table.ts';

export interface RowEntry<Body = unknown> {
  row: Row;
  body: Body;
}

export interface RecordKind<Body> {
  /**
   * 'owner': hosts write about themselves, ordered by (epoch, seq); 'operator': the last write wins, by
   * (stamp, host)
   */
  writer: 'owner' | 'operator';
  /**
   * 'memory': sent and repaired like all rows, but never on disk; after a restart other hosts send them again
   */
  retention: 'disk' | 'memory';
  /** turns an untrusted body into a typed one, or throws ShapeError */
  parse(body: unknown, path: string): Body;
  /**
   * true for 'owner' rows about the mesh, not about their writer: they stay valid when that host is removed
   * or takes a new epoch
   */
  outlivesOrigin?: true;
  /** true if this origin may write this id and group at all; hosts write only their own rows */
  mayWrite(id: string, group: string, origin: HostId): boolean;
  /** true if other rows stored here void this one; it is then dropped without a tombstone */
  isVoid?(entry: RowEntry<Body>, table: Table): boolean;
  /** rows that this new entry may have made void */
  affects?(entry: RowEntry<Body>, table: Table): readonly RowEntry[];
}
