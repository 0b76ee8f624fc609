/**
 * A removed host can still send messages, and may have kept an invite. None of that changes the state
 * (rules T2, T8).
 */

import { expect, it } from 'vitest';
import { encode } from '../../../../protocol/base/wire/codec.ts';
import { removalDisputes } from '../../../../protocol/gossip/removed.ts';
import { allFileVersions } from '../../../../protocol/model/objects/files/versions.ts';
import { openObjectKey } from '../../../../protocol/model/objects/keys.ts';
import { type Row, rowKey } from '../../../../protocol/rows/records/row.ts';
import { signRow } from '../../../../protocol/rows/records/sign.ts';
import { chainOf, createCrypto, hostIdOf, MESH } from '../../../../sim/machine/crypto.ts';
import { cutPower, type Host } from '../../../../sim/machine/host.ts';
import {
  addHost,
  commandOk,
  heal,
  type Mesh,
  runFor,
  runUntilTrue,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../scenario.ts';
import { removeWithoutRevocation } from '../too-old.ts';

function rowBy(name: string, kind: string, id: string, group: string, body: object): Row {
  const row = { kind, id, group, origin: hostIdOf(name), hlc: 1, epoch: 1, seq: 1, body: encode(body) };
  return signRow(createCrypto(name), MESH, row);
}

const certificateRow = (name: string, chain: Uint8Array): Row =>
  rowBy(name, 'member', hostIdOf(name), 'chain', { chain });

const removalRow = (name: string, { id }: Host): Row =>
  rowBy(name, 'node', id, 'removed', { value: 'removed' });

function send(mesh: Mesh, from: Host, to: Host, rows: Row[]): void {
  to.agent?.loop.post({ kind: 'message', from: from.id, message: { type: 'rows', how: 'repair', rows } });
  runFor(mesh, 500);
}

const putOut = (mesh: Mesh, by: Host, { name }: Host): unknown =>
  commandOk(mesh, by, { command: 'removeHost', host: name, force: true });

it('a removed host brings in no host that it has made up with the invite of a member', () => {
  const mesh = readyMesh(3);
  const [h1, h2, h3] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3)];
  putOut(mesh, h1, h3);
  const chain = chainOf('made up', 'operator', stateOf(h1).wall, ['h2']);
  send(mesh, h3, h1, [certificateRow('made up', chain), removalRow('made up', h2)]);
  expect(stateOf(h1).gossip.members.has(hostIdOf('made up'))).toBe(false);
  expect(h2.isGone).toBe(false);
});

it('a host that an older version has removed changes nothing while its revocation is still missing', () => {
  const mesh = readyMesh(4);
  const [h1, h2, h3, h4] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3), hostOf(mesh, 4)];
  for (const host of [h3, h4]) cutPower(host);
  runFor(mesh, 10_000);
  removeWithoutRevocation(h2, h3);
  runFor(mesh, 2_000);
  const drain = rowBy('h3', 'node', h1.id, 'availability', { value: 'drain' });
  const rows = [drain, removalRow('h3', h2)];
  send(mesh, h3, h1, rows);
  const { table } = stateOf(h1);
  expect(table.kinds.has('revocation')).toBe(false);
  expect(rows.map(rowKey).filter((key) => table.rows.has(key))).toEqual([]);
  expect(removalDisputes(stateOf(h1))).toEqual([{ by: h3.id, removed: h2.id }]);
});

it("another certificate for a member's key counts only if that member has signed the row", () => {
  const mesh = readyMesh(3);
  const [h1, h2, h3] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3)];
  const forged = certificateRow('h2', chainOf('h2', 'worker', stateOf(h1).wall));
  send(mesh, h3, h1, [{ ...forged, sig: new Uint8Array(64) }]);
  expect(stateOf(h1).gossip.members.get(h2.id)?.role).toBe('operator');
});

it('a change of a listed row is undone with an event', () => {
  const mesh = readyMesh(3);
  const [h1, h2, h3] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3)];
  const label = (value: string): unknown =>
    commandOk(mesh, h3, { command: 'setHostLabels', host: 'h2', set: { zone: value }, remove: [] });
  label('a');
  runFor(mesh, 1_000);
  split(mesh, [h1], [h2, h3]);
  label('b');
  putOut(mesh, h1, h3);
  heal(mesh);
  runUntilTrue(mesh, 40_000, () => h3.isGone);
  runFor(mesh, 2_000);
  expect(JSON.stringify(h2.agent?.process.events)).toContain('host.changes-dropped');
});

it('a secret that the removed host has set stays readable, also on a later host', () => {
  const mesh = readyMesh(2);
  const [h1, h2] = [hostOf(mesh, 1), hostOf(mesh, 2)];
  const file = { kind: 'secret', name: 'db', bytes: new Uint8Array([1]), isFolder: false } as const;
  commandOk(mesh, h2, { command: 'setFile', file, stack: null });
  runFor(mesh, 1_000);
  putOut(mesh, h1, h2);
  const later = addHost(mesh);
  const keysAt = (host: Host): unknown[] =>
    allFileVersions(stateOf(host).table).flatMap(({ id }) => openObjectKey(stateOf(host), id)?.join() ?? []);
  runUntilTrue(mesh, 20_000, () => keysAt(later).length === 1);
  expect(keysAt(later)).toEqual(keysAt(h1));
});
