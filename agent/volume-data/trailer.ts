/**
 * The trailer of a saved volume: 512 bytes after the tar, with the tar's length and checksum. Programs that read a
 * tar stop before the trailer. A truncated file has no trailer.
 */
import { createHash } from 'node:crypto';

const TRAILER_BYTES = 512;

export interface Sum {
  add(bytes: Uint8Array): void;
  /** the trailer for the bytes that were added */
  trailer(): Buffer;
}

export function startSum(): Sum {
  const hash = createHash('sha256');
  let length = 0;
  return {
    add(bytes) {
      hash.update(bytes);
      length += bytes.length;
    },
    trailer() {
      const end = Buffer.alloc(TRAILER_BYTES);
      end.write(`shoal volume 1\nbytes ${length}\nsha256 ${hash.digest('hex')}\n`);
      return end;
    },
  };
}

/** Separates streamed data from its trailer, and verifies the checksum. */
export interface Tail {
  /** returns the bytes that are certainly not part of the trailer */
  add(bytes: Uint8Array): Uint8Array;
  /** true if the length and checksum match the trailer */
  isWhole(): boolean;
}

export function startTail(): Tail {
  const sum = startSum();
  let end: Buffer = Buffer.alloc(0);
  return {
    add(bytes) {
      const all = Buffer.concat([end, bytes]);
      const cut = Math.max(0, all.length - TRAILER_BYTES);
      end = Buffer.from(all.subarray(cut));
      const data = all.subarray(0, cut);
      sum.add(data);
      return data;
    },
    isWhole: () => sum.trailer().equals(end),
  };
}
