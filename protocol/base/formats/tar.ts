/**
 * Reads the fields of tar headers, and splits an archive into its files as it streams through, without
 * changing a byte.
 */

/**
 * A part of one file: all its headers, or some of its content with the padding. The archive's end counts as
 * files without a name.
 */
interface TarPiece {
  name: string;
  size: number;
  bytes: Uint8Array;
  isHeader: boolean;
}

export const TAR_BLOCK_BYTES = 512;
const MAX_PAX_BYTES = 1024 * 1024;

/** Reads bytes as Latin-1 text, up to the first zero byte. */
export function readTarText(bytes: Uint8Array): string {
  const end = bytes.indexOf(0);
  return Array.from(end < 0 ? bytes : bytes.subarray(0, end), (byte) => String.fromCharCode(byte)).join('');
}

export const paddedTarSize = (size: number): number => Math.ceil(size / TAR_BLOCK_BYTES) * TAR_BLOCK_BYTES;

/** Where each field of a header begins and ends. */
export const TAR_FIELDS = {
  name: [0, 100],
  size: [124, 136],
  checksum: [148, 156],
  type: [156, 157],
  link: [157, 257],
  magic: [257, 263],
  prefix: [345, 500],
} as const;
export type TarField = keyof typeof TAR_FIELDS;

export const readTarField = (header: Uint8Array, field: TarField): string =>
  readTarText(header.subarray(...TAR_FIELDS[field]));

/** Sizes from 8 GiB on are binary, or are given in a PAX header. A damaged field gives NaN or less than 0. */
export function readTarSize(header: Uint8Array): number {
  const field = header.subarray(...TAR_FIELDS.size);
  return field[0] === 0x80
    ? field.subarray(1).reduce((sum, byte) => sum * 256 + byte, 0)
    : Number.parseInt(readTarText(field).trim() || '0', 8);
}

const sizeIn = (header: Uint8Array): number => Math.max(0, readTarSize(header) || 0);

/** Returns the length of a file's headers. A PAX header has records and the ordinary header behind it. */
function headersLength(first: Uint8Array): number {
  if (readTarField(first, 'type') !== 'x') return TAR_BLOCK_BYTES;
  if (sizeIn(first) > MAX_PAX_BYTES) throw new Error('the archive has an oversized header');
  return paddedTarSize(sizeIn(first)) + 2 * TAR_BLOCK_BYTES;
}

function fileOf(headers: Uint8Array): { name: string; size: number } {
  const header = headers.subarray(-TAR_BLOCK_BYTES);
  const records = readTarText(headers.subarray(TAR_BLOCK_BYTES, -TAR_BLOCK_BYTES));
  const size = Number(/^\d+ size=(\d+)$/m.exec(records)?.[1] ?? sizeIn(header));
  return { name: readTarField(header, 'name'), size };
}

/** Returns a function that takes the next bytes of the archive. */
export function tarSplitter(): (bytes: Uint8Array) => Iterable<TarPiece> {
  let file = { name: '', size: 0 };
  let left = 0;
  let headers = new Uint8Array(TAR_BLOCK_BYTES);
  let filled = 0;
  return function* (more) {
    for (let at = 0; at < more.length;) {
      const bytes = more.subarray(at, at + (left || headers.length - filled));
      at += bytes.length;
      if (left > 0) {
        left -= bytes.length;
        yield { ...file, bytes, isHeader: false };
        continue;
      }
      headers.set(bytes, filled);
      filled += bytes.length;
      if (filled === TAR_BLOCK_BYTES && headersLength(headers) > TAR_BLOCK_BYTES) {
        const longer = new Uint8Array(headersLength(headers));
        longer.set(headers);
        headers = longer;
      }
      if (filled < headers.length) continue;
      file = fileOf(headers);
      left = paddedTarSize(file.size);
      yield { ...file, bytes: headers, isHeader: true };
      headers = new Uint8Array(TAR_BLOCK_BYTES);
      filled = 0;
    }
  };
}
