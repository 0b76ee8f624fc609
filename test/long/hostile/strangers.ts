/** libp2p nodes that know the mesh's id and nothing else: they pass the handshake. */
import { noise } from '@chainsafe/libp2p-noise';
import { yamux } from '@chainsafe/libp2p-yamux';
import type { Connection, Libp2p } from '@libp2p/interface';
import { tcp } from '@libp2p/tcp';
import { createLibp2p } from 'libp2p';
import { vi } from 'vitest';
import { toMultiaddr } from '../../../agent/drivers/mesh/address.ts';

export function createStranger(mesh: string): Promise<Libp2p> {
  return createLibp2p({
    transports: [tcp()],
    connectionEncrypters: [noise({ prologueBytes: new TextEncoder().encode(`shoal mesh ${mesh}`) })],
    streamMuxers: [yamux()],
    connectionMonitor: { enabled: false },
  });
}

/** Tries until there is a connection: without one there is no attack. */
export const connectTo = (node: Libp2p, port: number): Promise<Connection> =>
  vi.waitFor(() => node.dial(toMultiaddr('127.0.0.1', port), { signal: AbortSignal.timeout(10_000) }), {
    timeout: 180_000,
  });

/** Sends bytes through the encryption, without this side's multiplexer. */
export function sendRaw(connection: Connection, bytes: Uint8Array): void {
  const muxer: unknown = Reflect.get(connection, 'muxer');
  const inner: unknown =
    typeof muxer === 'object' && muxer !== null ? Reflect.get(muxer, 'maConn') : undefined;
  if (typeof inner !== 'object' || inner === null)
    throw new Error('libp2p has changed: its connection has no muxer');
  const send: unknown = Reflect.get(inner, 'send');
  if (typeof send !== 'function') throw new Error('libp2p has changed: its connection cannot send');
  send.call(inner, bytes);
}
