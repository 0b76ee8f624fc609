import { readFile } from 'node:fs/promises';

/** The page size to assume if the kernel does not report it. Some kernels for arm64 use 16 or 64 KiB. */
const USUAL = 4_096;
/** size of an entry in the auxiliary vector: a key and a value of 64 bits each */
const PAIR_BYTES = 16;
const PAGE_SIZE_KEY = 6n;

let known: number | undefined;

export async function readPageSize(): Promise<number> {
  known ??= parsePageSize(await readFile('/proc/self/auxv').catch(() => Buffer.alloc(0)));
  return known;
}

export function parsePageSize(notes: Buffer): number {
  for (let at = 0; at + PAIR_BYTES <= notes.length; at += PAIR_BYTES)
    if (notes.readBigUInt64LE(at) === PAGE_SIZE_KEY) return Number(notes.readBigUInt64LE(at + 8));
  return USUAL;
}
