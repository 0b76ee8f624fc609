/**
 * Makes the keys of each pair of hosts: X25519 between their certified keys, then HKDF-SHA256 with the mesh
 * and both ids.
 */
import { createHmac, createSecretKey, diffieHellman, hkdfSync, type KeyObject } from 'node:crypto';
import type { HostId } from '../../../protocol/base/identity.ts';
import { HEARTBEAT_TAG_BYTES } from '../../../protocol/membership/heartbeat/packet.ts';
import type { HeartbeatIdentity, PairMac } from '../../../protocol/membership/heartbeat/types.ts';
import { privateKeyObject, publicKeyObject } from '../../base/keys/node-crypto.ts';

export interface HostPairKeys {
  mac: PairMac;
  cipherKey(peer: HostId): KeyObject | undefined;
  /** sets the certified X25519 keys of all known peers; a shared key is derived when it is first needed */
  know(peers: readonly { host: HostId; dh: Uint8Array }[]): void;
}

interface Shared {
  mac: KeyObject;
  cipher: KeyObject;
}

interface Known {
  dh: Uint8Array;
  /** undefined: not derived yet; null: no key can be derived from the peer's key */
  shared: Shared | null | undefined;
}

export function createHostPairKeys(identity: HeartbeatIdentity, dhPrivateKey: Uint8Array): HostPairKeys {
  const privateKey = privateKeyObject('x25519', dhPrivateKey);
  let known = new Map<HostId, Known>();
  function sharedWith(peer: HostId): Shared | null {
    const entry = known.get(peer);
    if (entry === undefined) return null;
    if (entry.shared === undefined) entry.shared = agree(identity, privateKey, peer, entry.dh);
    return entry.shared;
  }
  return {
    mac(peer, bytes) {
      const key = sharedWith(peer)?.mac;
      return key && createHmac('sha256', key).update(bytes).digest().subarray(0, HEARTBEAT_TAG_BYTES);
    },
    cipherKey: (peer) => sharedWith(peer)?.cipher,
    know(peers) {
      const before = known;
      known = new Map(
        peers.map(({ host, dh }) => {
          const entry = before.get(host);
          return [host, entry && Buffer.compare(entry.dh, dh) === 0 ? entry : { dh, shared: undefined }];
        }),
      );
    },
  };
}

function agree(
  identity: HeartbeatIdentity,
  privateKey: KeyObject,
  peer: HostId,
  dh: Uint8Array,
): Shared | null {
  const info = ['shoal heartbeat 1', ...[identity.self, peer].sort()].join(' ');
  try {
    const publicKey = publicKeyObject('x25519', dh);
    const secret = diffieHellman({ privateKey, publicKey });
    const material = Buffer.from(hkdfSync('sha256', secret, identity.mesh, info, 64));
    // With raw bytes as its key, each HMAC would take five times as long.
    return { mac: createSecretKey(material.subarray(0, 32)), cipher: createSecretKey(material.subarray(32)) };
  } catch {
    // The peer's key has the wrong length or a low order. Without a shared key its datagrams count as
    // unknown.
    return null;
  }
}
