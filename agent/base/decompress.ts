/** Recognises gzip and zstd by their first bytes, and decompresses them. Other data passes unchanged. */
import { pipeline, type Transform } from 'node:stream';
import { constants, createGunzip, createZstdDecompress } from 'node:zlib';

type Pieces = AsyncIterable<Buffer>;

const HEAD_BYTES = 10;
/** The first bytes of a zstd frame and of a skippable frame, in hex. */
const ZSTD = /^(28b52ffd|5.2a4d18)/;
/** `zstd --long=31` needs a larger window than the decoder allows by default. */
const ANY_WINDOW = { params: { [constants.ZSTD_d_windowLogMax]: 31 } };
const UNSUPPORTED = {
  xz: /^fd377a585a00/,
  bzip2: /^425a68..314159265359/,
  zip: /^504b0304/,
  lz4: /^04224d18/,
};

/** Throws one line for another kind of compression. */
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
  const [other] = Object.entries(UNSUPPORTED).find(([, begin]) => begin.test(magic)) ?? [];
  if (other)
    throw new Error(
      `the data is compressed with ${other}: use a tar archive, plain or compressed with gzip or zstd`,
    );
  if (magic.startsWith('1f8b08')) yield* through(all(), createGunzip(), 'gzip');
  else if (ZSTD.test(magic)) yield* through(byFrames(all()), createZstdDecompress(ANY_WINDOW), 'zstd');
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

/** The last three bytes of the two magic numbers. */
const FRAME_MARKS = [Buffer.from('b52ffd', 'hex'), Buffer.from('2a4d18', 'hex')];

/**
 * Cuts the pieces wherever a frame may begin. Node's decoder stops at the end of a frame that is not the end
 * of a piece, and `pzstd` writes many frames.
 */
async function* byFrames(input: Pieces): Pieces {
  let left = Buffer.alloc(0);
  for await (const piece of input) {
    left = Buffer.concat([left, piece]);
    for (;;) {
      const starts = FRAME_MARKS.map((mark) => left.indexOf(mark, 2) - 1).filter((at) => at > 0);
      // The last three bytes may be the beginning of a magic number.
      const cut = Math.min(...starts, left.length - 3);
      if (cut <= 0) break;
      yield left.subarray(0, cut);
      left = left.subarray(cut);
    }
  }
  yield left;
}
