/**
 * Time limits of dials and handshakes. They are short, so that dead hosts and strangers cost little, and long
 * for a slow member.
 */
import type { ConnectionGater, MultiaddrConnection } from '@libp2p/interface';

export const MIN_HANDSHAKE_MS = 3_000;
export const MAX_HANDSHAKE_MS = 24_000;

/** True if heartbeats show that a member is alive at this IP address. */
export type IsMemberAliveAt = (address: string) => boolean;

/** Returns the time that a new connection has for each of its two handshakes. */
export const handshakeTimeoutMs = (
  lives: IsMemberAliveAt,
  { remoteAddr }: Pick<MultiaddrConnection, 'remoteAddr'>,
): number => (lives(remoteAddr.getComponents()[0]?.value ?? '') ? MAX_HANDSHAKE_MS : MIN_HANDSHAKE_MS);

/**
 * Ends inbound connections whose encryption is not set up in time. libp2p itself has only one limit for all
 * peers.
 */
export function timeOutHandshakes(lives: IsMemberAliveAt): ConnectionGater {
  const timers = new WeakMap<MultiaddrConnection, NodeJS.Timeout>();
  return {
    denyInboundConnection(connection) {
      const late = (): void => connection.abort(new Error('no handshake in time'));
      timers.set(connection, setTimeout(late, handshakeTimeoutMs(lives, connection)).unref());
      return false;
    },
    denyInboundEncryptedConnection(_, connection) {
      clearTimeout(timers.get(connection));
      return false;
    },
  };
}
