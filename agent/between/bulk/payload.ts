/**
 * The payload of a session on the link between two children: pieces with their length before them, and a
 * length of 0 at the end. Without that mark a killed sender would look like the end of the data (rule B3).
 */
import type { Duplex } from 'node:stream';
import { waitForStreamDrain } from '../../drivers/engine/writing.ts';

const HEADER_BYTES = 4;
const BROKEN = 'the connection broke';

/**
 * Resolves when the link can take more. An empty piece ends the payload. Drops the piece if the link is gone.
 */
export async function sendPayloadChunk(link: Duplex, bytes: Uint8Array): Promise<void> {
  if (!link.writable) return;
  const header = Buffer.allocUnsafe(HEADER_BYTES);
  header.writeUInt32BE(bytes.length);
  link.cork();
  link.write(header);
  link.write(bytes);
  link.uncork();
  if (link.writableNeedDrain) await waitForStreamDrain(link);
}

export const endPayload = (link: Duplex): Promise<void> => sendPayloadChunk(link, new Uint8Array());

/** Marks the end only if `source` has not thrown. */
export async function sendPayload(link: Duplex, source: AsyncIterable<Uint8Array>): Promise<void> {
  for await (const bytes of source) {
    if (!link.writable) throw new Error(BROKEN);
    if (bytes.length > 0) await sendPayloadChunk(link, bytes);
  }
  await endPayload(link);
}

/** Throws one line if the link ends before the payload. */
export async function* receivePayload(link: Duplex): AsyncGenerator<Buffer> {
  const header = Buffer.alloc(HEADER_BYTES);
  let [headerBytes, left] = [0, 0];
  try {
    for await (const chunk of link.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>)
      for (let at = 0; at < chunk.length;) {
        if (left > 0) {
          const bytes = chunk.subarray(at, at + left);
          at += bytes.length;
          left -= bytes.length;
          yield bytes;
          continue;
        }
        const copied = chunk.copy(header, headerBytes, at);
        at += copied;
        headerBytes = (headerBytes + copied) % HEADER_BYTES;
        if (headerBytes > 0) continue;
        left = header.readUInt32BE();
        if (left === 0) return;
      }
  } catch {
    // A reset means the same as an early end.
  }
  throw new Error(BROKEN);
}

/** The methods that every carrier has. */
export const bulkLinkMethods = (link: Duplex) => ({
  /** Sends what is written, and nothing more. */
  endLink: (): void => void link.end(),
  breakLink: (): void => void link.destroy(),
});
export type BulkLinkMethods = ReturnType<typeof bulkLinkMethods>;
