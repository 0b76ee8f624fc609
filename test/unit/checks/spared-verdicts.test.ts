/**
 * Verdicts that look like faults but are none. Each check sees such a case, which it must not report, and a
 * similar real fault, which it must.
 */

import { describe, expect, it } from 'vitest';
import type { Message } from '../../../protocol/base/message.ts';
import { GRACE_OVER } from '../../../protocol/membership/verdict/state.ts';
import { hostBody } from '../../../protocol/membership/verdict/view.ts';
import { type Row, rowKey } from '../../../protocol/rows/records/row.ts';
import { insertEntry } from '../../../protocol/rows/records/table.ts';
import { writeRow } from '../../../protocol/rows/records/write.ts';
import { type Check, createMemory, type Memory } from '../../../sim/checks/check.ts';
import { createMesh, type Mesh, runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { cutBothWays } from '../../../sim/network/paths.ts';
import { hostOf, peerOf, rowsOf } from './edit.ts';
import { checkNamed, smallMesh } from './proof.ts';

/** Gives host 1 an accusation or an objection of host `by` about host 2. */
function insertAlert(mesh: Mesh, by: number, says: 'alive' | 'unreachable'): Row {
  const state = stateOf(hostOf(mesh, 1));
  const about = hostOf(mesh, 2);
  const [like] = rowsOf(hostOf(mesh, 1), 'host');
  const row = { ...like!, kind: 'alert', id: about.id, group: 'verdict', origin: hostOf(mesh, by).id };
  const { incarnation } = stateOf(about).membership;
  insertEntry(state.table, rowKey(row), { row, body: { incarnation, says, silentMs: 3_000 } });
  return row;
}

/** Looks again a second later. `hasTurned`: the first host had a turn in between. */
function lookAgain(mesh: Mesh, check: Check, memory: Memory, hasTurned = true): string[] {
  if (hasTurned) stateOf(hostOf(mesh, 1)).now += 1_000;
  mesh.world.now += 1_000;
  memory.looks += 1;
  return check.look(mesh, memory);
}

describe('a check does not report', () => {
  it.each([true, false])(
    'verdicts that a copy made before it took the place of its host (a copy: %s)',
    (isCopy) => {
      const mesh = smallMesh();
      const check = checkNamed('no host is judged failed without an accusation');
      const { incarnation: failedIncarnation } = stateOf(hostOf(mesh, 2)).membership;
      Object.assign(peerOf(mesh, 1, 2), { state: 'failed', failedIncarnation });
      if (isCopy) mesh.doubled.add(hostOf(mesh, 1).id);
      expect(check.look(mesh, createMemory())).toHaveLength(isCopy ? 0 : 1);
    },
  );

  it.each([true, false])(
    'accusations by a host that was isolated only after its probe (after: %s)',
    (isAfter) => {
      const mesh = smallMesh();
      const check = checkNamed('an isolated host waits before it accuses others');
      const [memory, from, about] = [createMemory(), hostOf(mesh, 1), hostOf(mesh, 2)];
      const probe = (): void =>
        check.probed?.(mesh, memory, {
          host: from,
          address: about.address,
          port: about.port,
          outcome: 'timeout',
        });
      if (isAfter) probe();
      for (const peer of stateOf(from).membership.peers.values()) peer.silentMs = 3_000;
      if (!isAfter) probe();
      const message: Message = { type: 'rows', how: 'flood', rows: [insertAlert(mesh, 1, 'unreachable')] };
      expect(check.sent?.(mesh, memory, { from, to: null, message })).toHaveLength(isAfter ? 0 : 1);
    },
  );

  it.each([true, false])('slots that open just before another host leaves (before: %s)', (isBefore) => {
    const mesh = createMesh({ hosts: 4 });
    runFor(mesh, 4_000);
    const { now, config } = stateOf(hostOf(mesh, 1));
    const stateSince = now - config.tunables.graceMs - 500;
    for (const failed of [2, 3])
      Object.assign(peerOf(mesh, 1, failed), { state: 'failed', stateSince, opensAt: GRACE_OVER });
    Object.assign(peerOf(mesh, 1, 4), { state: 'left', stateSince: isBefore ? now - 100 : stateSince });
    const found = checkNamed('slots of a failed host open after its grace').look(mesh, createMemory());
    expect(found).toHaveLength(isBefore ? 0 : 2);
  });

  it.each([true, false])('a failed host that an older objection brings back (older: %s)', (isOlder) => {
    const mesh = smallMesh();
    const check = checkNamed('a failed host is back only with its new record');
    const memory = createMemory();
    const object = (): void => {
      insertAlert(mesh, 3, 'alive');
      stateOf(hostOf(mesh, 1)).table.alertsAbout.clear();
    };
    if (isOlder) object();
    peerOf(mesh, 1, 2).state = 'failed';
    expect(check.look(mesh, memory)).toEqual([]);
    if (!isOlder) object();
    peerOf(mesh, 1, 2).state = 'alive';
    hostOf(mesh, 2).boots += 1;
    stateOf(hostOf(mesh, 2)).membership.incarnation += 1;
    expect(check.look(mesh, memory)).toHaveLength(isOlder ? 0 : 1);
  });

  it.each([true, false])('a verdict whose accusers withdraw in the same turn (same: %s)', (isSame) => {
    const mesh = smallMesh();
    insertAlert(mesh, 3, 'alive');
    const { now } = stateOf(hostOf(mesh, 1));
    const { incarnation: failedIncarnation } = stateOf(hostOf(mesh, 2)).membership;
    const stateSince = isSame ? now : now - 100;
    Object.assign(peerOf(mesh, 1, 2), { state: 'failed', stateSince, failedIncarnation });
    const found = checkNamed('no host is judged failed without an accusation').look(mesh, createMemory());
    expect(found).toHaveLength(isSame ? 0 : 1);
  });

  it.each([true, false])('a verdict in the turn in which an objection comes (comes: %s)', (isNew) => {
    const mesh = smallMesh();
    const check = checkNamed('no host is judged failed without an accusation');
    const memory = createMemory();
    if (!isNew) insertAlert(mesh, 3, 'alive');
    expect(check.look(mesh, memory)).toEqual([]);
    if (isNew) insertAlert(mesh, 3, 'alive');
    const { now: stateSince } = stateOf(hostOf(mesh, 1));
    const { incarnation: failedIncarnation } = stateOf(hostOf(mesh, 2)).membership;
    Object.assign(peerOf(mesh, 1, 2), { state: 'failed', stateSince, failedIncarnation });
    expect(check.look(mesh, memory)).toHaveLength(isNew ? 0 : 1);
  });

  it.each([true, false])(
    'a verdict of a host that had no turn since an objection came (no turn: %s)',
    (isStill) => {
      const mesh = smallMesh();
      const check = checkNamed('one observer of several cannot fail a host');
      const memory = createMemory();
      insertAlert(mesh, 3, 'alive');
      const since = stateOf(hostOf(mesh, 1)).now - 10_000;
      Object.assign(peerOf(mesh, 1, 2), { state: 'failed', stateSince: since });
      const look = (): string[] => lookAgain(mesh, check, memory, !isStill);
      expect([...check.look(mesh, memory), ...look()]).toEqual([]);
      expect(look()).toHaveLength(isStill ? 0 : 1);
    },
  );

  it.each([true, false])('objections that come only through a host that has left (left: %s)', (isLeft) => {
    const mesh = smallMesh();
    const check = checkNamed('one observer of several cannot fail a host');
    const [memory, between] = [createMemory(), hostOf(mesh, 2)];
    insertAlert(mesh, 3, 'alive');
    cutBothWays(mesh.net.paths, hostOf(mesh, 1).id, hostOf(mesh, 3).id);
    const own = hostBody(stateOf(between), between.id)!;
    if (isLeft) writeRow(stateOf(between), 'host', between.id, 'self', { ...own, left: true });
    Object.assign(peerOf(mesh, 1, 2), { state: 'failed', stateSince: stateOf(hostOf(mesh, 1)).now - 10_000 });
    const look = (): string[] => lookAgain(mesh, check, memory);
    expect([...check.look(mesh, memory), ...look()]).toEqual([]);
    expect(look()).toHaveLength(isLeft ? 0 : 1);
  });
});
