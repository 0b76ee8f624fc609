/** Unpacks an archive into an empty folder, and proves that the archive was complete. */
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { decompressed } from '../../base/decompress.ts';
import { createTrailerVerifier } from '../../between/bulk/trailer.ts';
import { waitForStreamDrain } from '../../drivers/engine/writing.ts';
import { spawnTarExtract } from './tar.ts';

const DAMAGED = 'the data is truncated or damaged';

interface Listing {
  /** the archive has an entry for its top folder, `./` */
  hasRoot: boolean;
  /** number of the block at which the end-of-archive marker begins */
  endBlock?: number;
}

/**
 * Throws a one-line error unless all files have arrived. A backup proves that by its trailer. Any other tar
 * proves it by its end-of-archive marker, and is taken only with `mayBePlain`.
 */
export async function unpackArchive(
  input: AsyncIterable<Buffer>,
  folder: string,
  mayBePlain: boolean,
): Promise<Listing> {
  const { child, done } = spawnTarExtract(folder);
  const listing = readListing(child.stdout);
  const tail = createTrailerVerifier();
  let hasFailed = false;
  const ended = done.catch(() => {
    hasFailed = true;
  });
  try {
    for await (const bytes of decompressed(input)) {
      if (hasFailed) break;
      tail.add(bytes);
      if (child.stdin.writable && !child.stdin.write(bytes)) await waitForStreamDrain(child.stdin);
    }
    child.stdin.end();
    await done.catch((error: Error) => {
      throw new Error(explain(error.message, tail.length()));
    });
  } finally {
    // The caller deletes the folder next, so tar must have stopped writing.
    child.kill('SIGKILL');
    await ended;
  }
  const { hasRoot, endBlock } = await listing;
  if (endBlock === 0) throw new Error('the archive has no files');
  if (tail.isWhole() || (mayBePlain && endBlock !== undefined && tail.isZeroFrom(endBlock)))
    return { hasRoot };
  throw new Error(DAMAGED);
}

function explain(said: string, bytes: number): string {
  if (bytes === 0) return 'there is no data';
  if (/does not look like a tar|Archive is compressed/.test(said))
    return 'the data is not a tar archive, either plain or compressed with gzip or zstd';
  if (said.includes("contains '..'"))
    return 'the archive has a path with `..`, which could point outside the volume';
  return /Unexpected EOF|Unaligned block|Skipping to next header/.test(said) ? DAMAGED : said;
}

async function readListing(output: Readable): Promise<Listing> {
  const listing: Listing = { hasRoot: false };
  for await (const line of createInterface({ input: output })) {
    const [, block, name] = /^block (\d+): (.*)$/.exec(line) ?? [];
    if (name === './' || name === '.') listing.hasRoot = true;
    // Only the last line counts, since a file may have any name.
    if (name === '** Block of NULs **') listing.endBlock = Number(block);
    else delete listing.endBlock;
  }
  return listing;
}
