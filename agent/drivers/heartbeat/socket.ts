/** Opens a UDP socket for numeric addresses. On an IPv6 wildcard address it also serves IPv4. */
import { createSocket, type SocketOptions } from 'node:dgram';
import { isIP, isIPv4 } from 'node:net';
import type { SocketAddress } from '../../../protocol/base/identity.ts';

const MAPPED = '::ffff:';

export interface DatagramSocket {
  /** `failed` gets the error code if our own kernel refuses to send */
  send(bytes: Uint8Array, to: SocketAddress, failed: (code: string) => void): void;
}

export interface DatagramSocketEvents {
  listening(port: number): void;
  cannotListen(code: string): void;
  datagram(bytes: Uint8Array, from: SocketAddress): void;
}

/** Opens the socket. An error after binding is thrown, so that the worker dies and is replaced. */
export function openDatagramSocket(listen: SocketAddress, events: DatagramSocketEvents): DatagramSocket {
  const isV6 = isIP(listen.address) === 6;
  const socket = createSocket({ type: isV6 ? 'udp6' : 'udp4', lookup: numericOnly });
  const failedToBind = (error: NodeJS.ErrnoException): void => events.cannotListen(codeOf(error));
  socket.once('error', failedToBind);
  socket.on('message', (bytes, { address, port }) => {
    events.datagram(bytes, {
      address: address.startsWith(MAPPED) ? address.slice(MAPPED.length) : address,
      port,
    });
  });
  socket.bind(listen.port, listen.address, () => {
    socket.off('error', failedToBind);
    events.listening(socket.address().port);
  });
  return {
    send(bytes, to, failed) {
      const address = isV6 && isIPv4(to.address) ? MAPPED + to.address : to.address;
      socket.send(bytes, to.port, address, (error) => {
        if (error) failed(codeOf(error));
      });
    },
  };
}

const codeOf = (error: NodeJS.ErrnoException): string => error.code ?? error.name;

/** Refuses names instead of asking DNS, since a slow resolver would delay heartbeats. */
const numericOnly: NonNullable<SocketOptions['lookup']> = (hostname, _options, callback) => {
  const family = isIP(hostname);
  const error =
    family === 0 ? Object.assign(new Error(`${hostname} is not an IP address`), { code: 'EINVAL' }) : null;
  callback(error, hostname, family);
};
