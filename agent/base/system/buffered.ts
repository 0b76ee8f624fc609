import type { Readable } from 'node:stream';

/** Takes all bytes that a stream has buffered. Without a size, `read` returns only the first chunk. */
export const takeBuffered = (stream: Readable): Buffer =>
  stream.read(stream.readableLength) ?? Buffer.alloc(0);
