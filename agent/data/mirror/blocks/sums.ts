/**
 * Files are compared in blocks, and read and sent in stripes of 16 blocks. The sums of a stripe are one
 * string.
 */
import { createCipheriv, randomBytes } from 'node:crypto';

export const MIRROR_BLOCK_BYTES = 65_536;
export const STRIPE_BLOCKS = 16;
export const STRIPE_BYTES = MIRROR_BLOCK_BYTES * STRIPE_BLOCKS;
export const CHECKSUM_CHARS = 16;
/** Stands for the sum of a block that takes no room and reads as zeros. */
export const HOLE_CHECKSUM = '-'.repeat(CHECKSUM_CHARS);
export const ZERO_BLOCK = Buffer.alloc(MIRROR_BLOCK_BYTES);

const IV = Buffer.alloc(12);

export const newChecksumKey = (): string => randomBytes(16).toString('hex');

/**
 * Returns 96 bits of the block's GMAC, which is several times faster than SHA-256. No container can read the
 * mirror's key, so none can make two blocks with one sum.
 */
export function blockChecksum(key: Buffer, block: Buffer): string {
  const cipher = createCipheriv('aes-128-gcm', key, IV).setAAD(block);
  cipher.final();
  return cipher.getAuthTag().toString('base64', 0, 12);
}

export const checksumAt = (sums: string | undefined, block: number): string =>
  sums?.slice(block * CHECKSUM_CHARS, (block + 1) * CHECKSUM_CHARS) || HOLE_CHECKSUM;

/** Counts the blocks that a file of this size has in a stripe. */
export const blocksInStripe = (size: number, stripe: number): number =>
  Math.max(0, Math.min(STRIPE_BLOCKS, Math.ceil((size - stripe * STRIPE_BYTES) / MIRROR_BLOCK_BYTES)));

export interface ChangedBlock {
  sum: string;
  /** offset in the file */
  at: number;
  length: number;
  /** the block took no room before */
  wasHole: boolean;
}

/** Lists the blocks of a stripe whose sums differ. */
export function changedBlocks(size: number, stripe: number, before?: string, after?: string): ChangedBlock[] {
  const blocks: ChangedBlock[] = [];
  for (let block = 0; block < blocksInStripe(size, stripe); block += 1) {
    const [former, sum] = [checksumAt(before, block), checksumAt(after, block)];
    const at = stripe * STRIPE_BYTES + block * MIRROR_BLOCK_BYTES;
    if (sum !== former)
      blocks.push({
        sum,
        at,
        length: Math.min(MIRROR_BLOCK_BYTES, size - at),
        wasHole: former === HOLE_CHECKSUM,
      });
  }
  return blocks;
}
