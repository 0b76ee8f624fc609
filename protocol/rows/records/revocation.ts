/**
 * The revocation of a removed host's key, with a list of what the key has signed that stays valid (rule T8).
 * The merge only stores these rows. `gossip/revoke.ts` obeys them, since that depends on the order in which a
 * host hears them.
 */

import { bytes, integer, object, optional, text } from '../../base/wire/shape.ts';
import type { RecordKind } from './kind.ts';

export const KEEP_LIST_HASH_BYTES = 16;
export const KEEP_LIST_HASHES_PER_ROW = 3_000;

/**
 * id = the removed host; group = `LIST.PIECE`, where LIST is the host that made the list. `pieces`: how many
 * rows the list has;
 * `kept`: hashes, one after the other; `at`: the last address of the removed host, unless it had left;
 * `block`: its addresses on the overlay network (rule L9)
 */
const parse = object({
  pieces: integer(1),
  kept: bytes(0, KEEP_LIST_HASH_BYTES * KEEP_LIST_HASHES_PER_ROW),
  at: optional(object({ address: text(255), port: integer(1, 65_535) })),
  block: optional(integer()),
});
export type KeyRevocationBody = ReturnType<typeof parse>;

export const keyRevocationKind: RecordKind<KeyRevocationBody> = {
  writer: 'operator',
  retention: 'disk',
  parse,
  mayWrite: (id, group, origin) => id !== origin && /^[^.]+\.\d+$/.test(group),
};
