/** Provides the encryption of secrets by node:crypto: X25519, HKDF with SHA-256, ChaCha20-Poly1305. */
import { createCipheriv, createDecipheriv, diffieHellman, hkdfSync } from 'node:crypto';
import type { SealingCrypto } from '../../../protocol/rows/trust/sealing.ts';
import { privateKeyObject, publicKeyObject } from './node-crypto.ts';

const CIPHER = 'chacha20-poly1305';
const TAG_BYTES = 16;

/** `seed`: the private half of the host's sealing key. */
export function createSealing(seed: Uint8Array): SealingCrypto {
  const own = privateKeyObject('x25519', seed);
  return {
    textKey: (about) => derive(seed, 'shoal text 1', about),
    pairKey(dh, purpose) {
      try {
        const shared = diffieHellman({ privateKey: own, publicKey: publicKeyObject('x25519', dh) });
        return derive(shared, 'shoal pair 1', purpose);
      } catch {
        return null;
      }
    },
    encrypt(key, number, text) {
      const cipher = createCipheriv(CIPHER, key, nonceOf(number), { authTagLength: TAG_BYTES });
      return new Uint8Array(Buffer.concat([cipher.update(text), cipher.final(), cipher.getAuthTag()]));
    },
    decrypt(key, number, sealed) {
      if (sealed.length < TAG_BYTES) return null;
      const decipher = createDecipheriv(CIPHER, key, nonceOf(number), { authTagLength: TAG_BYTES });
      decipher.setAuthTag(sealed.subarray(-TAG_BYTES));
      const text = decipher.update(sealed.subarray(0, -TAG_BYTES));
      try {
        decipher.final();
      } catch {
        return null;
      }
      return new Uint8Array(text);
    },
  };
}

/**
 * Derives a key by HKDF. Heartbeats derive keys from the same secret, so each use has its own `domain` as the
 * salt.
 */
const derive = (secret: Uint8Array, domain: string, purpose: Uint8Array): Uint8Array =>
  new Uint8Array(hkdfSync('sha256', secret, domain, purpose, 32));

function nonceOf(number: number): Buffer {
  const nonce = Buffer.alloc(12);
  nonce.writeUIntBE(number, 6, 6);
  return nonce;
}
