/**
 * Cases that look like faults but are none. Each check sees such a case, which it must not report, and a
 * similar real fault, which it must.
 */

import { describe, expect, it } from 'vitest';
import type { FailureReason, FailureRecord, TaskReason } from '../../../protocol/base/reasons/reason.ts';
import { claimId } from '../../../protocol/base/slot.ts';
import { encode } from '../../../protocol/base/wire/codec.ts';
import { CLAIM_PHASE, type ClaimBody } from '../../../protocol/rows/records/claim.ts';
import type { RowEntry } from '../../../protocol/rows/records/kind.ts';
import { rowKey } from '../../../protocol/rows/records/row.ts';
import { insertEntry } from '../../../protocol/rows/records/table.ts';
import { writeRow } from '../../../protocol/rows/records/write.ts';
import { createMemory } from '../../../sim/checks/check.ts';
import { cure, die, restart, sicken } from '../../../sim/engine/engine.ts';
import { freeze } from '../../../sim/machine/host.ts';
import { command, runFor, serviceSpec, stateOf } from '../../../sim/mesh/mesh.ts';
import { healCore } from '../../../sim/run/heal.ts';
import { claimOf, containerOf, dropRow, endTooOften, hostOf, peerOf, rowsOf, taskOn } from './edit.ts';
import { checkNamed, smallMesh } from './proof.ts';

const release = ({ body }: RowEntry<ClaimBody>, reason: TaskReason): void =>
  void Object.assign(body, { run: CLAIM_PHASE.released, reason });

const failed = (reason: FailureReason): FailureRecord => ({ times: 1, reason });

describe('a check does not report', () => {
  it.each([true, false])('tasks of a host that was drained for one turn (drained: %s)', (isDrained) => {
    const mesh = smallMesh();
    const check = checkNamed('a task is not stopped before its replacement serves');
    const [host, own] = [hostOf(mesh, 2), claimOf(mesh, 2)];
    release(own, { kind: 'scaled-down' });
    const drain = { ...own.row, kind: 'node', id: host.id, group: 'availability' };
    const rows = isDrained ? [own.row, drain] : [own.row];
    const found = check.wrote?.(mesh, createMemory(), {
      host,
      state: stateOf(host),
      rows,
      gone: [],
      claims: [own],
    });
    expect(found).toHaveLength(isDrained ? 0 : 1);
  });

  it.each([true, false])(
    'a container of an earlier boot that was started by hand (earlier: %s)',
    (isEarlier) => {
      const mesh = smallMesh();
      const check = checkNamed('a task is not stopped before its replacement serves');
      const [host, own] = [hostOf(mesh, 2), claimOf(mesh, 2)];
      release(own, { kind: 'taken-over' });
      if (isEarlier) own.body.boot = 'earlier';
      const wrote = { host, state: stateOf(host), rows: [own.row], gone: [], claims: [own] };
      expect(check.wrote?.(mesh, createMemory(), wrote)).toHaveLength(isEarlier ? 0 : 1);
    },
  );

  it.each([true, false])(
    'a host that fails right after it has taken a task over (right after: %s)',
    (isNow) => {
      const mesh = smallMesh();
      const check = checkNamed('a task is not stopped before its replacement serves');
      const [host, own] = [hostOf(mesh, 1), claimOf(mesh, 1)];
      const state = stateOf(host);
      const newer = { ...own.row, group: `${own.row.group}9`, origin: hostOf(mesh, 2).id };
      insertEntry(state.table, rowKey(newer), { row: newer, body: { ...own.body } });
      Object.assign(peerOf(mesh, 1, 2), { state: 'failed', stateSince: isNow ? state.now : state.now - 100 });
      for (const service of state.services.values()) service.generation = newer.group;
      release(own, { kind: 'replaced', by: newer.origin });
      const wrote = { host, state, rows: [own.row], gone: [], claims: [own] };
      expect(check.wrote?.(mesh, createMemory(), wrote)).toHaveLength(isNow ? 0 : 1);
    },
  );

  it.each([true, false])(
    'a new version that served, then failed in the same turn (failed: %s)',
    (hasFailed) => {
      const mesh = smallMesh();
      const check = checkNamed('a task is not stopped before its replacement serves');
      const [host, own] = [hostOf(mesh, 1), claimOf(mesh, 1)];
      const state = stateOf(host);
      const lastFailure = hasFailed ? failed({ kind: 'unhealthy' }) : undefined;
      const body = { ...own.body, run: CLAIM_PHASE.started, container: null, lastFailure };
      const row = { ...own.row, group: `${own.row.group}9`, body: encode(body) };
      const newer = { row, body };
      insertEntry(state.table, rowKey(row), newer);
      for (const service of state.services.values()) service.generation = row.group;
      release(own, { kind: 'replaced', by: row.origin });
      const wrote = { host, state, rows: [own.row, row], gone: [], claims: [own, newer] };
      expect(check.wrote?.(mesh, createMemory(), wrote)).toHaveLength(hasFailed ? 0 : 1);
    },
  );

  it.each([true, false])(
    'a new version that served and restarts in the same turn (served: %s)',
    (hasServed) => {
      const mesh = smallMesh();
      const [host, own] = [hostOf(mesh, 1), claimOf(mesh, 1)];
      const state = stateOf(host);
      const newer = { ...own.row, group: `${own.row.group}9`, origin: hostOf(mesh, 2).id };
      const restarted = { ...own.body, run: CLAIM_PHASE.started };
      insertEntry(state.table, rowKey(newer), { row: newer, body: restarted });
      for (const service of state.services.values()) service.generation = newer.group;
      const heard = { ...newer, body: encode(hasServed ? own.body : restarted) };
      release(own, { kind: 'replaced', by: newer.origin });
      const wrote = { host, state, rows: [heard, own.row], gone: [], claims: [own] };
      const found = checkNamed('a task is not stopped before its replacement serves').wrote?.(
        mesh,
        createMemory(),
        wrote,
      );
      expect(found).toHaveLength(hasServed ? 0 : 1);
    },
  );

  it.each([
    ['ended', 0],
    ['was unhealthy', 0],
    ['was unhealthy and is well again', 0],
    ['was removed', 0],
    ['was well', 1],
  ])('a container that failed before its engine ended (it %s)', (how, faults) => {
    const mesh = smallMesh();
    const [host, own] = [hostOf(mesh, 2), claimOf(mesh, 2)];
    if (how === 'ended') die(host.engine, containerOf(mesh, 2).name, 1);
    if (how.startsWith('was unhealthy')) {
      const { name } = containerOf(mesh, 2);
      host.engine.containers.get(name)!.plan.options.Healthcheck = {};
      sicken(host.engine, name);
      if (how.endsWith('well again')) cure(host.engine, name);
    }
    restart(host.engine, 'newer', 'stopped');
    Object.assign(own.body, { run: CLAIM_PHASE.started, engineStart: 'older' });
    own.body.reason = { kind: 'starts-again', pauseMs: 500 };
    own.body.lastFailure = failed(
      how === 'was removed' ? { kind: 'container-removed' } : { kind: 'exited', code: 1 },
    );
    const wrote = { host, state: stateOf(host), rows: [own.row], gone: [], claims: [own] };
    const found = checkNamed('own claims are of the present boot and engine start').wrote?.(
      mesh,
      createMemory(),
      wrote,
    );
    expect(found).toHaveLength(faults);
  });

  it.each([true, false])(
    'a claim that is written again with the failure it had on disk (had it: %s)',
    (isSaid) => {
      const mesh = smallMesh();
      const [host, own] = [hostOf(mesh, 2), claimOf(mesh, 2)];
      Object.assign(own.body, { run: CLAIM_PHASE.started, engineStart: 'older' });
      own.body.reason = { kind: 'starts-again', pauseMs: 500 };
      own.body.lastFailure = failed({ kind: 'exited', code: 1 });
      if (isSaid) host.disk.rows.set(rowKey(own.row), { ...own.row, body: encode(own.body) });
      const wrote = { host, state: stateOf(host), rows: [own.row], gone: [], claims: [own] };
      const found = checkNamed('own claims are of the present boot and engine start').wrote?.(
        mesh,
        createMemory(),
        wrote,
      );
      expect(found).toHaveLength(isSaid ? 0 : 1);
    },
  );

  it.each([true, false])(
    'containers of a service whose rows are held only in part (in part: %s)',
    (isInPart) => {
      const mesh = smallMesh();
      const check = checkNamed('no container without a claim');
      const memory = createMemory();
      const host = hostOf(mesh, 2);
      const state = stateOf(host);
      state.gossip.synced = false;
      dropRow(host, claimOf(mesh, 2).row);
      if (isInPart) state.services.clear();
      const found = [0, 30_000].flatMap((ms) => {
        mesh.world.now += ms;
        return check.look(mesh, memory);
      });
      expect(found).toHaveLength(isInPart ? 0 : 1);
    },
  );

  it.each([true, false])('ended containers of a service that the store has lost (lost: %s)', (isLost) => {
    const mesh = smallMesh();
    const state = stateOf(hostOf(mesh, 2));
    endTooOften(mesh, 2);
    state.gossip.synced = false;
    if (isLost) state.services.clear();
    const found = checkNamed('no ended container is left behind').look(mesh, createMemory());
    expect(found).toHaveLength(isLost ? 0 : 1);
  });

  it.each([
    ['by the agent that ended', 0],
    ['by this one, which adds its address', 1],
    ['by this one at once', 1],
  ])('a resumed task that was decided before the agent started (%s)', (decider, faults) => {
    const mesh = smallMesh();
    const check = checkNamed('a restarted host asks others before it resumes tasks');
    const [memory, host, own] = [createMemory(), hostOf(mesh, 2), claimOf(mesh, 2)];
    const state = stateOf(host);
    state.membership.startedAt = state.now;
    const { plan } = host.engine.containers.get(own.body.container ?? '')!;
    own.body.reason = { kind: 'resumed' };
    const decided = { ...own, row: { ...own.row, body: encode({ ...own.body, container: null }) } };
    const write = (claim: typeof own): void =>
      void check.wrote?.(mesh, memory, { host, state, rows: [claim.row], gone: [], claims: [claim] });
    if (decider === 'by this one, which adds its address') write(decided);
    if (decider !== 'by this one at once') host.disk.rows.set(rowKey(own.row), decided.row);
    write(own);
    const container = { ...plan, claim: claimId(own.row.id, own.row.group) };
    const found = check.asked?.(mesh, memory, { host, state, op: { op: 'start', container } });
    expect(found).toHaveLength(faults);
  });

  it.each([true, false])('a service that only one of two hosts with one key held (two: %s)', (isDoubled) => {
    const mesh = smallMesh();
    const check = checkNamed('only removed services are collected');
    const host = hostOf(mesh, 1);
    const state = stateOf(host);
    const [row] = rowsOf(host, 'service');
    for (const other of mesh.hosts) other.disk.rows.clear();
    hostOf(mesh, 2).disk.rows.set(rowKey(row!), row!);
    if (isDoubled) mesh.twins.set(hostOf(mesh, 2), hostOf(mesh, 2));
    writeRow(state, 'watermark', 'services', 'living', { upTo: state.meta.hlc, living: [] });
    const wrote = { host, state, rows: rowsOf(host, 'watermark'), gone: [], claims: [] };
    expect(check.wrote?.(mesh, createMemory(), wrote)).toHaveLength(isDoubled ? 0 : 1);
  });

  it.each([true, false])('old names on hosts that get news only by repair (no flood: %s)', (isLonely) => {
    const mesh = smallMesh();
    const check = checkNamed('no name leads to a container that is being stopped');
    const memory = createMemory();
    check.look(mesh, memory);
    runFor(mesh, 8_000);
    const host = hostOf(mesh, 2);
    if (isLonely) mesh.net.links.get(host.agent!)!.ring.clear();
    const { name, claim } = containerOf(mesh, 2);
    for (const other of mesh.hosts) other.engine.containers.get(name)?.plan.ports.splice(0);
    const op = { op: 'stop', name, claim, graceMs: 0 } as const;
    const found = check.asked?.(mesh, memory, { host, state: stateOf(host), op });
    expect(found).toHaveLength(isLonely ? 0 : 2);
  });

  it.each([true, false])('a dead container whose port another one has taken (taken: %s)', (isLeading) => {
    const mesh = smallMesh();
    const task = taskOn(mesh, 1, 2);
    Object.assign(task, { containerAddress: '172.17.0.99' });
    if (!isLeading) Object.assign(task, { ports: [] });
    const found = checkNamed('one running endpoint per slot in DNS').look(mesh, createMemory());
    expect(found).toHaveLength(isLeading ? 0 : 1);
  });

  it('commands that a host answers after it was cut off for good', () => {
    const mesh = smallMesh();
    const late = hostOf(mesh, 3);
    freeze(late, 60_000);
    const services = [serviceSpec('api', 1)];
    const answer = command(mesh, late, { command: 'deploy', stack: null, services });
    runFor(mesh, 1_000);
    healCore(mesh, ['h3 cut']);
    runFor(mesh, 5_000);
    expect(answer.result?.ok).toBe(true);
    expect(checkNamed('nothing acknowledged is lost').look(mesh, createMemory())).toEqual([]);
  });

  it('hosts that would stay broken, when the only other one is about to leave', () => {
    const mesh = smallMesh();
    command(mesh, hostOf(mesh, 3), { command: 'leave', force: true });
    runFor(mesh, 100);
    healCore(mesh, ['h1 off', 'h2 full']);
    expect(mesh.outside.size).toBe(0);
  });

  it.each([true, false])('claims that wait for room to start again (waits: %s)', (isWaiting) => {
    const mesh = smallMesh();
    const { row, body } = claimOf(mesh, 2);
    body.memoryBytes = 2 ** 50;
    const work = stateOf(hostOf(mesh, 2)).local.work.get(claimId(row.id, row.group));
    if (isWaiting) work!.phase = 'waiting';
    const found = checkNamed('no host promises more room than it has').look(mesh, createMemory());
    expect(found).toHaveLength(isWaiting ? 0 : 1);
  });
});
