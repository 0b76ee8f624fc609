/**
 * Reads and writes the headers of tar entries (ustar, GNU and PAX). Names are bytes, held as Latin-1 text.
 */

import {
  paddedTarSize,
  readTarField,
  readTarSize,
  TAR_BLOCK_BYTES,
  TAR_FIELDS,
  type TarField,
} from '../../../protocol/base/formats/tar.ts';

/** Limit for long names and extended attributes, as in Docker's reader. */
const MAX_EXTENDED_BYTES = 1024 * 1024;

/** Reads at least one byte and at most `most`. */
export type ReadBytes = (most: number) => Promise<Buffer>;

export interface Entry {
  block: Buffer;
  name: string;
  link: string;
  isHardLink: boolean;
  /** bytes of content after the header */
  size: number;
  /** PAX records */
  records: Map<string, string>;
}

const [PAX, GLOBAL_PAX, LONG_NAME, LONG_LINK] = ['x', 'g', 'L', 'K'];
/** The tar of macOS stores the name of a sparse file in this record. */
const SPARSE_NAME = 'GNU.sparse.name';

const untilZero = (text: string): string => text.split('\0', 1)[0] ?? '';
/** GNU's format uses the place of the prefix for other values. */
const hasPrefix = (block: Buffer): boolean => readTarField(block, 'magic') === 'ustar';

function write(block: Buffer, field: TarField, text: string): void {
  const [start, end] = TAR_FIELDS[field];
  block.fill(0, start, end).write(text, start, end - start, 'latin1');
}

async function exactly(take: ReadBytes, bytes: number): Promise<Buffer> {
  const whole = Buffer.alloc(bytes);
  for (let at = 0; at < bytes;) at += (await take(bytes - at)).copy(whole, at);
  return whole;
}

const damaged = (): Error => new Error('the tar has a damaged header');

/** Reads records of the form `LENGTH KEY=VALUE\n`. */
function* recordsIn(text: string): Generator<[string, string]> {
  for (let at = 0; at < text.length;) {
    const [head, length, key = ''] = /^(\d+) ([^=]+)=/.exec(text.slice(at)) ?? [];
    if (!head || Number(length) <= head.length) throw damaged();
    yield [key, text.slice(at + head.length, at + Number(length) - 1)];
    at += Number(length);
  }
}

function recordText([key, value]: [string, string]): string {
  const rest = ` ${key}=${value}\n`;
  // The length includes its own digits.
  return `${rest.length + String(rest.length + String(rest.length).length).length}${rest}`;
}

/** Reads all headers of the next entry; null at the end of the tar. */
export async function readEntry(take: ReadBytes): Promise<Entry | null> {
  const extended = new Map<string, string>();
  for (;;) {
    const block = await exactly(take, TAR_BLOCK_BYTES);
    if (block.every((byte) => byte === 0)) return null;
    const [type, size] = [readTarField(block, 'type'), readTarSize(block)];
    if (![PAX, GLOBAL_PAX, LONG_NAME, LONG_LINK].includes(type)) return entryOf(block, extended);
    if (!(size >= 0 && size <= MAX_EXTENDED_BYTES)) throw damaged();
    extended.set(type, (await exactly(take, paddedTarSize(size))).toString('latin1', 0, size));
  }
}

function entryOf(block: Buffer, extended: ReadonlyMap<string, string>): Entry {
  const records = new Map(recordsIn(extended.get(PAX) ?? ''));
  const type = readTarField(block, 'type');
  const prefix = hasPrefix(block) ? readTarField(block, 'prefix') : '';
  const short = `${prefix && `${prefix}/`}${readTarField(block, 'name')}`;
  const name = records.get(SPARSE_NAME) ?? records.get('path') ?? extended.get(LONG_NAME) ?? short;
  const link = records.get('linkpath') ?? extended.get(LONG_LINK) ?? readTarField(block, 'link');
  // Links, devices, folders and pipes have no content.
  const size = /[1-6]/.test(type) ? 0 : Number(records.get('size') ?? readTarSize(block));
  if (!Number.isSafeInteger(size) || size < 0) throw damaged();
  return { block, name: untilZero(name), link: untilZero(link), isHardLink: type === '1', size, records };
}

function sealed(block: Buffer): Buffer {
  const sum = block.fill(' ', ...TAR_FIELDS.checksum).reduce((all, byte) => all + byte, 0);
  write(block, 'checksum', `${sum.toString(8).padStart(6, '0')}\0 `);
  return block;
}

function extendedHeader(type: string, text: string): Buffer {
  const whole = Buffer.alloc(TAR_BLOCK_BYTES + paddedTarSize(text.length));
  write(whole, 'name', type === PAX ? 'PaxHeader' : '././@LongLink');
  write(whole, 'size', text.length.toString(8).padStart(11, '0'));
  write(whole, 'type', type);
  whole.write(type === PAX ? 'ustar\x0000' : 'ustar  ', TAR_FIELDS.magic[0], 'latin1');
  whole.write(text, TAR_BLOCK_BYTES, 'latin1');
  sealed(whole.subarray(0, TAR_BLOCK_BYTES));
  return whole;
}

/** Long names get GNU's headers, since a name in a PAX record must be UTF-8. */
export function headersOf({ block, name, link, records }: Entry): Buffer {
  const kept = new Map([...records].filter(([key]) => key !== 'path' && key !== 'linkpath'));
  if (kept.has(SPARSE_NAME)) kept.set(SPARSE_NAME, name);
  const own = Buffer.from(block);
  write(own, 'name', name);
  write(own, 'link', link);
  if (hasPrefix(own)) write(own, 'prefix', '');
  return Buffer.concat([
    ...(kept.size > 0 ? [extendedHeader(PAX, [...kept].map(recordText).join(''))] : []),
    ...(link.length > TAR_FIELDS.name[1] ? [extendedHeader(LONG_LINK, `${link}\0`)] : []),
    ...(name.length > TAR_FIELDS.name[1] ? [extendedHeader(LONG_NAME, `${name}\0`)] : []),
    sealed(own),
  ]);
}
