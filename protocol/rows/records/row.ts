/**
 * A row, the unit of what is sent and stored: one field group of one object, written and signed by
 * one host (rules R1, R2, R15).
 */
import type { HostId } from '../../base/identity.ts';
import type { Hlc } from '../../base/time.ts';

/**
 * `epoch` and `seq` order everything that one origin wrote; `hlc` is the stamp, which orders operators'
 * writes of different origins. `id` and `group` contain no '/'. `body` stays as the signed bytes, so that
 * kinds and fields of newer versions pass through unchanged.
 */
export interface Row {
  kind: string;
  id: string;
  group: string;
  origin: HostId;
  hlc: Hlc;
  epoch: number;
  seq: number;
  body: Uint8Array;
  sig: Uint8Array;
}

/** Longest kind, id, group or origin of a row. */
export const MAX_ROW_NAME = 300;

/** `kind/id/group/origin`. Each origin has a key of its own, so no host overwrites the row of another. */
export type RowKey = string;

export function rowKey(row: Readonly<Pick<Row, 'kind' | 'id' | 'group' | 'origin'>>): RowKey {
  const known = keys.get(row);
  if (known !== undefined) return known;
  const key = `${row.kind}/${row.id}/${row.group}/${row.origin}`;
  keys.set(row, key);
  return key;
}

/** Cache of row keys. Rows never change, and the key of each row is needed a dozen times. */
const keys = new WeakMap<object, RowKey>();

/** Compares rows of one key that a host wrote about itself, never by clock (rule R5). */
export const compareOwnerRows = (a: Row, b: Row): number =>
  a.epoch - b.epoch || a.seq - b.seq || sigOrder(a, b);

/**
 * Compares rows of one key that operators wrote: by stamp first, like readers that compare different origins.
 */
export const compareOperatorRows = (a: Row, b: Row): number => a.hlc - b.hlc || compareOwnerRows(a, b);

/**
 * Compares the signatures if one origin signed two rows with one number, as after a disk was copied. So
 * all hosts keep the same row.
 */
function sigOrder(a: Row, b: Row): number {
  for (let i = 0; i < 64; i++) {
    const difference = (a.sig[i] ?? 0) - (b.sig[i] ?? 0);
    if (difference !== 0) return difference;
  }
  return 0;
}
