/** Converts between HOST:PORT, keys and libp2p's addresses. */
import { isIP } from 'node:net';
import { publicKeyFromRaw } from '@libp2p/crypto/keys';
import type { Connection } from '@libp2p/interface';
import { peerIdFromPublicKey } from '@libp2p/peer-id';
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr';

/** Makes a libp2p address. With `publicKey` (Ed25519, raw) the connection fails unless that host answers. */
export function toMultiaddr(address: string, port: number, publicKey?: Uint8Array): Multiaddr {
  const family = isIP(address);
  const host = family === 0 ? `/dns/${address}` : `/ip${family}/${address}`;
  const peer = publicKey ? `/p2p/${peerIdOf(publicKey)}` : '';
  return multiaddr(`${host}/tcp/${port}${peer}`);
}

const peerIdOf = (publicKey: Uint8Array): string =>
  peerIdFromPublicKey(publicKeyFromRaw(publicKey)).toString();

/**
 * Returns the remote address of a connection. For an inbound connection the port is the peer's source port,
 * not its listening port.
 */
export function remoteAddress(connection: Connection): { address: string; port: number } {
  const parts = connection.remoteAddr.getComponents();
  const value = (...names: string[]): string => parts.find((part) => names.includes(part.name))?.value ?? '';
  return { address: value('ip4', 'ip6', 'dns', 'dns4', 'dns6'), port: Number(value('tcp')) };
}
