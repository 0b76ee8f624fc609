/**
 * Fast, deterministic crypto for simulations only; anybody could forge it. Certificates and chains are made
 * and checked by protocol/rows/trust, as in a real mesh.
 */

import type { HostId, MeshId } from '../../protocol/base/identity.ts';
import { hash32 } from '../../protocol/base/random.ts';
import { sameBytes } from '../../protocol/base/wire/same.ts';
import type { PairMac } from '../../protocol/membership/heartbeat/types.ts';
import {
  type CertificateBody,
  encodeChain,
  type HostRole,
  type MeshCertificate,
  signCertificate,
} from '../../protocol/rows/trust/certificate.ts';
import { keyId } from '../../protocol/rows/trust/crypto.ts';
import type { HostCrypto, SealingCrypto } from '../../protocol/rows/trust/sealing.ts';

/** Mixes the bytes into two 32-bit numbers and spreads these over `length` bytes (after cyrb53). */
function scramble(bytes: Uint8Array, seed: number, length: number): Uint8Array {
  let a = 0xdeadbeef ^ seed;
  let b = 0x41c6ce57 ^ seed;
  for (let i = 0; i < bytes.length; i++) {
    a = Math.imul(a ^ bytes[i]!, 2654435761);
    b = Math.imul(b ^ bytes[i]!, 1597334677);
  }
  const out = new Uint8Array(length);
  for (let i = 0; i + 4 <= length; i += 4) {
    a = Math.imul(a ^ (a >>> 16), 2246822507) ^ Math.imul(b ^ (b >>> 13), 3266489909);
    b = Math.imul(b ^ (b >>> 15), 2146121005) ^ (a + i);
    out[i] = a >>> 24;
    out[i + 1] = a >>> 16;
    out[i + 2] = a >>> 8;
    out[i + 3] = a;
  }
  return out;
}

const keySeed = (publicKey: Uint8Array): number =>
  new DataView(publicKey.buffer, publicKey.byteOffset).getUint32(0);

const hash = (bytes: Uint8Array): Uint8Array => scramble(bytes, 1, 32);
const signature = (publicKey: Uint8Array, bytes: Uint8Array): Uint8Array =>
  scramble(bytes, keySeed(publicKey), 64);

function verify(publicKey: Uint8Array, bytes: Uint8Array, given: Uint8Array): boolean {
  return sameBytes(signature(publicKey, bytes), given);
}

const keyOf = (name: string): Uint8Array =>
  scramble(
    Uint8Array.from(name, (letter) => letter.charCodeAt(0)),
    hash32(name),
    32,
  );

export const createCrypto = (name: string): HostCrypto => {
  const publicKey = keyOf(name);
  return { publicKey, sign: (bytes) => signature(publicKey, bytes), verify, hash, ...createSealing(name) };
};

/** Both hosts of a pair get one key, since it does not depend on the order of their keys. */
function createSealing(name: string): SealingCrypto {
  const own = keyOf(sealingOf(name));
  return {
    textKey: (about) => scramble(about, keySeed(own), 32),
    pairKey: (dh, purpose) => scramble(purpose, (keySeed(own) ^ keySeed(dh)) >>> 0, 32),
    encrypt: (key, number, text) => new Uint8Array([...mask(key, number, text), ...mark(key, number, text)]),
    decrypt(key, number, sealed) {
      const text = mask(key, number, sealed.subarray(0, -MARK_BYTES));
      return sameBytes(mark(key, number, text), sealed.subarray(-MARK_BYTES)) ? text : null;
    },
  };
}

const MARK_BYTES = 16;
const mark = (key: Uint8Array, number: number, text: Uint8Array): Uint8Array =>
  scramble(text, keySeed(key) ^ number, MARK_BYTES);
const mask = (key: Uint8Array, number: number, text: Uint8Array): Uint8Array =>
  text.map((byte, at) => byte ^ key[(at + number) % key.length]!);

const sealingOf = (name: string): string => `${name} sealing`;

const ROOT = createCrypto('root of the simulated mesh');
export const MESH: MeshId = keyId(ROOT.publicKey, hash);

export const hostIdOf = (name: string): HostId => keyId(keyOf(name), hash);

/**
 * A chain of certificates, root -> invite -> host, as a joined host has it. Valid around `wall`. `inviters`:
 * the host that signed the invite, the host that had invited that one, and so on.
 */
export const chainOf = (name: string, role: HostRole, wall: number, inviters: string[] = []): Uint8Array =>
  encodeChain(certificatesOf(name, role, wall, inviters));

function certificatesOf(
  name: string,
  role: HostRole,
  wall: number,
  [by, ...earlier]: string[],
): MeshCertificate[] {
  const invite = createCrypto(`invite of ${by ?? 'the simulated mesh'}`);
  const inviter = by === undefined ? ROOT : createCrypto(by);
  const common = {
    version: 1,
    mesh: MESH,
    notBefore: wall - 400 * DAY_MS,
    notAfter: wall + 3650 * DAY_MS,
  } as const;
  const forInvite: CertificateBody = {
    ...common,
    kind: 'invite',
    subject: invite.publicKey,
    role: 'operator',
    issuer: inviter.publicKey,
    serial: 'invite',
  };
  const forHost: CertificateBody = {
    ...common,
    kind: 'host',
    subject: keyOf(name),
    dh: keyOf(sealingOf(name)),
    role,
    issuer: invite.publicKey,
    serial: name,
  };
  return [
    signCertificate(forHost, invite.sign),
    signCertificate(forInvite, inviter.sign),
    ...(by === undefined ? [] : certificatesOf(by, 'operator', wall, earlier)),
  ];
}

const DAY_MS = 24 * 3_600_000;

/** Like the real code, this depends on both hosts and on the bytes, but it is not secret. */
export function createMac(self: HostId): PairMac {
  const seeds = new Map<HostId, number>();
  return (peer, bytes) => {
    const seed = seeds.getOrInsertComputed(peer, () => hash32(self < peer ? self + peer : peer + self));
    return scramble(bytes, seed, 8);
  };
}
