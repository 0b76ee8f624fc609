/** Provides the core's crypto by node:crypto, and makes raw keys. */
import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  hash as hashOnce,
  type KeyObject,
  sign as signWith,
  verify as verifyWith,
} from 'node:crypto';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import type { Crypto } from '../../../protocol/rows/trust/crypto.ts';

/**
 * Size of the cache of parsed keys: parsing a key takes as long as verifying with it. A larger mesh works
 * too, only slower.
 */
const MAX_PARSED_KEYS = 4096;

/** Start of a PKCS #8 or SubjectPublicKeyInfo key (RFC 8410), up to its 32 raw bytes. */
const PRIVATE_PREFIX = {
  ed25519: '302e020100300506032b657004220420',
  x25519: '302e020100300506032b656e04220420',
};
const PUBLIC_PREFIX = { ed25519: '302a300506032b6570032100', x25519: '302a300506032b656e032100' };

export type KeyKind = 'ed25519' | 'x25519';

/** A key pair as raw halves of 32 bytes; `seed` is the private key. */
export interface RawKeyPair {
  seed: Uint8Array;
  publicKey: Uint8Array;
}

export const privateKeyObject = (kind: KeyKind, seed: Uint8Array): KeyObject =>
  createPrivateKey({
    key: Buffer.concat([Buffer.from(PRIVATE_PREFIX[kind], 'hex'), seed]),
    format: 'der',
    type: 'pkcs8',
  });

export const publicKeyObject = (kind: KeyKind, raw: Uint8Array): KeyObject =>
  createPublicKey({
    key: Buffer.concat([Buffer.from(PUBLIC_PREFIX[kind], 'hex'), raw]),
    format: 'der',
    type: 'spki',
  });

/** Returns the raw public half of a raw private key. */
export const publicKeyOf = (kind: KeyKind, seed: Uint8Array): Uint8Array =>
  rawTail(createPublicKey(privateKeyObject(kind, seed)).export({ format: 'der', type: 'spki' }));

export function generateKeys(kind: KeyKind): RawKeyPair {
  const { privateKey } = kind === 'ed25519' ? generateKeyPairSync('ed25519') : generateKeyPairSync('x25519');
  const seed = rawTail(privateKey.export({ format: 'der', type: 'pkcs8' }));
  return { seed, publicKey: publicKeyOf(kind, seed) };
}

export const sha256 = (bytes: Uint8Array): Uint8Array => new Uint8Array(hashOnce('sha256', bytes, 'buffer'));

export function signerOf(seed: Uint8Array): (bytes: Uint8Array) => Uint8Array {
  const key = privateKeyObject('ed25519', seed);
  return (bytes) => new Uint8Array(signWith(null, bytes, key));
}

export function createNodeCrypto(seed: Uint8Array): Crypto {
  return {
    publicKey: publicKeyOf('ed25519', seed),
    sign: signerOf(seed),
    verify: createVerifier(),
    hash: sha256,
  };
}

/** Never throws: a key or signature of the wrong length is not valid. */
export function createVerifier(): Crypto['verify'] {
  const parsed = new Map<string, KeyObject>();
  const keyOf = (raw: Uint8Array): KeyObject => {
    const name = Buffer.from(raw.buffer, raw.byteOffset, raw.byteLength).toString('latin1');
    const known = parsed.get(name);
    if (known) return known;
    const key = publicKeyObject('ed25519', raw);
    const oldest = parsed.keys().next();
    if (parsed.size >= MAX_PARSED_KEYS && !oldest.done) parsed.delete(oldest.value);
    parsed.set(name, key);
    return key;
  };
  return (publicKey, bytes, signature) => {
    if (publicKey.length !== 32 || signature.length !== 64) return false;
    return tryOr(false, () => verifyWith(null, bytes, keyOf(publicKey), signature));
  };
}

const rawTail = (der: Buffer): Uint8Array => new Uint8Array(der.subarray(-32));
