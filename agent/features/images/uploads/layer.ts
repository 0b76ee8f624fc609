/** Unpacks a layer of an upload, and finds its digest and the room that its files need. */
import { createHash } from 'node:crypto';
import { pipeline } from 'node:stream';
import { createGunzip, createZstdDecompress } from 'node:zlib';
import { readTarField, TAR_FIELDS, tarSplitter } from '../../../../protocol/base/formats/tar.ts';
import { firstLineOf } from '../../../base/system/error-text.ts';
import type { HardLinkCost } from './links.ts';
import type { ByteStream, SpooledFile } from './spool.ts';

const BLOCK = 512;
/** What a file system needs for a folder, or for the last block of a file. */
const ENTRY_BYTES = 4096;
/** The first bytes by which Docker tells a compressed layer, in hexadecimal. */
const GZIP = /^1f8b08/;
const ZSTD = /^(28b52ffd|5.2a4d18)/;
const COMPRESSED = [GZIP, ZSTD, /^425a68/, /^fd377a585a00/];
/**
 * Types of tar entries: files, long names and global headers; then links, devices, folders and the archive's
 * end.
 */
const WITH_CONTENT = ['0', '7', 'L', 'K', 'g'];
const WITHOUT_CONTENT = ['1', '2', '3', '4', '5', '6', '\0'];

const magicOf = (bytes: Uint8Array): string => Buffer.from(bytes.subarray(0, 6)).toString('hex');
const latin1 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');
const slashesIn = (bytes: Uint8Array): number => latin1(bytes).split('/').length - 1;
const typeOf = (headers: Uint8Array): string => latin1(headers.subarray(-BLOCK).subarray(...TAR_FIELDS.type));

/** Yields a layer as a plain tar. */
export async function* decompressLayer(file: SpooledFile): ByteStream {
  const { value: start } = await file.read()[Symbol.asyncIterator]().next();
  const magic = magicOf(start);
  if (!GZIP.test(magic) && !ZSTD.test(magic)) return yield* file.read();
  const unpack = GZIP.test(magic) ? createGunzip : createZstdDecompress;
  try {
    yield* pipeline(file.read(), unpack({ chunkSize: 256 * 1024 }), () => undefined);
  } catch (error) {
    throw new Error(`a layer cannot be unpacked (${firstLineOf(error)}): build the image again`);
  }
}

/**
 * True if every reader of tar files finds this size in the headers. A sparse file is larger on disk than it
 * says.
 */
function hasPlainSize(headers: Uint8Array, size: number): boolean {
  const fields = [headers, headers.subarray(-BLOCK)].map((header) =>
    latin1(header.subarray(...TAR_FIELDS.size)),
  );
  if (!fields.every((field) => /^ *[0-7]*[ \0]*$/.test(field))) return false;
  const records = latin1(headers.subarray(BLOCK, -BLOCK));
  const recorded = [...records.matchAll(/\d size=([^\n]{0,100})/g)].map(([, text]) => text);
  const sizes = [String(Number.parseInt(fields[1] ?? '', 8) || 0), ...recorded];
  if (records.includes('GNU.sparse.') || sizes.some((one) => one !== String(size))) return false;
  const type = typeOf(headers);
  // Behind a long name, Docker would apply the recorded size to the next entry.
  if (recorded.length > 0 && !/[0-7]/.test(type)) return false;
  return WITH_CONTENT.includes(type) || (size === 0 && WITHOUT_CONTENT.includes(type));
}

/** What a piece of a layer may create when it is unpacked. */
interface Created {
  /** files and folders */
  entries: number;
  diskBytes: number;
}

/** Returns a function that takes the next bytes of a layer. */
function entryCounter(copiedFor: HardLinkCost): (bytes: Uint8Array) => Created {
  const split = tarSplitter();
  let previous: string[] = [];
  let isInLongName = false;
  return (more) => {
    let count = 0;
    let copied = 0;
    for (const { name, size, bytes, isHeader } of split(more)) {
      if (!isHeader) {
        if (isInLongName) count += slashesIn(bytes);
        continue;
      }
      if (!hasPlainSize(bytes, size))
        throw new Error(
          'a layer is not a plain tar, or has a sparse file or a file of 8 GiB or more: push the image to a registry instead',
        );
      // Docker also creates the folders of a path that the layer does not list.
      const prefix = readTarField(bytes.subarray(-BLOCK), 'prefix');
      const path = `${prefix}/${name}`.split('/').filter((part) => part !== '');
      const firstNew = path.findIndex((part, at) => part !== previous[at]);
      count += firstNew < 0 ? 1 : path.length - firstNew;
      count += slashesIn(bytes.subarray(BLOCK, -BLOCK));
      copied += copiedFor(bytes, size);
      previous = path;
      isInLongName = typeOf(bytes) === 'L';
    }
    return { entries: count, diskBytes: more.length + copied + ENTRY_BYTES * count };
  };
}

/**
 * `count` gets the bytes of each piece of the tar and what they need on disk, and may throw to stop the
 * reading.
 */
export async function measureLayer(
  file: SpooledFile,
  copiedFor: HardLinkCost,
  count: (tarBytes: number, created: Created) => void,
): Promise<{ digest: string; size: number }> {
  const hash = createHash('sha256');
  const createdBy = entryCounter(copiedFor);
  let size = 0;
  let start = '';
  for await (const bytes of decompressLayer(file)) {
    if (size < BLOCK) start += magicOf(bytes);
    if (COMPRESSED.some((magic) => magic.test(start)))
      throw new Error(
        'a layer is compressed twice, or neither with gzip nor with zstd: build the image again',
      );
    count(bytes.length, createdBy(bytes));
    hash.update(bytes);
    size += bytes.length;
  }
  return { digest: `sha256:${hash.digest('hex')}`, size };
}
