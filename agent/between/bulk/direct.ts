/**
 * Lets the two agents of a call agree on a separate TCP connection, and on a key for this connection alone
 * (rule B1).
 */
import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import { encode } from '../../../protocol/base/wire/codec.ts';
import { bytes, flag, object } from '../../../protocol/base/wire/shape.ts';
import { settledWithin } from '../../base/waiting.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import { BULK_TICKET_BYTES, type BulkConnector } from '../../drivers/mesh/second-connection.ts';
import { receiveMessage } from '../calls/opening.ts';
import type { TlsPsk } from './tls.ts';

export interface DirectConnection {
  socket: Socket;
  secret: TlsPsk;
}

const KEY_BYTES = 32;
/** Longest time between the dialler's report that it is connected and the arrival of its ticket. */
const ARRIVAL_MS = 2_000;

const offer = object({
  ticket: bytes(BULK_TICKET_BYTES, BULK_TICKET_BYTES),
  key: bytes(KEY_BYTES, KEY_BYTES),
});
const outcome = object({ isConnected: flag });

/** Both hosts get the same result. Null: there is no such connection. Rejects if the call breaks. */
export async function openDirectConnection(stream: CallStream): Promise<DirectConnection | null> {
  const { second } = stream;
  if (!second) return null;
  return 'dial' in second ? dial(stream, second) : listen(stream, second);
}

const isConnected = async (stream: CallStream): Promise<boolean> =>
  outcome(await receiveMessage(stream), 'outcome').isConnected;

async function dial(
  stream: CallStream,
  second: Extract<BulkConnector, { dial: unknown }>,
): Promise<DirectConnection | null> {
  const { ticket, key } = offer(await receiveMessage(stream), 'offer');
  const socket = await second.dial(ticket);
  let direct: DirectConnection | null = null;
  try {
    await stream.write(encode({ isConnected: socket !== null }));
    if ((await isConnected(stream)) && socket) direct = { socket, secret: { key, isServer: true } };
    return direct;
  } finally {
    if (!direct) socket?.destroy();
  }
}

/**
 * The listening host decides last, since only it knows that the connection has reached the right program. Its
 * child begins the TLS handshake, because its agent reads the socket until that child starts, and would
 * swallow earlier bytes.
 */
async function listen(
  stream: CallStream,
  second: Extract<BulkConnector, { expect: unknown }>,
): Promise<DirectConnection | null> {
  const [ticket, key] = [randomBytes(BULK_TICKET_BYTES), randomBytes(KEY_BYTES)];
  const { arrival, forget } = second.expect(ticket);
  let direct: DirectConnection | null = null;
  try {
    await stream.write(encode({ ticket, key }));
    const hasArrived =
      (await isConnected(stream)) && (await settledWithin(arrival, ARRIVAL_MS, { ref: false }));
    await stream.write(encode({ isConnected: hasArrived }));
    if (hasArrived) direct = { socket: await arrival, secret: { key, isServer: false } };
    return direct;
  } finally {
    forget();
    if (!direct) void arrival.then((socket) => socket.destroy());
  }
}
