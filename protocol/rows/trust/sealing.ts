/**
 * Encryption of secrets, given by the shell like the signatures: synchronous and deterministic. Keys have 32
 * bytes.
 */
import type { Crypto } from './crypto.ts';

export interface SealingCrypto {
  /**
   * Derives the key for one plaintext. `about` must be unique to that plaintext, and includes its hash. No
   * other host can derive that key.
   */
  textKey(about: Uint8Array): Uint8Array;
  /**
   * The key that this host shares with the owner of this X25519 key, for one purpose. Null if that key is
   * invalid.
   */
  pairKey(dh: Uint8Array, purpose: Uint8Array): Uint8Array | null;
  /** Each plaintext under one key needs a unique `number`. */
  encrypt(key: Uint8Array, number: number, text: Uint8Array): Uint8Array;
  /** Returns null if the ciphertext was changed, or was made with another key or number. */
  decrypt(key: Uint8Array, number: number, sealed: Uint8Array): Uint8Array | null;
}

export type HostCrypto = Crypto & SealingCrypto;
