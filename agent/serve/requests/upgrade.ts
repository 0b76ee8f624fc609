/** Reads the body of a request for an HTTP upgrade, or refuses the request. */
import { type IncomingMessage, STATUS_CODES } from 'node:http';
import type { Duplex } from 'node:stream';
import type { Failure } from '../../../protocol/base/contract/errors.ts';
import { httpStatus } from '../../../protocol/base/failures/errors.ts';
import { takeBuffered } from '../../base/system/buffered.ts';
import { readBodyBytes } from './read-body.ts';

/**
 * Returns the body and the bytes after it. All later bytes come from `message.socket`. Throws if the body is
 * too long or does not come.
 */
export async function readUpgradeBody(
  message: IncomingMessage,
  stream: Duplex,
  head: Buffer,
): Promise<{ body: Buffer; rest: Buffer }> {
  const { socket } = message;
  const body = await readBodyBytes(message);
  if (stream === socket) return { body, rest: head };
  // If the body arrives after the headers, Node wraps the socket in another stream. A file copy passes the
  // socket itself to a child process, so the wrapper must stop reading from it.
  const rest = takeBuffered(stream);
  socket.pause().removeAllListeners('data');
  // Node may have stopped the socket for a large body. An empty chunk makes it start a new read.
  socket.push(Buffer.alloc(0));
  return { body, rest };
}

export function refuseUpgrade(socket: Duplex, error: Failure): void {
  const status = httpStatus(error.code);
  const body = `${JSON.stringify({ error })}\n`;
  const head = [
    `HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}`,
    'content-type: application/json',
    `content-length: ${Buffer.byteLength(body)}`,
    'connection: close',
  ];
  socket.end(`${head.join('\r\n')}\r\n\r\n${body}`);
}
