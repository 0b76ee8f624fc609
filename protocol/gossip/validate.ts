/**
 * Turns untrusted bytes into a message, or into one line that explains the fault. All code beyond this
 * file works with checked data.
 */

import { type Message, type RowFingerprint, WIRE_VERSION } from '../base/message.ts';
import { decode, encode } from '../base/wire/codec.ts';
import {
  bytes,
  integer,
  list,
  object,
  oneOf,
  pair,
  refine,
  ShapeError,
  text,
  type Validator,
} from '../base/wire/shape.ts';
import { MAX_ROW_NAME, type Row } from '../rows/records/row.ts';

const word = integer(0, 0xffffffff);
const fingerprint: Validator<RowFingerprint> = pair(word, word);
const noSlash = refine(text(MAX_ROW_NAME), (read) => read !== '' && !read.includes('/'), "text without '/'");

const MAX_ROWS = 20_000;
const BUCKET_BYTES = 2048;

/** A row as it travels and is stored: a list takes about 60 bytes less than an object with names. */
type PackedRow = [string, string, string, string, number, number, number, Uint8Array, Uint8Array];

const packRow = (row: Row): PackedRow => [
  row.kind,
  row.id,
  row.group,
  row.origin,
  row.hlc,
  row.epoch,
  row.seq,
  row.body,
  row.sig,
];

const rowCheck =
  (maxBodyBytes: number): Validator<Row> =>
  (value, path) => {
    if (!Array.isArray(value) || value.length !== 9)
      throw new ShapeError(`${path}: expected a row of 9 fields`);
    return {
      kind: noSlash(value[0], `${path}.kind`),
      id: noSlash(value[1], `${path}.id`),
      group: noSlash(value[2], `${path}.group`),
      origin: noSlash(value[3], `${path}.origin`),
      hlc: integer()(value[4], `${path}.hlc`),
      epoch: integer()(value[5], `${path}.epoch`),
      seq: integer()(value[6], `${path}.seq`),
      body: bytes(0, maxBodyBytes)(value[7], `${path}.body`),
      sig: bytes(64, 64)(value[8], `${path}.sig`),
    };
  };

export const encodeRow = (row: Row): Uint8Array => encode(packRow(row));

/** Throws ShapeError or a decoding error. */
export const decodeRow = (stored: Uint8Array, maxBodyBytes: number): Row =>
  rowCheck(maxBodyBytes)(decode(stored), 'row');

export function encodeMessage(message: Message): Uint8Array {
  switch (message.type) {
    case 'rows':
      return encode([WIRE_VERSION, 'rows', message.how, message.rows.map((row) => packRow(row))]);
    case 'stored': {
      const { epoch, seqs, unopposed } = message;
      return encode([WIRE_VERSION, 'stored', epoch, seqs, ...(unopposed ? [unopposed] : [])]);
    }
    case 'buckets':
      return encode([WIRE_VERSION, 'buckets', bucketBytes(message.buckets)]);
    case 'held':
      return encode([WIRE_VERSION, 'held', message.buckets]);
    case 'want':
      return encode([WIRE_VERSION, 'want', message.prints]);
    case 'lease':
      return encode([WIRE_VERSION, 'lease', message.token, message.volumes]);
    case 'granted':
      return encode([WIRE_VERSION, 'granted', message.token, message.owned, message.clear]);
    case 'ping':
      return encode([WIRE_VERSION, 'ping', message.token]);
    case 'pong':
      return encode([WIRE_VERSION, 'pong', message.token, message.incarnation]);
  }
}

type Decoded = { message: Message } | { ignored: string } | { error: string };

/**
 * Decodes a message and never throws. Malformed bytes give an `error`; an unknown type or version gives
 * `ignored`.
 */
export function decodeMessage(
  data: Uint8Array,
  limits: { maxMessageBytes: number; maxBodyBytes: number },
): Decoded {
  if (data.length > limits.maxMessageBytes)
    return { error: `message of ${data.length} bytes is over the limit` };
  try {
    const parts = decode(data);
    if (!Array.isArray(parts)) return { error: 'message is not a list' };
    if (parts[0] !== WIRE_VERSION) return { ignored: `wire version ${wordOf(parts[0])}` };
    return readMessage(parts, limits.maxBodyBytes);
  } catch (error) {
    return { error: error instanceof Error ? error.message : 'unreadable message' };
  }
}

/** Names a version or type for the log. `String` would throw for an object with a field `toString`. */
const wordOf = (value: unknown): string => (typeof value === 'object' ? 'unknown' : String(value));

function readMessage(parts: unknown[], maxBodyBytes: number): Decoded {
  switch (parts[1]) {
    case 'rows': {
      const how = oneOf('flood', 'repair')(parts[2], 'how');
      return {
        message: { type: 'rows', how, rows: list(rowCheck(maxBodyBytes), MAX_ROWS)(parts[3], 'rows') },
      };
    }
    case 'stored': {
      const seqs = list(integer(), MAX_ROWS)(parts[3], 'seqs');
      const stored = { type: 'stored', epoch: integer()(parts[2], 'epoch'), seqs } as const;
      if (parts[4] === undefined) return { message: stored };
      return { message: { ...stored, unopposed: list(integer(), MAX_ROWS)(parts[4], 'unopposed') } };
    }
    case 'buckets':
      return { message: { type: 'buckets', buckets: readBuckets(parts[2]) } };
    case 'held':
      return { message: { type: 'held', buckets: list(heldBucket, 256)(parts[2], 'buckets') } };
    case 'want':
      return { message: { type: 'want', prints: list(fingerprint, MAX_ROWS)(parts[2], 'prints') } };
    case 'lease':
      return {
        message: { type: 'lease', token: integer()(parts[2], 'token'), volumes: names(parts[3], 'volumes') },
      };
    case 'granted': {
      const [owned, clear] = [names(parts[3], 'owned'), names(parts[4], 'clear')];
      return { message: { type: 'granted', token: integer()(parts[2], 'token'), owned, clear } };
    }
    case 'ping':
      return { message: { type: 'ping', token: integer()(parts[2], 'token') } };
    case 'pong': {
      const token = integer()(parts[2], 'token');
      return { message: { type: 'pong', token, incarnation: integer()(parts[3], 'incarnation') } };
    }
    default:
      return { ignored: `message type ${wordOf(parts[1])}` };
  }
}

const names = list(text(200), MAX_ROWS);
const heldBucket = object({ bucket: integer(0, 255), prints: list(fingerprint, MAX_ROWS) });

function bucketBytes(buckets: Uint32Array): Uint8Array {
  const out = new Uint8Array(BUCKET_BYTES);
  const view = new DataView(out.buffer);
  for (const [i, value] of buckets.entries()) view.setUint32(i * 4, value);
  return out;
}

function readBuckets(value: unknown): Uint32Array {
  const data = bytes(BUCKET_BYTES, BUCKET_BYTES)(value, 'buckets');
  const view = new DataView(data.buffer, data.byteOffset, data.byteLength);
  return Uint32Array.from({ length: BUCKET_BYTES / 4 }, (_, i) => view.getUint32(i * 4));
}
