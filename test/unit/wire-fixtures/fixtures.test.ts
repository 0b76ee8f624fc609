/**
 * Neighbouring versions understand each other: today's code reads what earlier ones wrote, and what today's
 * code writes passes the checks of the earlier ones, kept apart from it.
 */

import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { createVerifier, sha256 } from '../../../agent/base/keys/node-crypto.ts';
import { parseAddressRange } from '../../../protocol/base/addresses/range.ts';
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
import { commandOk, deploy, runFor, serviceSpec, stateOf } from '../../../sim/mesh/mesh.ts';
import { withStandbys } from '../../../sim/workload/standbys.ts';
import { readyMesh } from '../mesh/scenario.ts';
import * as frozen from './frozen-0.1.0.ts';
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

describe("0.1.0 understands what today's code writes", () => {
  /** The message of the error names the row. */
  const readsBody = (row: Row): void => {
    const shape = frozen.bodies[row.kind];
    const result = shape?.safeParse(frozen.unpack(row.body));
    if (result && !result.success) throw new Error(`${row.kind}/${row.group}: ${result.error.message}`);
  };

  it('messages', () => {
    for (const message of specimens.messages()) frozen.message.parse(frozen.unpack(encodeMessage(message)));
  });

  it('rows of every kind that it knows, as a working mesh writes them', () => {
    const tunables = { collectEveryMs: 4_000, maxClockSkewMs: 5_000 };
    const mesh = readyMesh(3, { tunables, range: parseAddressRange('10.208.0.0/12')! });
    deploy(mesh, mesh.hosts[0]!, serviceSpec('web', 3));
    deploy(mesh, mesh.hosts[0]!, serviceSpec('old', 1));
    deploy(mesh, mesh.hosts[0]!, withStandbys('db', ['data'], { copies: 1 }));
    commandOk(mesh, mesh.hosts[0]!, { command: 'removeServices', services: ['old'] });
    // A call to a watcher that fails leaves the row of a duty.
    const value = { kind: 'watcher', url: 'https://watcher.test' };
    mesh.world.outside.downUntil.set(value.url, Number.POSITIVE_INFINITY);
    commandOk(mesh, mesh.hosts[0]!, { command: 'putObject', type: 'target', name: 'watcher', value });
    // Until the service's tombstone is collected.
    runFor(mesh, 25_000);
    commandOk(mesh, mesh.hosts[1]!, { command: 'removeHost', host: mesh.hosts[2]!.id, force: true });
    const rows = [...stateOf(mesh.hosts[1]!).table.rows.values(), ...specimens.rows()];
    for (const row of rows) {
      frozen.row.parse(frozen.unpack(encodeRow(row)));
      readsBody(row);
    }
    expect(new Set(rows.map(({ kind }) => kind))).toEqual(
      new Set([...Object.keys(frozen.bodies), ...Object.keys(RECORD_KINDS)]),
    );
  });

  it('chains, invites, heartbeats and the counters of a store', () => {
    frozen.chain.parse(frozen.unpack(specimens.encodedChain()));
    const text = specimens.invite();
    expect(text).toMatch(/^shoal1:/);
    frozen.invite.parse(frozen.unpack(Buffer.from(text.slice(7), 'base64url').subarray(0, -4)));
    expect(frozen.isHeartbeat(specimens.heartbeat())).toBe(true);
    frozen.meta.parse(frozen.unpack(specimens.meta()));
  });

  it('signatures, which cover the same bytes', () => {
    const [{ fixtures } = { fixtures: undefined }] = versions.filter(({ version }) => version === '0.1.0');
    expect(specimens.rows().map((row) => hex(encodeRow(row)))).toEqual(
      fixtures?.rows.map(({ bytes }) => bytes),
    );
    expect(hex(specimens.encodedChain())).toBe(fixtures?.chain);
    expect(specimens.invite()).toBe(fixtures?.invite);
    expect(hex(specimens.heartbeat())).toBe(fixtures?.heartbeat);
  });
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
