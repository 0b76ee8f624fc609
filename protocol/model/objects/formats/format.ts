/** A format says in which rows the objects of a type are stored. Only `store.ts` uses formats. */

import type { State } from '../../../base/state.ts';
import type { Hlc } from '../../../base/time.ts';
import type { Row } from '../../../rows/records/row.ts';
import type { ObjectType } from '../type.ts';

/**
 * Identifies an object that this host stores, whether it can read the content or not. Several objects may
 * have one name.
 */
export interface ObjectHeader {
  id: string;
  name: string;
  /** when the content was written */
  stamp: Hlc;
  /** the row that names the object; new content always comes with a new such row */
  row: Row;
}

export interface StorageFormat {
  held(state: State, type: ObjectType): readonly ObjectHeader[];
  /**
   * Returns the unchecked content; undefined if a row or the key is missing. May throw for damaged content.
   */
  open(state: State, type: ObjectType, held: ObjectHeader): unknown;
  /** Returns why other hosts would refuse the rows, or null. */
  misfit(state: State, type: ObjectType, name: string, value: unknown): string | null;
  /** `namesakes`: the objects that have this name now, beginning with the one in force */
  write(
    state: State,
    type: ObjectType,
    name: string,
    value: unknown,
    namesakes: readonly ObjectHeader[],
  ): void;
  end(state: State, held: ObjectHeader): void;
}
