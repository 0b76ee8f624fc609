/**
 * Encrypts and authenticates a connection by TLS 1.3 with a pre-shared key, in Node's native code (rule B1).
 */
import type { Socket } from 'node:net';
import { connect, createServer, type TLSSocket } from 'node:tls';

/** The key of one connection, and this side's part in the handshake. */
export interface TlsPsk {
  key: Uint8Array;
  isServer: boolean;
}

/** The other host may have to prepare a volume before it starts its child. */
const HANDSHAKE_MS = 120_000;
/** OpenSSL takes a pre-shared key only with a suite that uses SHA-256. */
const SUITE = { minVersion: 'TLSv1.3', ciphers: 'TLS_AES_128_GCM_SHA256' } as const;

/** Rejects with one line unless the other end has the same key. */
export function upgradeToTls(socket: Socket, { key, isServer }: TlsPsk): Promise<TLSSocket> {
  const { promise, resolve, reject } = Promise.withResolvers<TLSSocket>();
  const refuse = (why: string): void => {
    socket.destroy();
    reject(new Error(`the data connection could not be secured: ${why}`));
  };
  const failed = (error: NodeJS.ErrnoException): void => refuse(error.code ?? error.message);
  function check(link: TLSSocket): void {
    // A handshake by certificate proves nothing here. Only a handshake by the key counts as a reused session.
    if (!link.isSessionReused()) refuse('the other host did not use the session key');
    else resolve(Object.assign(link, { allowHalfOpen: true }).on('error', () => undefined));
  }
  // A half-open socket would go on waiting for the handshake of a peer that was killed.
  socket.allowHalfOpen = false;
  if (isServer) {
    const server = createServer({ ...SUITE, pskCallback: () => key }, check);
    server.on('tlsClientError', failed).emit('connection', socket);
  } else {
    const pskCallback = () => ({ psk: key, identity: 'shoal' });
    const link = connect({ ...SUITE, socket, ca: [], pskCallback, checkServerIdentity: () => undefined });
    link.once('secureConnect', () => check(link)).on('error', failed);
  }
  const timer = setTimeout(() => refuse(`no answer within ${HANDSHAKE_MS / 1000} s`), HANDSHAKE_MS);
  return promise.finally(() => clearTimeout(timer));
}
