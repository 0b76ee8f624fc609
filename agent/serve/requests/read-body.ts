/** Reads the body of a request, with a size limit and a timeout. */
import type { IncomingMessage } from 'node:http';
import { ApiError } from '../../base/api-error.ts';
import { MAX_BODY_BYTES } from '../../between/operations/own-routes.ts';

const BODY_TIMEOUT_MS = 30_000;

export async function readBodyBytes(message: IncomingMessage, mostBytes = MAX_BODY_BYTES): Promise<Buffer> {
  const late = setTimeout(() => message.destroy(), BODY_TIMEOUT_MS);
  const chunks: Buffer[] = [];
  let size = 0;
  try {
    for await (const chunk of message) {
      size += chunk.length;
      if (size > mostBytes) throw new ApiError('BAD_REQUEST', `request body is over ${mostBytes} bytes`);
      chunks.push(chunk);
    }
  } finally {
    clearTimeout(late);
  }
  return Buffer.concat(chunks);
}

export function parseJson(body: Buffer): unknown {
  if (body.length === 0) return undefined;
  try {
    return JSON.parse(body.toString('utf8'));
  } catch {
    throw new ApiError('BAD_REQUEST', 'request body is not JSON');
  }
}
