/** Reads what the kernel knows about a TCP connection. This needs Linux. */
import type { Socket } from 'node:net';

export interface TcpInfo {
  /** The other kernel owes an acknowledgement, for data or for a keepalive probe. */
  isWaiting: boolean;
  /** The kernel has had to retransmit the data or the probe. */
  isRepeating: boolean;
  /** The SYN of an outgoing connection counts as one byte. */
  ackedBytes: number;
  /** the longest round trip that is usual on this path */
  roundTripMs: number;
}

const [IPPROTO_TCP, TCP_INFO] = [6, 11];
/** Offsets in struct tcp_info. The field `window` exists since Linux 5.4. */
const AT = { retransmits: 2, probes: 3, unacked: 24, rtt: 68, rttVariance: 72, acked: 120, window: 228 };
const struct = Buffer.alloc(AT.window + 4);
const length = new Uint32Array(1);

let getOption: ((...parameters: unknown[]) => number) | undefined;

export async function loadTcpInfoBinding(): Promise<void> {
  if (getOption || process.platform !== 'linux') return;
  const { default: koffi } = await import('koffi');
  getOption = koffi.load(null).func('int getsockopt(int, int, int, uint8_t *, uint32_t *)');
}

/** Returns null if the socket is closed, or `loadTcpInfoBinding` has loaded nothing. */
export function tcpInfo(socket: Socket): TcpInfo | null {
  const descriptor: unknown = Reflect.get(socket, '_handle')?.fd;
  if (!getOption || typeof descriptor !== 'number') return null;
  length[0] = struct.length;
  if (getOption(descriptor, IPPROTO_TCP, TCP_INFO, struct, length) !== 0) return null;
  const probes = struct.readUInt8(AT.probes);
  // A receiver whose buffer is full acknowledges no data, but it answers probes.
  const isReceiverFull = length[0] === struct.length && struct.readUInt32LE(AT.window) === 0;
  return {
    isWaiting: probes > 0 || (struct.readUInt32LE(AT.unacked) > 0 && !isReceiverFull),
    isRepeating: probes > 1 || struct.readUInt8(AT.retransmits) > 0,
    ackedBytes: Number(struct.readBigUInt64LE(AT.acked)),
    roundTripMs: (struct.readUInt32LE(AT.rtt) + 4 * struct.readUInt32LE(AT.rttVariance)) / 1_000,
  };
}
