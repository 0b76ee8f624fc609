/** Recognises gzip and zstd by their first bytes, and decompresses them. Other data passes unchanged. */
import { pipeline, type Transform } from 'node:stream';
import { constants, createGunzip, createZstdDecompress } from 'node:zlib';

type Pieces = AsyncIterable<Buffer>;

const HEAD_BYTES = 4;
/** The first bytes of a zstd frame and of a skippable frame, in hex. */
const ZSTD = /^(28b52ffd|5.2a4d18)/;
/** `zstd --long=31` needs a larger window than the decoder allows by default. */
const ANY_WINDOW = { params: { [constants.ZSTD_d_windowLogMax]: 31 } };

export async function* decompressed(input: Pieces): Pieces {
  const rest = input[Symbol.asyncIterator]();
  let head = Buffer.alloc(0);
  while (head.length < HEAD_BYTES) {
    const { done, value } = await rest.next();
    if (done) break;
    head = Buffer.concat([head, value]);
  }
  async function* all(): Pieces {
    yield head;
    yield* { [Symbol.asyncIterator]: () => rest };
  }
  const magic = head.toString('hex', 0, HEAD_BYTES);
  if (magic.startsWith('1f8b08')) yield* through(all(), createGunzip(), 'gzip');
  else if (ZSTD.test(magic)) yield* through(all(), createZstdDecompress(ANY_WINDOW), 'zstd');
  else yield* all();
}

async function* through(input: Pieces, decoder: Transform, name: string): Pieces {
  try {
    // The decoder reports every error of the pipeline to its reader.
    yield* pipeline(input, decoder, () => undefined);
  } catch (error) {
    throw new Error(`the data is truncated or damaged (${name}: ${(error as Error).message})`);
  }
}
