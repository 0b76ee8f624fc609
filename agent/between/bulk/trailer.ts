/**
 * The trailer of a saved volume: 512 bytes after the tar, with the tar's length and checksum. Programs that
 * read a tar stop before the trailer. A truncated file has no trailer.
 */
import { createHash } from 'node:crypto';

const BLOCK_BYTES = 512;
const TRAILER_BYTES = BLOCK_BYTES;
const ZEROS = Buffer.alloc(4_096);

export interface TrailerBuilder {
  add(bytes: Uint8Array): void;
  /** the trailer for the bytes that were added */
  trailer(): Buffer;
}

export function createTrailerBuilder(): TrailerBuilder {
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

/**
 * Ends the output of a backup that has failed. Otherwise a restore could take that output for a plain tar.
 */
export const FAILED_BACKUP_TRAILER = Buffer.from('shoal volume: this backup has failed\n');

/** Splits the trailer off streamed data, and checks how the data ends. */
export interface TrailerVerifier {
  /** returns the bytes that are certainly not part of the trailer */
  add(bytes: Uint8Array): Uint8Array;
  length(): number;
  /** true if the data ends with a trailer that matches its length and checksum */
  isWhole(): boolean;
  /**
   * true if two or more whole blocks of zeros, and nothing else, follow from this block on, as at the end of
   * a plain tar
   */
  isZeroFrom(block: number): boolean;
}

/**
 * Returns the length without the zeros at the end. Databases have long runs of zeros, so native code skips
 * most of them.
 */
function lengthBeforeZeros(bytes: Uint8Array): number {
  let end = bytes.length;
  while (end >= ZEROS.length && ZEROS.equals(bytes.subarray(end - ZEROS.length, end))) end -= ZEROS.length;
  while (end > 0 && bytes[end - 1] === 0) end -= 1;
  return end;
}

export function createTrailerVerifier(): TrailerVerifier {
  const sum = createTrailerBuilder();
  let end: Buffer = Buffer.alloc(0);
  let length = 0;
  let zerosFrom = 0;
  return {
    add(bytes) {
      const filled = lengthBeforeZeros(bytes);
      if (filled > 0) zerosFrom = length + filled;
      length += bytes.length;
      const all = Buffer.concat([end, bytes]);
      const cut = Math.max(0, all.length - TRAILER_BYTES);
      end = Buffer.from(all.subarray(cut));
      const data = all.subarray(0, cut);
      sum.add(data);
      return data;
    },
    length: () => length,
    isWhole: () => sum.trailer().equals(end),
    isZeroFrom: (block) =>
      zerosFrom <= block * BLOCK_BYTES && length % BLOCK_BYTES === 0 && length >= (block + 2) * BLOCK_BYTES,
  };
}
