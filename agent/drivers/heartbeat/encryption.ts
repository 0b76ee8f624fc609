/**
 * Encrypts a whole heartbeat datagram for the line between two sites (rule X9).
 *
 *   size
 *      1  version, 2
 *      8  the start of the sender's id, which finds the key
 *     12  a random nonce
 *      n  the datagram of version 1, under ChaCha20-Poly1305
 *     16  tag
 */
import { createCipheriv, createDecipheriv, type KeyObject, randomBytes } from 'node:crypto';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { hostIdPrefix, MAX_HEARTBEAT_BYTES } from '../../../protocol/membership/heartbeat/packet.ts';

const VERSION = 2;
const CIPHER = 'chacha20-poly1305';
const NONCE_OFFSET = 9;
const NONCE_BYTES = 12;
const BODY_OFFSET = NONCE_OFFSET + NONCE_BYTES;
const TAG_BYTES = 16;

export function encryptHeartbeat(datagram: Uint8Array, sender: HostId, key: KeyObject): Uint8Array {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, key, nonce);
  const header = [Buffer.of(VERSION), Buffer.from(hostIdPrefix(sender), 'latin1'), nonce];
  return Buffer.concat([...header, cipher.update(datagram), cipher.final(), cipher.getAuthTag()]);
}

/**
 * Returns undefined unless the bytes were encrypted with one of the keys that `keysOf` finds for their
 * sender.
 */
export function decryptHeartbeat(
  bytes: Uint8Array,
  keysOf: (prefix: string) => KeyObject[],
): Uint8Array | undefined {
  if (bytes[0] !== VERSION || bytes.length > BODY_OFFSET + MAX_HEARTBEAT_BYTES + TAG_BYTES) return undefined;
  const prefix = String.fromCharCode(...bytes.subarray(1, NONCE_OFFSET));
  return keysOf(prefix)
    .map((key) => tryOr(undefined, () => decryptWith(key, bytes)))
    .find(Boolean);
}

function decryptWith(key: KeyObject, bytes: Uint8Array): Uint8Array {
  const decipher = createDecipheriv(CIPHER, key, bytes.subarray(NONCE_OFFSET, BODY_OFFSET));
  decipher.setAuthTag(bytes.subarray(-TAG_BYTES));
  return Buffer.concat([decipher.update(bytes.subarray(BODY_OFFSET, -TAG_BYTES)), decipher.final()]);
}
