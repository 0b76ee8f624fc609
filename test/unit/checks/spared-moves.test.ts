/**
 * Updates and moves that look like faults but are none. Each check sees such a case, which it must not
 * report, and a similar real fault, which it must.
 */
import { describe, expect, it } from 'vitest';
import { slotService } from '../../../protocol/base/slot.ts';
import { CLAIM_PHASE, type ClaimBody } from '../../../protocol/rows/records/claim.ts';
import type { RowEntry } from '../../../protocol/rows/records/kind.ts';
import type { Row } from '../../../protocol/rows/records/row.ts';
import { entryOf } from '../../../protocol/rows/records/table.ts';
import { writeRow } from '../../../protocol/rows/records/write.ts';
import { createMemory } from '../../../sim/checks/check.ts';
import { die, halt, perform } from '../../../sim/engine/engine.ts';
import { cutPower } from '../../../sim/machine/host.ts';
import { createMesh, deploy, type Mesh, runFor, serviceSpec, stateOf } from '../../../sim/mesh/mesh.ts';
import { jobSpec } from '../../../sim/workload/schedule.ts';
import { MINUTE, SHORT_WAITS, visitedMesh, web } from '../mesh/autoscaled.ts';
import { jobMesh, resultsOn, until } from '../mesh/schedules.ts';
import { claimOf, containerOf, dropRow, hostOf, peerOf, rowsOf } from './edit.ts';
import { checkNamed, smallMesh } from './proof.ts';

/**
 * Lets host 2, as steward, allow both slots at once. Only the circumstances of a test make that right.
 * Returns what the check gets.
 */
function letBothMove(mesh: Mesh, claims: readonly RowEntry<ClaimBody>[]) {
  const host = hostOf(mesh, 2);
  const [{ id, group }] = claims.map(({ row }) => row) as [Row];
  const slots = claims.map(({ row }) => row.id);
  writeRow(stateOf(host), 'rollout', slotService(id), 'update', { generation: group, slots, floor: '' });
  return { host, state: stateOf(host), rows: rowsOf(host, 'rollout'), gone: [], claims: [] };
}

const faultsOf = (mesh: Mesh, wrote: ReturnType<typeof letBothMove>): string[] | undefined =>
  checkNamed('an update replaces one task at a time').wrote?.(mesh, createMemory(), wrote);

describe('a check does not report', () => {
  it('an added replica that waits for memory, unless a host has it', () => {
    const visited = visitedMesh(2, { tunables: SHORT_WAITS });
    const { mesh, others } = visited;
    const survivor = hostOf(mesh, 1);
    visited.deploy(web(1, 'max=4'));
    visited.visit(4);
    runFor(mesh, 6 * MINUTE);
    expect(visited.count()).toBe(4);
    others.set(survivor, { memoryMille: 990 });
    runFor(mesh, 10_000);
    cutPower(hostOf(mesh, 2));
    runFor(mesh, MINUTE);
    const checks = ['every slot that some host can run is held', 'a group runs if a host suits it'];
    const reports = () => checks.map((name) => checkNamed(name).look(mesh, createMemory()).length > 0);
    expect(reports()).toEqual([false, false]);

    const { membership } = stateOf(survivor);
    membership.load = { ...membership.load, memoryMille: 100 };
    membership.sentLoad = null;
    expect(reports()).toEqual([true, true]);
  });

  it('a scheduled task of the former version that is stopped at its timeout', () => {
    const mesh = jobMesh(1);
    const host = hostOf(mesh, 1);
    const memory = createMemory();
    const found: string[] = [];
    for (let second = 12; second < 55; second++) {
      until(mesh, second);
      if (second === 12 || second === 35)
        deploy(mesh, host, jobSpec('10 * * * * *', `job:${900 + second}`, { timeout: 15 }));
      found.push(...checkNamed('an update keeps the service up').look(mesh, memory));
    }
    expect(resultsOn(host)).toEqual(['timed-out']);
    expect(found).toEqual([]);
  });

  it.each([true, false])('an old task that a paused update has not reached (paused: %s)', (isPaused) => {
    let isBroken = true;
    const image = (name: string) => (name === 'web:2' && isBroken ? { exitMs: 300, exitCode: 1 } : {});
    const mesh = createMesh({ hosts: 2, image });
    const host = hostOf(mesh, 1);
    const UpdateConfig = { FailureAction: 'pause' } as const;
    for (const Image of ['web:1', 'web:2']) {
      runFor(mesh, 8_000);
      deploy(mesh, host, serviceSpec('web', 2, { TaskTemplate: { ContainerSpec: { Image } }, UpdateConfig }));
    }
    runFor(mesh, 3_000);
    isBroken = false;
    runFor(mesh, 60_000);
    if (!isPaused) for (const row of rowsOf(host, 'rollout')) dropRow(host, row);
    const found = checkNamed('every slot that some host can run is held').look(mesh, createMemory());
    expect(found).toHaveLength(isPaused ? 0 : 1);
  });

  it.each([true, false])(
    'slots that a steward had allowed before it lost its store (before: %s)',
    (isBefore) => {
      const mesh = smallMesh();
      const own = claimOf(mesh, 2);
      own.body.run = CLAIM_PHASE.started;
      const wrote = letBothMove(mesh, [own, claimOf(mesh, 1)]);
      if (isBefore) wrote.state.meta.epoch += 1;
      expect(faultsOf(mesh, wrote)).toHaveLength(isBefore ? 0 : 1);
    },
  );

  it.each([true, false])('slots of hosts whose engines came back in the same turn (back: %s)', (isBack) => {
    const mesh = smallMesh();
    const own = claimOf(mesh, 2);
    const wrote = letBothMove(mesh, [own, claimOf(mesh, 1)]);
    dropRow(wrote.host, own.row);
    if (isBack) wrote.rows.push(...rowsOf(wrote.host, 'host'));
    expect(faultsOf(mesh, wrote)).toHaveLength(isBack ? 0 : 1);
  });

  it.each([true, false])(
    'tasks that start on hosts which came back in the same turn (back: %s)',
    (isBack) => {
      const mesh = smallMesh();
      const own = claimOf(mesh, 2);
      own.body.run = CLAIM_PHASE.started;
      const wrote = letBothMove(mesh, [own, claimOf(mesh, 1)]);
      if (isBack) wrote.rows.push(...rowsOf(wrote.host, 'host'));
      expect(faultsOf(mesh, wrote)).toHaveLength(isBack ? 0 : 1);
    },
  );

  it.each([true, false])(
    'hosts that came back in the same turn and may resume their tasks (back: %s)',
    (isBack) => {
      const mesh = smallMesh();
      const other = claimOf(mesh, 1);
      const wrote = letBothMove(mesh, [other, claimOf(mesh, 2)]);
      // Host 1 has booted, and may resume what it ran.
      const held = entryOf(wrote.state.table, 'claim', other.row.id, other.row.group, other.row.origin);
      held!.body.boot = 'earlier';
      peerOf(mesh, 2, 1).lastStartAt = wrote.state.now;
      if (isBack) wrote.rows.push(...rowsOf(wrote.host, 'host'));
      expect(faultsOf(mesh, wrote)).toHaveLength(isBack ? 0 : 1);
    },
  );

  it.each([true, false])('a container that died before its agent lost its store (died: %s)', (hasDied) => {
    const mesh = smallMesh();
    const check = checkNamed('no healthy task is stopped without a cause');
    const memory = createMemory();
    const [host, { name, claim }] = [hostOf(mesh, 2), containerOf(mesh, 2)];
    expect([...check.look(mesh, memory), ...check.look(mesh, memory)]).toEqual([]);
    if (hasDied) die(host.engine, name, 137);
    else perform(host.engine, { op: 'stop', name, claim, graceMs: 0 });
    runFor(mesh, 400);
    for (const row of rowsOf(host, 'claim')) if (row.origin === host.id) dropRow(host, row);
    expect(check.look(mesh, memory)).toHaveLength(hasDied ? 0 : 1);
  });

  it.each([true, false])('a container that a move of its volume has just stopped (move: %s)', (isMove) => {
    const mesh = smallMesh();
    const check = checkNamed('no healthy task is stopped without a cause');
    const memory = createMemory();
    const [{ engine }, { name }] = [hostOf(mesh, 2), containerOf(mesh, 2)];
    expect([...check.look(mesh, memory), ...check.look(mesh, memory)]).toEqual([]);
    halt(engine, name);
    if (!isMove) delete engine.containers.get(name)!.seen.isHaltedForMove;
    expect(check.look(mesh, memory)).toHaveLength(isMove ? 0 : 1);
  });

  it.each([true, false])('a container whose start the agent does not know of yet (known: %s)', (isTold) => {
    const mesh = smallMesh();
    const check = checkNamed('one holder per slot on each side of a cut');
    const memory = createMemory();
    const second = containerOf(mesh, 2);
    second.claim = containerOf(mesh, 1).claim;
    if (!isTold) hostOf(mesh, 2).engine.busy.set(second.name, 'starting');
    const found = [0, 30_000].flatMap((ms) => {
      mesh.world.now += ms;
      return check.look(mesh, memory);
    });
    expect(found).toHaveLength(isTold ? 1 : 0);
  });
});
