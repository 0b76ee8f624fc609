/**
 * The format of every new type: one row of the group `Object`, and the keys if the type is sealed (rules O1,
 * O2).
 */

import { decode, encode } from '../../../base/wire/codec.ts';
import { OBJECT_GROUP } from '../../../rows/records/object.ts';
import { latestEntry } from '../../../rows/records/table.ts';
import { rowSizeFault } from '../../../rows/records/write.ts';
import { newStampId, removeService, writeGroup } from '../../services/write.ts';
import { objectHeadersOf } from '../headers.ts';
import { deriveObjectKey, openObjectKey, writeObjectKeys } from '../keys.ts';
import { objectReadersOf } from '../readers.ts';
import type { StorageFormat } from './format.ts';

/** Encryption makes the content longer by at most this. */
const SEAL_BYTES = 32;

export const objectStorageFormat: StorageFormat = {
  held: ({ table }, { type }) => objectHeadersOf(table, OBJECT_GROUP, type),
  open(state, { sealedFor }, { id }) {
    const { content } = Object(latestEntry(state.table, 'service', id, OBJECT_GROUP)?.body.value);
    if (!sealedFor) return decode(content);
    const key = openObjectKey(state, id);
    const bytes = key && state.crypto.decrypt(key, 0, content);
    return bytes ? decode(bytes) : undefined;
  },
  misfit: ({ config }, { type }, name, value) =>
    rowSizeFault(config.tunables, OBJECT_GROUP, {
      writes: Number.MAX_SAFE_INTEGER,
      value: { type, name, content: new Uint8Array(encode(value).length + SEAL_BYTES) },
    }),
  write(state, type, name, value, namesakes) {
    // Sealed content gets a new id, and with it a new key: a former reader must not be able to read it.
    const kept = type.sealedFor ? undefined : namesakes[0]?.id;
    // Only a new id survives a removal that this host has not heard of. The old object stays, and serves
    // until the new one arrives.
    const id = (type.isAlwaysWritten ? undefined : kept) ?? newStampId(state);
    const bytes = encode(value);
    const key = type.sealedFor && deriveObjectKey(state, id, bytes);
    if (key) writeObjectKeys(state, id, key, objectReadersOf(state, type, id));
    const content = key ? state.crypto.encrypt(key, 0, bytes) : bytes;
    writeGroup(state, id, OBJECT_GROUP, { type: type.type, name, content });
    for (const other of namesakes) if (other.id !== kept) removeService(state, other.id);
  },
  end: (state, { id }) => removeService(state, id),
};
