/**
 * Gives the parsers what strangers may send: any value as a body, any bytes as a message or a stored row.
 * Nothing may throw an unexpected error.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Message } from '../../protocol/base/message.ts';
import { encode } from '../../protocol/base/wire/codec.ts';
import { ShapeError } from '../../protocol/base/wire/shape.ts';
import { decodeMessage, decodeRow, encodeMessage, encodeRow } from '../../protocol/gossip/validate.ts';
import { RECORD_KINDS } from '../../protocol/rows/records/index.ts';
import type { RecordKind } from '../../protocol/rows/records/kind.ts';
import { mergeRow } from '../../protocol/rows/records/merge.ts';
import type { Row } from '../../protocol/rows/records/row.ts';
import { createTable } from '../../protocol/rows/records/table.ts';
import { type KindRows, ROWS } from './bodies.ts';
import { ALL_KINDS, wildRows } from './rows.ts';

const RUNS = Number(process.env.LAW_RUNS ?? 200) * 5;
const LIMITS = { maxMessageBytes: 100_000, maxBodyBytes: 10_000 };

const anything = fc.anything({
  withBigInt: true,
  withDate: true,
  withMap: true,
  withNullPrototype: true,
  withTypedArray: true,
});

/** A valid body in which one field, at any depth, is replaced by any value. */
const spoilt = (body: fc.Arbitrary<unknown>): fc.Arbitrary<unknown> =>
  fc
    .tuple(body, anything, fc.nat(), fc.nat())
    .map(([value, other, pick, depth]) => replaceAt(value, other, pick, depth % 3));

function replaceAt(value: unknown, other: unknown, pick: number, depth: number): unknown {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return other;
  const keys = Object.keys(value);
  const key = keys[pick % Math.max(1, keys.length)];
  if (key === undefined) return other;
  const inner = depth === 0 ? other : replaceAt(Reflect.get(value, key), other, pick, depth - 1);
  return Array.isArray(value) ? value.with(Number(key), inner) : { ...value, [key]: inner };
}

async function refusesCleanly(
  parse: (value: unknown, path: string) => unknown,
  values: fc.Arbitrary<unknown>,
): Promise<void> {
  await fc.assert(
    fc.property(values, (value) => {
      try {
        parse(value, '');
      } catch (error) {
        if (!(error instanceof ShapeError)) throw new Error(`not a ShapeError: ${String(error)}`);
      }
    }),
    { numRuns: RUNS },
  );
}

test.each(ALL_KINDS)('a body of kind %s is read, or refused with a ShapeError', async (kind) => {
  const { parse }: RecordKind<unknown> = RECORD_KINDS[kind];
  const { body }: KindRows<unknown> = ROWS[kind];
  await refusesCleanly(parse, fc.oneof(anything, spoilt(body)));
});

test('a kind that does not check what it reads is noticed', async () => {
  const trusting = (value: unknown): unknown => Reflect.get(Object(value), 'address').length;
  const cause = expect.objectContaining({ message: expect.stringContaining('not a ShapeError: TypeError') });
  await expect(refusesCleanly(trusting, fc.oneof(anything, spoilt(ROWS.host.body)))).rejects.toThrow(
    expect.objectContaining({ cause }),
  );
});

test('a row with any kind, key and body is held, void or refused', async () => {
  const word = fc.oneof(
    fc.string({ maxLength: 30 }),
    fc.constantFrom('', '__proto__', 'toString', 'label.', '.', '|'),
  );
  const row = fc.record({
    kind: fc.oneof(fc.constantFrom(...ALL_KINDS), word),
    id: word,
    group: word,
    origin: word,
    hlc: fc.maxSafeNat(),
    epoch: fc.maxSafeNat(),
    seq: fc.maxSafeNat(),
    body: fc.oneof(fc.uint8Array({ maxLength: 40 }), fc.constant(encode({})), fc.constant(encode(null))),
    sig: fc.uint8Array({ minLength: 64, maxLength: 64 }),
  });
  await fc.assert(
    fc.property(fc.array(row, { maxLength: 5 }), (rows) => {
      const table = createTable();
      for (const one of rows)
        expect(['held', 'known', 'void', 'refused']).toContain(mergeRow(table, one).outcome);
    }),
    { numRuns: RUNS },
  );
});

const print = fc.tuple(fc.nat(), fc.nat());
const messages: fc.Arbitrary<Message> = fc.oneof(
  wildRows(ALL_KINDS, 3).map((rows): Message => ({ type: 'rows', how: 'flood', rows })),
  fc.array(fc.nat()).map((seqs): Message => ({ type: 'stored', epoch: 1, seqs })),
  fc
    .uint32Array({ minLength: 512, maxLength: 512 })
    .map((buckets): Message => ({ type: 'buckets', buckets })),
  fc.array(print).map((prints): Message => ({ type: 'held', buckets: [{ bucket: 7, prints }] })),
  fc.array(print).map((prints): Message => ({ type: 'want', prints })),
  fc.nat().map((token): Message => ({ type: 'ping', token })),
);

/** Bytes of which a few are overwritten, and which may be shorter. */
const mutated = (bytes: fc.Arbitrary<Uint8Array>): fc.Arbitrary<Uint8Array> =>
  fc
    .tuple(
      bytes,
      fc.array(fc.tuple(fc.nat(), fc.integer({ min: 0, max: 255 })), { maxLength: 4 }),
      fc.nat(),
      fc.boolean(),
    )
    .map(([source, writes, length, isCut]) => {
      const out = isCut ? source.slice(0, length % (source.length + 1)) : source.slice();
      for (const [at, value] of writes) if (out.length > 0) out[at % out.length] = value;
      return out;
    });

const garbage = fc.uint8Array({ maxLength: 300 });

test('a message is the same after encoding and decoding', async () => {
  await fc.assert(
    fc.property(messages, (message) => {
      expect(decodeMessage(encodeMessage(message), LIMITS)).toEqual({ message });
    }),
    { numRuns: RUNS / 5 },
  );
});

test('bytes that are no message give an error and no exception', async () => {
  await fc.assert(
    fc.property(fc.oneof(garbage, mutated(messages.map(encodeMessage))), (bytes) => {
      const decoded = decodeMessage(bytes, LIMITS);
      expect(Object.keys(decoded)).toHaveLength(1);
    }),
    { numRuns: RUNS },
  );
});

test('a message over the size limit is refused before it is decoded', () => {
  const bytes = encodeMessage({ type: 'ping', token: 1 });
  expect(decodeMessage(bytes, { ...LIMITS, maxMessageBytes: bytes.length - 1 })).toHaveProperty('error');
});

test('a stored row is the same after decoding, and damaged bytes are refused with a plain Error', async () => {
  const rows: fc.Arbitrary<Row> = wildRows(ALL_KINDS, 1).map(([row]) => row!);
  await fc.assert(
    fc.property(rows, mutated(rows.map(encodeRow)), garbage, (row, spoiltBytes, other) => {
      expect(decodeRow(encodeRow(row), LIMITS.maxBodyBytes)).toEqual(row);
      for (const bytes of [spoiltBytes, other]) {
        try {
          decodeRow(bytes, LIMITS.maxBodyBytes);
        } catch (error) {
          // A TypeError, RangeError or the like would mean that a value was used before it was checked.
          expect([Error, ShapeError]).toContain(Object.getPrototypeOf(error).constructor);
        }
      }
    }),
    { numRuns: RUNS },
  );
});
