/** Handles HTTP upgrades. Node does not read the body of an upgrade request, so this module reads it. */
import { type IncomingMessage, STATUS_CODES } from 'node:http';
import type { Duplex } from 'node:stream';
import type { Failure } from '../../../protocol/base/contract/errors.ts';
import { httpStatus } from '../../../protocol/base/failures/errors.ts';
import { BODY_TIMEOUT_MS } from './read-body.ts';

/**
 * Returns the body and the bytes after it. Throws a one-line error if the body is too long or does not come.
 */
export async function readUpgradeBody(
  message: IncomingMessage,
  socket: Duplex,
  head: Buffer,
  mostBytes: number,
): Promise<{ body: Buffer; rest: Buffer }> {
  const length = Number(message.headers['content-length'] ?? 0);
  if (!Number.isSafeInteger(length) || length < 0 || length > mostBytes)
    throw new Error(`request body is over ${mostBytes} bytes`);
  const late = setTimeout(() => socket.destroy(), BODY_TIMEOUT_MS);
  const chunks = [head];
  try {
    for (let held = head.length; held < length; held += chunks.at(-1)?.length ?? 0)
      chunks.push(await nextChunk(socket));
  } finally {
    clearTimeout(late);
  }
  const data = Buffer.concat(chunks);
  return { body: data.subarray(0, length), rest: data.subarray(length) };
}

function nextChunk(socket: Duplex): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const lost = (): void => reject(new Error('the connection ended in the middle of the request'));
    const ready = (): void => {
      const chunk: Buffer | null = socket.read();
      if (chunk === null) return;
      socket.off('readable', ready);
      socket.off('close', lost);
      socket.off('end', lost);
      resolve(chunk);
    };
    socket.on('readable', ready);
    socket.once('close', lost);
    socket.once('end', lost);
    ready();
  });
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
