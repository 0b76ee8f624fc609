/**
 * Effects of lost stores and copied hosts that look like faults but are none. Each check sees such a case,
 * which it must not report, and a similar real fault, which it must.
 */
import { describe, expect, it } from 'vitest';
import type { Message } from '../../../protocol/base/message.ts';
import { type Row, rowKey } from '../../../protocol/rows/records/row.ts';
import { entriesOf, insertEntry } from '../../../protocol/rows/records/table.ts';
import { writeRow } from '../../../protocol/rows/records/write.ts';
import { createMemory } from '../../../sim/checks/check.ts';
import { wipe } from '../../../sim/machine/disk.ts';
import type { Host } from '../../../sim/machine/host.ts';
import { stateOf } from '../../../sim/mesh/mesh.ts';
import { startTwin, succeed } from '../../../sim/mesh/twins.ts';
import { claimOf, dropRow, hostOf, rowsOf } from './edit.ts';
import { checkNamed, smallMesh } from './proof.ts';

describe('a check does not report', () => {
  it.each([true, false])('a write that a host counts again after it lost its store (again: %s)', (isAnew) => {
    const mesh = smallMesh();
    const check = checkNamed('service versions only rise');
    const [memory, host] = [createMemory(), hostOf(mesh, 1)];
    const { services, table } = stateOf(host);
    expect(check.look(mesh, memory)).toEqual([]);
    for (const [id, service] of services) services.set(id, { ...service, generation: 'newer' });
    for (const { disk } of mesh.hosts) wipe(disk);
    for (const { row, body } of isAnew ? entriesOf(table, 'service', [...services.keys()][0]!) : [])
      insertEntry(table, rowKey(row), { row: { ...row, hlc: row.hlc + 1 }, body });
    expect(check.look(mesh, memory)).toHaveLength(isAnew ? 0 : 1);
  });

  it.each([true, false])('a host whose full disk never took its own record (full: %s)', (isFull) => {
    const mesh = smallMesh();
    const host = hostOf(mesh, 2);
    dropRow(host, rowsOf(host, 'host').find(({ origin }) => origin === host.id)!);
    if (isFull) stateOf(host).commands.readOnly = 'no space left on device';
    const found = checkNamed('each host counts itself as a member').look(mesh, createMemory());
    expect(found).toHaveLength(isFull ? 0 : 1);
  });

  it.each([true, false])('rows of other hosts that wait for the next write (of others: %s)', (isNews) => {
    const mesh = smallMesh();
    const host = hostOf(mesh, 1);
    const { row } = claimOf(mesh, isNews ? 2 : 1);
    host.disk.rows.delete(rowKey(row));
    stateOf(host).out.put.set(rowKey(row), row);
    const found = checkNamed('a restart restores the same rows').look(mesh, createMemory());
    expect(found).toHaveLength(isNews ? 0 : 1);
  });

  it.each([true, false])('services removed and collected in one turn (removed: %s)', (isRemoved) => {
    const mesh = smallMesh();
    const host = hostOf(mesh, 1);
    const state = stateOf(host);
    const [id = ''] = state.services.keys();
    writeRow(state, 'watermark', 'services', 'living', { upTo: state.meta.hlc, living: [] });
    const gone = isRemoved ? [`service/${id}/removed/${host.id}`] : [];
    const wrote = { host, state, rows: rowsOf(host, 'watermark'), gone, claims: [] };
    const found = checkNamed('only removed services are collected').wrote?.(mesh, createMemory(), wrote);
    expect(found).toHaveLength(isRemoved ? 0 : 1);
  });

  it.each([true, false])('a sequence number that two hosts with one key both use (a copy: %s)', (isCopy) => {
    const mesh = smallMesh();
    const [from, to] = [hostOf(mesh, 1), hostOf(mesh, 2)];
    const { row } = claimOf(mesh, 2);
    from.disk.rows.delete(rowKey(row));
    if (isCopy) startTwin(mesh, to, '10.250.0.9');
    const message: Message = { type: 'stored', epoch: row.epoch, seqs: [row.seq] };
    const check = checkNamed('confirmed rows are on disk');
    const found = check.sent?.(mesh, createMemory(), { from, to: to.id, message });
    expect(found).toHaveLength(isCopy ? 0 : 1);
  });

  it.each([true, false])(
    'a sequence number that a host used before its copy took its place (a copy: %s)',
    (isCopy) => {
      const mesh = smallMesh();
      const original = hostOf(mesh, 2);
      const row = rowsOf(original, 'host').find(({ origin }) => origin === original.id)!;
      if (isCopy) startTwin(mesh, original, '10.250.0.9');
      succeed(mesh, original);
      const rows = [row, { ...row, sig: row.sig.map((byte) => byte ^ 1) }];
      const message: Message = { type: 'rows', how: 'flood', rows };
      const check = checkNamed('no sequence number is used twice');
      const found = check.sent?.(mesh, createMemory(), { from: hostOf(mesh, 2), to: null, message });
      expect(found).toHaveLength(isCopy ? 0 : 1);
    },
  );

  it.each([true, false])(
    'own rows that a host with a full disk got back from others (from others: %s)',
    (isLearnt) => {
      const mesh = smallMesh();
      const [from, other] = [hostOf(mesh, 1), hostOf(mesh, 2)];
      const [row] = rowsOf(from, 'service').filter(({ origin }) => origin === from.id);
      wipe(from.disk);
      stateOf(from).commands.readOnly = 'no space left on device';
      if (!isLearnt) for (const host of [other, hostOf(mesh, 3)]) forget(host, row!);
      const message: Message = { type: 'rows', how: 'repair', rows: [row!] };
      const check = checkNamed('own rows are on disk before they are sent');
      const found = check.sent?.(mesh, createMemory(), { from, to: other.id, message });
      expect(found).toHaveLength(isLearnt ? 0 : 1);
    },
  );
});

function forget(host: Host, row: Row): void {
  host.disk.rows.delete(rowKey(row));
  dropRow(host, row);
}
