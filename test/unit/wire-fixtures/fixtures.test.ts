/**
 * Today's code reads what earlier versions wrote, and keeps what later ones add. `previous-release.test.ts`
 * checks the other direction.
 */

import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { createVerifier, sha256 } from '../../../agent/base/keys/node-crypto.ts';
import { defaultCoreConfig } from '../../../protocol/base/config.ts';
import { decode, encode } from '../../../protocol/base/wire/codec.ts';
import { decodeMessage, decodeRow, encodeMessage, encodeRow } from '../../../protocol/gossip/validate.ts';
import { parseHeartbeat } from '../../../protocol/membership/heartbeat/packet.ts';
import { RECORD_KINDS } from '../../../protocol/rows/records/index.ts';
import type { Row } from '../../../protocol/rows/records/row.ts';
import { signRow, verifyRow } from '../../../protocol/rows/records/sign.ts';
import { decodeChain, encodeChain, verifyChain } from '../../../protocol/rows/trust/certificate.ts';
import { decodeAndVerifyInvite } from '../../../protocol/rows/trust/invite.ts';
import { createCrypto, MESH as SIM_MESH } from '../../../sim/machine/crypto.ts';
import { runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { readyMesh } from '../mesh/scenario.ts';
import * as specimens from './specimens.ts';

interface Fixtures {
  messages: { type: string; bytes: string }[];
  rows: { key: string; bytes: string }[];
  chain: string;
  invite: string;
  heartbeat: string;
  meta: string;
}

const MAX_BODY_BYTES = 1024 * 1024;
const LIMITS = defaultCoreConfig().tunables;
const crypto = {
  publicKey: specimens.HOST_KEY,
  sign: () => new Uint8Array(),
  verify: createVerifier(),
  hash: sha256,
};
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const bytesOf = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, 'hex'));

const versions = readdirSync(import.meta.dirname)
  .filter((file) => file.endsWith('.json'))
  .map((file) => {
    const fixtures: Fixtures = JSON.parse(readFileSync(join(import.meta.dirname, file), 'utf8'));
    return { version: file.replace('.json', ''), fixtures };
  });

it('the fixtures of 0.1.0 are unchanged', () => {
  const text = readFileSync(join(import.meta.dirname, '0.1.0.json'));
  expect(createHash('sha256').update(text).digest('hex')).toBe(
    'a017466028dcba6a3521a8c9c7d6f3f10f8751350ba6a92f4d0702f4eaaf01ea',
  );
});

describe.each(versions)("today's code reads what $version wrote", ({ fixtures }) => {
  // Nothing stores a message, and a pong has needed an incarnation since 0.2.
  it.each(fixtures.messages.filter(({ type }) => type !== 'pong'))('a message: $type', ({ type, bytes }) => {
    const decoded = decodeMessage(bytesOf(bytes), LIMITS);
    if (!('message' in decoded)) throw new Error(JSON.stringify(decoded));
    expect(decoded.message.type).toBe(type);
    expect(hex(encodeMessage(decoded.message))).toBe(bytes);
  });

  it.each(fixtures.rows)('a row, as sent and as stored: $key', ({ key, bytes }) => {
    const row = decodeRow(bytesOf(bytes), MAX_BODY_BYTES);
    expect(`${row.kind}/${row.group}`).toBe(key);
    expect(hex(encodeRow(row))).toBe(bytes);
    expect(verifyRow(crypto, specimens.MESH, crypto.publicKey, row)).toBe(true);
    const kind = Object.entries(RECORD_KINDS).find(([name]) => name === row.kind)?.[1];
    expect(kind?.mayWrite(row.id, row.group, row.origin)).toBe(true);
    expect(kind?.parse(decode(row.body), '')).toMatchObject(decode(row.body) as object);
  });

  it('a certificate chain', () => {
    const chain = decodeChain(bytesOf(fixtures.chain));
    const verdict = verifyChain(chain, specimens.MESH, crypto, specimens.WALL);
    expect(verdict).toMatchObject({ ok: true, host: specimens.HOST, role: 'worker' });
    expect(hex(encodeChain(chain))).toBe(fixtures.chain);
  });

  it('an invite', () => {
    const parsed = decodeAndVerifyInvite(fixtures.invite, crypto, specimens.WALL);
    expect(parsed).toMatchObject({
      ok: true,
      invite: { mesh: specimens.MESH, addresses: ['10.0.0.1:7946'] },
    });
  });

  it('a heartbeat', () => {
    expect(parseHeartbeat(bytesOf(fixtures.heartbeat))?.packet).toMatchObject({
      type: 'beat',
      counter: 9,
      echoDelayMs: 250.5,
      load: { cpuMille: 130, memoryMille: 470, containers: 3 },
      relayed: [{ short: 77, ageMs: 500 }],
    });
  });

  it('the counters of a store', () => {
    expect(decode(bytesOf(fixtures.meta))).toEqual({ epoch: 2, seq: 41, hlc: specimens.WALL * 2048 });
  });
});

it("today's code writes the same bytes as 0.1.0 for the same rows, chain, invite and heartbeat", () => {
  const { fixtures } = versions.find(({ version }) => version === '0.1.0')!;
  expect(specimens.rows().map((row) => hex(encodeRow(row)))).toEqual(fixtures.rows.map(({ bytes }) => bytes));
  expect(hex(specimens.encodedChain())).toBe(fixtures.chain);
  expect(specimens.invite()).toBe(fixtures.invite);
  expect(hex(specimens.heartbeat())).toBe(fixtures.heartbeat);
  expect(hex(specimens.meta())).toBe(fixtures.meta);
});

describe('what a newer version adds', () => {
  const mesh = readyMesh(3, { tunables: { collectEveryMs: 4_000, maxClockSkewMs: 5_000 } });
  const [newer, ...others] = mesh.hosts;
  /** Signed by the first host, as an agent of a later version would write it. */
  const write = (kind: string, id: string, group: string, seq: number, body: unknown): Row =>
    signRow(createCrypto('h1'), SIM_MESH, {
      ...{
        kind,
        id,
        group,
        origin: newer!.id,
        hlc: stateOf(newer!).meta.hlc,
        epoch: stateOf(newer!).meta.epoch,
      },
      ...{ seq, body: encode(body) },
    });
  const tellOne = (row: Row): void => {
    const message = { type: 'rows' as const, how: 'repair' as const, rows: [row] };
    others[0]!.agent?.loop.post({ kind: 'message', from: newer!.id, message });
    runFor(mesh, 10_000);
  };
  const heldBy = (key: string): (string | undefined)[] =>
    others.map((host) => {
      const row = stateOf(host).table.rows.get(key);
      return row && hex(encodeRow(row));
    });

  it('a row of an unknown kind is kept and forwarded unchanged', () => {
    const row = write('secret', 's1', 'value', 90_000, { sealed: new Uint8Array([1, 2]), since: 1.5 });
    tellOne(row);
    expect(heldBy(`secret/s1/value/${newer!.id}`)).toEqual([hex(encodeRow(row)), hex(encodeRow(row))]);
  });

  it('a row with an unknown field is read, and forwarded with that field', () => {
    const body = { writes: 1, value: 'web', reviewedBy: ['ada'] };
    const row = write('service', `${'0'.repeat(24)}x`, 'Name', 90_001, body);
    tellOne(row);
    expect(heldBy(`service/${row.id}/Name/${newer!.id}`)).toEqual([hex(encodeRow(row)), hex(encodeRow(row))]);
  });

  it('a message of an unknown type or version is no error', () => {
    expect(decodeMessage(encode([1, 'gossip', {}]), LIMITS)).toEqual({ ignored: 'message type gossip' });
    expect(decodeMessage(encode([2, 'rows', 'flood', []]), LIMITS)).toEqual({ ignored: 'wire version 2' });
  });

  it('additional bytes of a heartbeat are authenticated and skipped', () => {
    const packet = specimens.heartbeat();
    const longer = new Uint8Array([...packet.subarray(0, -8), 0, 0, 3, ...packet.subarray(-8)]);
    expect(parseHeartbeat(longer)?.packet).toEqual(parseHeartbeat(packet)?.packet);
    expect(parseHeartbeat(longer)?.body.length).toBe(longer.length - 8);
  });
});
