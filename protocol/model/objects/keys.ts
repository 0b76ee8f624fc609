/**
 * The key of sealed content, encrypted for each host that may read it (rule S1). Only operator hosts write
 * such keys, and each may pass them on.
 */

import { tryOr } from '../../base/failures/try-or.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { encode } from '../../base/wire/codec.ts';
import { sameValue } from '../../base/wire/same.ts';
import { bytes, dictionary } from '../../base/wire/shape.ts';
import { knownHosts } from '../../membership/verdict/view.ts';
import type { RowEntry } from '../../rows/records/kind.ts';
import { isRemovedHost } from '../../rows/records/merge.ts';
import { OBJECT_KEYS_GROUP } from '../../rows/records/object.ts';
import type { ServiceBody } from '../../rows/records/service.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { writeAtCommandStamp } from '../../rows/records/write.ts';

/** A row fits the keys of this many hosts. */
const MAX_HOSTS = 600;
/** Replaces the key of a removed host, to record that the host could read the content (rule S2). */
const MARK = new Uint8Array(1);
const MAX_MARKS = 20;
const shape = dictionary(bytes(1, 100), MAX_HOSTS);

interface Locked {
  by: HostId;
  boxes: Record<HostId, Uint8Array>;
}

/**
 * Cache of the encrypted keys by row, since placement reads them constantly. A member may write anything, so
 * an unreadable row counts as empty.
 */
const known = new WeakMap<object, Locked>();

const lockedKeys = ({ table }: State, id: string): Locked[] =>
  entriesOf(table, 'service', id)
    .filter(({ row }) => row.group === OBJECT_KEYS_GROUP)
    .map((entry) => {
      const held = known.get(entry) ?? readBoxes(entry);
      known.set(entry, held);
      return held;
    });

const readBoxes = ({ row, body }: RowEntry<ServiceBody>): Locked =>
  tryOr({ by: row.origin, boxes: {} }, () => ({ by: row.origin, boxes: shape(body.value, '') }));

/** Derives the key for new content. */
export const deriveObjectKey = ({ crypto }: State, id: string, content: Uint8Array): Uint8Array =>
  crypto.textKey(encode([id, crypto.hash(content)]));

/** True if the host has a key of this version. All hosts read the same rows. */
export const hasObjectKey = (state: State, id: string, host: HostId): boolean =>
  lockedKeys(state, id).some(
    ({ boxes }) => Object.hasOwn(boxes, host) && boxes[host]?.length !== MARK.length,
  );

/** Returns the removed hosts that had a key of this version. */
export const removedKeyHolders = (state: State, id: string): HostId[] =>
  lockedKeys(state, id)
    .flatMap(({ boxes }) => Object.keys(boxes))
    .filter((host) => isRemovedHost(state.table, host));

/** The key with which this host can read the version; null if it has none. */
export function openObjectKey(state: State, id: string): Uint8Array | null {
  for (const { by, boxes } of lockedKeys(state, id)) {
    const box = Object.hasOwn(boxes, state.self) ? boxes[state.self] : undefined;
    const lock = box && lockOf(state, id, by, state.self, by);
    const key = lock && state.crypto.decrypt(lock, 0, box);
    if (key?.length === 32) return key;
  }
  return null;
}

/** Encrypts the key for more hosts. `exposedTo`: the removed hosts that know the content. */
export function writeObjectKeys(
  state: State,
  id: string,
  key: Uint8Array,
  hosts: readonly HostId[],
  exposedTo: readonly HostId[] = removedKeyHolders(state, id),
): void {
  const own = lockedKeys(state, id).find(({ by }) => by === state.self)?.boxes ?? {};
  const known = new Set(knownHosts(state));
  const boxes = Object.fromEntries(Object.entries(own).filter(([host]) => known.has(host)));
  for (const host of [...new Set(exposedTo)].sort().slice(0, MAX_MARKS)) boxes[host] = MARK;
  for (const host of hosts) {
    const lock = lockOf(state, id, state.self, host, host);
    if (lock) boxes[host] = state.crypto.encrypt(lock, 0, key);
  }
  // Write only a change. No key can be encrypted for a host whose certificate has an invalid X25519 key, so
  // the row would otherwise be written again and again.
  if (!sameValue(boxes, own))
    writeAtCommandStamp(state, 'service', id, OBJECT_KEYS_GROUP, { writes: 1, value: boxes });
}

/**
 * Derives the key that only `from` and `to` can compute, for this version and direction. `peer`: whichever of
 * the two is not this host, if any.
 */
function lockOf(state: State, id: string, from: HostId, to: HostId, peer: HostId): Uint8Array | null {
  const dh = state.gossip.members.get(peer)?.dh;
  return dh ? state.crypto.pairKey(dh, encode(['secret', id, from, to])) : null;
}
