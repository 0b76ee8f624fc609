/** Asks the kernel's routes from which of this host's addresses another host is reached. */
import { createSocket } from 'node:dgram';
import { BlockList, isIPv4 } from 'node:net';

/** Any port will do, since nothing is sent. */
const ANY_PORT = 9;

/**
 * Returns the source address of packets to `peer`; undefined without a route, and for all but IPv4 addresses.
 */
export function sourceAddressFor(peer: string): Promise<string | undefined> {
  if (!isIPv4(peer)) return Promise.resolve(undefined);
  const socket = createSocket('udp4');
  const { promise, resolve } = Promise.withResolvers<string | undefined>();
  socket.on('error', () => resolve(undefined)).once('connect', () => resolve(socket.address().address));
  socket.connect(ANY_PORT, peer);
  return promise.finally(() => socket.close());
}

const NOT_PUBLIC = new BlockList();
for (const [first, bits] of [
  ['10.0.0.0', 8],
  ['100.64.0.0', 10],
  ['127.0.0.0', 8],
  ['169.254.0.0', 16],
  ['172.16.0.0', 12],
  ['192.168.0.0', 16],
] as const)
  NOT_PUBLIC.addSubnet(first, bits);

export const isPublicAddress = (address: string): boolean => isIPv4(address) && !NOT_PUBLIC.check(address);
