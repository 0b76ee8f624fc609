/** Files are compared in blocks, and read and sent in stripes of 16 blocks. The sums of a stripe are one string. */
import { createCipheriv, randomBytes } from 'node:crypto';

export const BLOCK = 65_536;
export const STRIPE_BLOCKS = 16;
export const STRIPE = BLOCK * STRIPE_BLOCKS;
export const SUM_CHARS = 16;
/** Stands for the sum of a block that takes no room and reads as zeros. */
export const HOLE = '-'.repeat(SUM_CHARS);
export const ZEROS = Buffer.alloc(BLOCK);

const IV = Buffer.alloc(12);

export const newKey = (): string => randomBytes(16).toString('hex');

/**
 * Returns 96 bits of the block's GMAC, which is several times faster than SHA-256. No container can read the mirror's
 * key, so none can make two blocks with one sum.
 */
export function sumOf(key: Buffer, block: Buffer): string {
  const cipher = createCipheriv('aes-128-gcm', key, IV).setAAD(block);
  cipher.final();
  return cipher.getAuthTag().toString('base64', 0, 12);
}

export const sumAt = (sums: string | undefined, block: number): string =>
  sums?.slice(block * SUM_CHARS, (block + 1) * SUM_CHARS) || HOLE;

/** Counts the blocks that a file of this size has in a stripe. */
export const blocksIn = (size: number, stripe: number): number =>
  Math.max(0, Math.min(STRIPE_BLOCKS, Math.ceil((size - stripe * STRIPE) / BLOCK)));

export interface Block {
  sum: string;
  /** offset in the file */
  at: number;
  length: number;
  /** the block took no room before */
  wasHole: boolean;
}

/** Lists the blocks of a stripe whose sums differ. */
export function changedBlocks(size: number, stripe: number, before?: string, after?: string): Block[] {
  const blocks: Block[] = [];
  for (let block = 0; block < blocksIn(size, stripe); block += 1) {
    const [former, sum] = [sumAt(before, block), sumAt(after, block)];
    const at = stripe * STRIPE + block * BLOCK;
    if (sum !== former)
      blocks.push({ sum, at, length: Math.min(BLOCK, size - at), wasHole: former === HOLE });
  }
  return blocks;
}
