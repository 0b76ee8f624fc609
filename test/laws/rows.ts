/**
 * Makes rows of several hosts, epochs, sequence numbers and stamps, both as honest hosts write them and as
 * any host might.
 */
import * as fc from 'fast-check';
import type { HostId } from '../../protocol/base/identity.ts';
import { hash32 } from '../../protocol/base/random.ts';
import { encode } from '../../protocol/base/wire/codec.ts';
import { type KindName, RECORD_KINDS } from '../../protocol/rows/records/index.ts';
import { type Row, type RowKey, rowKey } from '../../protocol/rows/records/row.ts';
import { rowFingerprint } from '../../protocol/rows/records/table.ts';
import { HOSTS, type KindRows, ROWS } from './bodies.ts';

export const ALL_KINDS = Object.keys(RECORD_KINDS) as KindName[];

/** A drawn row. `wildRows` keeps its numbers; honest histories number it again. */
interface Draft {
  kind: KindName;
  id: string;
  group: string;
  origin: HostId;
  epoch: number;
  seq: number;
  hlc: number;
  body: unknown;
}

const drafts = (kinds: readonly KindName[], maxLength: number): fc.Arbitrary<Draft[]> =>
  fc.array(draft(kinds), { minLength: 1, maxLength });

const draft = (kinds: readonly KindName[]): fc.Arbitrary<Draft> =>
  fc.tuple(fc.constantFrom(...kinds), fc.constantFrom(...HOSTS)).chain(([kind, origin]) => {
    const { place, body }: KindRows<unknown> = ROWS[kind];
    const numbers = { epoch: fc.integer({ min: 1, max: 2 }), seq: fc.integer({ min: 1, max: 5 }) };
    return fc
      .record({ place: place(origin), body, ...numbers, hlc: fc.integer({ min: 1, max: 5 }) })
      .map(({ place: [id, group], ...rest }) => ({ kind, id, group, origin, ...rest }));
  });

/** Any rows that validate, with forged numbers and contradictions. */
export const wildRows = (kinds: readonly KindName[], maxLength = 12): fc.Arbitrary<Row[]> =>
  drafts(kinds, maxLength).map((list) => list.map(seal));

/**
 * Rows of honest hosts: their numbers only rise, and `follow` keeps what it must of earlier rows. Each host
 * has one epoch.
 */
export const honestRows = (kinds: readonly KindName[], maxLength = 12): fc.Arbitrary<Row[]> =>
  drafts(kinds, maxLength).map((list) => writeDown(list, false));

/**
 * Rows of honest hosts that sometimes lose their store. Then they take a higher epoch and write their
 * certificate again.
 */
export const honestWithLostStores = (kinds: readonly KindName[], maxLength = 12): fc.Arbitrary<Row[]> =>
  drafts(kinds, maxLength).map((list) => writeDown(list, true));

function writeDown(list: Draft[], withEpochs: boolean): Row[] {
  const written: Row[] = [];
  const last = new Map<RowKey, unknown>();
  const counters = new Map<HostId, { epoch: number; seq: number; hlc: number }>();
  const write = (draft: Draft): void => {
    const at = counters.get(draft.origin) ?? { epoch: 1, seq: 0, hlc: 0 };
    counters.set(draft.origin, at);
    if (withEpochs && draft.epoch > at.epoch) {
      at.epoch = draft.epoch;
      write({
        ...draft,
        kind: 'member',
        id: draft.origin,
        group: 'chain',
        body: { chain: new Uint8Array([at.epoch]) },
      });
    }
    at.seq += 1;
    // The clocks of hosts differ as drawn, and the stamps of each host only rise.
    at.hlc = Math.max(at.hlc + 1, draft.hlc);
    const before = last.get(rowKey(draft));
    const { follow }: KindRows<unknown> = ROWS[draft.kind];
    const body = before !== undefined && follow ? follow(before, draft.body) : draft.body;
    last.set(rowKey(draft), body);
    written.push(seal({ ...draft, ...at, body }));
  };
  for (const draft of list) write(draft);
  return written;
}

/** The signature depends on the content, as a real one does. Nothing below the gossip layer checks it. */
function seal(draft: Draft): Row {
  const { kind, id, group, origin, epoch, seq, hlc } = draft;
  const body = encode(draft.body);
  const text = JSON.stringify([kind, id, group, origin, epoch, seq, hlc, [...body]]);
  const sig = new Uint8Array(64);
  const view = new DataView(sig.buffer);
  for (let i = 0; i < 16; i++) view.setUint32(i * 4, hash32(`${i}${text}`));
  const row = { kind, id, group, origin, hlc, epoch, seq, body, sig };
  return Object.defineProperty(row, fc.toStringMethod, {
    value: () => `${describeRow(row)} ${JSON.stringify(draft.body)}`,
  });
}

/** Names a row and its version in a failing test. */
export const describeRow = (row: Row): string =>
  `${rowKey(row)} epoch ${row.epoch} seq ${row.seq} hlc ${row.hlc} #${rowFingerprint(row)[0].toString(16)}`;
