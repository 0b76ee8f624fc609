/** Frames DNS messages for TCP: each follows its length in two bytes (RFC 1035 4.2.2). */

const LENGTH_BYTES = 2;

export function frameDnsMessage(message: Uint8Array): Buffer {
  const framed = Buffer.allocUnsafe(LENGTH_BYTES + message.length);
  framed.writeUInt16BE(message.length);
  framed.set(message, LENGTH_BYTES);
  return framed;
}

/**
 * Collects chunks and passes whole messages to `take`. False: the stream is not DNS (a length of 0 or over
 * `longest`), so close the connection. While `isFull`, the remaining bytes are buffered; pass an empty chunk
 * to resume.
 */
export function createDnsDeframer(
  take: (message: Buffer) => void,
  { longest = 0xffff, isFull = () => false }: { longest?: number; isFull?: () => boolean } = {},
): (chunk: Buffer) => boolean {
  let pending: Buffer = Buffer.alloc(0);
  return (chunk) => {
    const bytes = pending.length === 0 ? chunk : Buffer.concat([pending, chunk]);
    let at = 0;
    while (at + LENGTH_BYTES <= bytes.length && !isFull()) {
      const length = bytes.readUInt16BE(at);
      if (length === 0 || length > longest) return false;
      const end = at + LENGTH_BYTES + length;
      if (end > bytes.length) break;
      take(bytes.subarray(at + LENGTH_BYTES, end));
      at = end;
    }
    pending = Buffer.from(bytes.subarray(at));
    return true;
  };
}
