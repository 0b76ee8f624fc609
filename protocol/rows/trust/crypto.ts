/**
 * The core's crypto, given by the shell: synchronous and deterministic, as Ed25519 signatures are (rule R1).
 * Keys are raw 32-byte Ed25519 keys, signatures have 64 bytes, hashes are SHA-256.
 */
export interface Crypto {
  readonly publicKey: Uint8Array;
  sign(bytes: Uint8Array): Uint8Array;
  verify(publicKey: Uint8Array, bytes: Uint8Array, signature: Uint8Array): boolean;
  hash(bytes: Uint8Array): Uint8Array;
}

const ID_LETTERS = 25;

/**
 * The id of a host, or of a mesh by its root key: 25 base-36 characters (129 bits) of the key's SHA-256, the
 * lowest digit first.
 */
export function keyId(publicKey: Uint8Array, hash: Crypto['hash']): string {
  const { buffer, byteOffset, byteLength } = hash(publicKey);
  const words = new DataView(buffer, byteOffset, byteLength);
  let value = 0n;
  for (let at = 0; at < byteLength; at += 8) value = (value << 64n) | words.getBigUint64(at);
  const digits = value.toString(36).padStart(ID_LETTERS, '0').slice(-ID_LETTERS);
  return [...digits].reverse().join('');
}
