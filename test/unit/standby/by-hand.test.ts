/**
 * A failover by hand honours the fence, and a stack's failover is one incident that is kept or undone
 * (rules D27 to D31).
 */

import { describe, expect, it } from 'vitest';
import type { StandbyInput } from '../../../protocol/base/contract/standby.ts';
import type { Command } from '../../../protocol/base/input.ts';
import { describeVolumeCopy } from '../../../protocol/base/words/volume-info.ts';
import {
  planKeepFailover,
  planUndoFailover,
} from '../../../protocol/control/commands/volumes/after-failover.ts';
import { planFailover } from '../../../protocol/control/commands/volumes/failover.ts';
import { isFailure } from '../../../protocol/model/services/find.ts';
import { overallStatus } from '../../../protocol/views/overview/status.ts';
import { failoverProgress } from '../../../protocol/views/queries/failover.ts';
import { volumeInfo } from '../../../protocol/views/queries/volumes.ts';
import { running, sicken } from '../../../sim/engine/engine.ts';
import { hasAll, writesIn } from '../../../sim/engine/writes.ts';
import { boot, cutPower, type Host, killAgent } from '../../../sim/machine/host.ts';
import {
  command,
  commandOk,
  heal,
  type Mesh,
  runFor,
  runUntilTrue,
  split,
  stateOf,
} from '../../../sim/mesh/mesh.ts';
import { withStandbys } from '../../../sim/workload/standbys.ts';
import { dataAdviceAt } from '../mesh/advice.ts';
import { readyMesh } from '../mesh/scenario.ts';
import { AUTO, asideOn, FENCED, problemsAt, story, watch, writerNames } from './story.ts';

/** No failover comes by itself within a test. */
const PATIENT = { ...FENCED, afterMs: 3_600_000 };
const failOver = ({ name }: Host, isForced = false): Command => ({
  command: 'takeOver',
  volume: 'data',
  host: name,
  isForced,
});
const undo = (stack: string): Command => ({ command: 'undoFailover', stack, isForced: false });
const incidentsAt = (host: Host) => problemsAt(host, 'taken-over', 'set-aside');

function refusalOf(mesh: Mesh, host: Host, what: Command): string | undefined {
  const answer = command(mesh, host, what);
  runUntilTrue(mesh, 10_000, () => Boolean(answer.result));
  return answer.result?.ok === false ? answer.result.failure.message : undefined;
}

describe('a failover by hand', () => {
  it('is neither advised nor taken by a standby host that is cut off, unless it is forced', () => {
    const { mesh, primary, standbyHost, other } = story(3, FENCED);
    split(mesh, [standbyHost], [primary, other]);
    runFor(mesh, 40_000);
    const told = JSON.stringify(overallStatus(stateOf(standbyHost)).troubles);
    expect(told).toContain(`${primary.name} may still be writing`);
    expect(told).not.toMatch(/shoal (failover|volume use)/);
    expect(refusalOf(mesh, standbyHost, failOver(standbyHost))).toMatch(`${standbyHost.name} wins`);
    expect(watch(mesh, 10_000)).toEqual([primary.name]);
    commandOk(mesh, standbyHost, failOver(standbyHost, true));
    runUntilTrue(mesh, 10_000, () => writerNames(mesh).length === 2);
    heal(mesh);
    runFor(mesh, 30_000);
    expect(writerNames(mesh)).toEqual([standbyHost.name]);
  });

  it('is written by the standby host, and only once the lease has expired', () => {
    const { mesh, primary, standbyHost, other } = story(3, PATIENT);
    split(mesh, [primary], [standbyHost, other]);
    runFor(mesh, 8_000);
    expect(dataAdviceAt(other)).toMatch(/will fail over to \S+ by itself.*wait for it.*`shoal recover db`/);
    expect(refusalOf(mesh, standbyHost, failOver(standbyHost))).toContain(
      'may not have paused its tasks yet',
    );
    runFor(mesh, 15_000);
    expect(refusalOf(mesh, other, failOver(standbyHost))).toContain('may not have paused its tasks yet');
    expect(planFailover(stateOf(primary), 'db')).toMatchObject({
      steps: [{ isResume: true, danger: expect.stringContaining('both hosts accept writes') }],
    });
    commandOk(mesh, standbyHost, failOver(standbyHost));
    expect(watch(mesh, 10_000).at(-1)).toBe(standbyHost.name);
  });

  it('needs no force after the lost primary was removed', () => {
    const { mesh, primary, standbyHost } = story(3, PATIENT);
    cutPower(primary);
    runFor(mesh, 20_000);
    commandOk(mesh, standbyHost, { command: 'removeHost', host: primary.name, force: true });
    runFor(mesh, 10_000);
    commandOk(mesh, standbyHost, failOver(standbyHost));
    expect(watch(mesh, 10_000).at(-1)).toBe(standbyHost.name);
  });

  it.each([
    ['a fenced volume', PATIENT],
    ['a volume without a fence', AUTO],
  ])('needs force for %s while only the agent of the primary is down', (_, given) => {
    const { mesh, primary, standbyHost } = story(3, given);
    killAgent(primary);
    runFor(mesh, 30_000);
    expect(refusalOf(mesh, standbyHost, failOver(standbyHost))).toContain('its agent does not answer');
  });

  it('needs force while an unhealthy task runs on a live primary', () => {
    const { mesh, primary, standbyHost } = story(3, AUTO);
    sicken(primary.engine, running(primary.engine)[0]!.name);
    runFor(mesh, 3_000);
    expect(refusalOf(mesh, standbyHost, failOver(standbyHost))).toMatch(
      /may accept writes.*shoal volume move/,
    );
    expect(refusalOf(mesh, standbyHost, failOver(standbyHost, true))).toBeUndefined();
  });

  it('is offered as `shoal recover` in the alert about the lost host', () => {
    const { mesh, primary } = story(2, FENCED);
    const value = { kind: 'webhook', url: 'https://ops.test/' };
    commandOk(mesh, primary, { command: 'putObject', type: 'target', name: 'ops', value });
    runFor(mesh, 6_000);
    cutPower(primary);
    runFor(mesh, 90_000);
    const items = mesh.world.outside.received.flatMap(({ message }) => message.items);
    const commands = items.flatMap(({ fixes = [] }) => fixes.flatMap(({ command }) => command ?? []));
    expect(commands).toEqual(['shoal recover db']);
  });

  it('needs no force on two hosts, where no automatic one is promised', () => {
    const { mesh, primary, standbyHost } = story(2, FENCED);
    cutPower(primary);
    runFor(mesh, 40_000);
    const [problem] = problemsAt(standbyHost, 'waits-for-data');
    expect(problem?.command).toBe('shoal recover db');
    expect(JSON.stringify(problem)).not.toMatch(/automatic|by itself/);
    commandOk(mesh, standbyHost, failOver(standbyHost));
    expect(watch(mesh, 10_000).at(-1)).toBe(standbyHost.name);
  });
});

/** Lists all partitions of so many hosts. Each digit is the side of one host, and the primary comes first. */
function partitionsOf(hosts: number): string[] {
  if (hosts === 1) return ['0'];
  return partitionsOf(hosts - 1).flatMap((sides) =>
    Array.from({ length: new Set(sides).size + 1 }, (_, side) => `${sides}${side}`),
  );
}

/** The 52 partitions of five hosts take a minute, so they run only with `SHOAL_TEST_MESH_SIZES=5`. */
const SIZES = (process.env['SHOAL_TEST_MESH_SIZES'] ?? '3,4').split(',').map(Number);

it.each(SIZES.flatMap(partitionsOf))(
  'sides %s: failovers by hand on every host give no second writer',
  (sides) => {
    const { mesh, primary, standbyHosts, others } = story(sides.length, {
      ...PATIENT,
      copies: sides.length > 3 ? 2 : 1,
    });
    const hosts = [primary, ...standbyHosts, ...others];
    const groups = [...Map.groupBy(hosts, (_, at) => sides[at]).values()];
    const seen: string[] = [];
    split(mesh, ...groups);
    for (let round = 0; round < 12; round++) {
      for (const host of hosts)
        for (const standbyHost of standbyHosts) command(mesh, host, failOver(standbyHost));
      watch(mesh, 3_000, seen);
    }
    heal(mesh);
    watch(mesh, 15_000, seen);
    runUntilTrue(mesh, 60_000, () => writerNames(mesh).length === 1);
    const majority = groups.find(({ length }) => 2 * length > hosts.length) ?? [];
    const heirs = majority.includes(primary) ? [] : standbyHosts.filter((one) => majority.includes(one));
    expect((heirs.length > 0 ? heirs : [primary]).map(({ name }) => name)).toContain(writerNames(mesh)[0]);
  },
);

describe('the failover of a stack', () => {
  /** Fails two services with three volumes over. Their settings differ, so each has a failover of its own. */
  function failedOver(given: StandbyInput, lose: (mesh: Mesh, primary: Host) => void) {
    const mesh = readyMesh(3);
    const [primary, standbyHost, other] = mesh.hosts as [Host, Host, Host];
    const value = { kind: 'webhook', url: 'https://ops.test' };
    commandOk(mesh, other, { command: 'putObject', type: 'target', name: 'ops', value });
    for (const constraint of ['node.hostname==h1', 'node.hostname!=h3']) {
      const services = [
        withStandbys('shop_db', ['data', 'logs'], given),
        withStandbys('shop_web', ['uploads'], { ...given, everyMs: 3_000 }),
      ];
      for (const { TaskTemplate } of services) TaskTemplate.Placement = { Constraints: [constraint] };
      commandOk(mesh, primary, { command: 'deploy', stack: 'shop', services });
      runFor(mesh, 15_000);
    }
    lose(mesh, primary);
    runFor(mesh, 30_000);
    const planned = planFailover(stateOf(other), 'shop');
    if (isFailure(planned)) throw new Error(planned.message);
    expect(planned.plan.cost).toMatch(/^shop fails over to h2, and loses .* in data, logs, uploads$/);
    for (const { volume, host } of planned.steps)
      commandOk(mesh, standbyHost, { command: 'takeOver', volume, host });
    runFor(mesh, 30_000);
    const alerts = () =>
      mesh.world.outside.received
        .flatMap(({ message }) => message.items)
        .filter(({ text }) => text.includes('has failed over'));
    return { mesh, primary, standbyHost, other, alerts };
  }
  const powerCut = (_: Mesh, primary: Host) => cutPower(primary);

  it('is one incident with one alert, which the return of the primary updates', () => {
    const { mesh, primary, other, alerts } = failedOver(PATIENT, powerCut);
    const before = overallStatus(stateOf(other), 'shop').troubles.filter(({ failover }) => failover);
    expect(before).toMatchObject([{ kind: 'taken-over', failover: { stack: 'shop', actions: ['keep'] } }]);
    expect(alerts()).toHaveLength(1);
    const info = volumeInfo(stateOf(other), 'data');
    expect(describeVolumeCopy(info, info.copies.find(({ isUsed }) => !isUsed)!)).toContain(
      'with the writes that the failover lost',
    );
    expect(refusalOf(mesh, other, undo('shop'))).toContain('an undo needs the data on h1');
    boot(primary);
    runFor(mesh, 30_000);
    expect(incidentsAt(other)).toMatchObject([
      { key: before[0]?.key, failover: { actions: ['keep', 'undo'] } },
    ]);
    expect(alerts()).toHaveLength(2);
    const [name = ''] = asideOn(primary);
    const time = volumeInfo(stateOf(other), name).aside?.at.slice(11, 19).replaceAll(':', '');
    expect(name.slice(-6)).toBe(time);
  });

  it('stays closed if it was kept and the primary has no later writes', () => {
    const { mesh, primary, other } = failedOver(PATIENT, powerCut);
    commandOk(mesh, other, { command: 'keepFailover', stack: 'shop' });
    boot(primary);
    runFor(mesh, 30_000);
    expect([incidentsAt(other), asideOn(primary).length]).toEqual([[], 3]);
    expect(planKeepFailover(stateOf(other), 'shop')).toMatchObject({ setAside: asideOn(primary) });
  });

  it('opens again if the primary has written on', () => {
    const { mesh, other } = failedOver({ copies: 1, everyMs: 2_000 }, (mesh, primary) =>
      split(mesh, [primary], mesh.hosts.slice(1)),
    );
    commandOk(mesh, other, { command: 'keepFailover', stack: 'shop' });
    expect(incidentsAt(other)).toEqual([]);
    heal(mesh);
    runFor(mesh, 30_000);
    expect(incidentsAt(other)).toHaveLength(1);
  });

  it('is undone once, with all its volumes, and not beside a primary that is cut off from it', () => {
    const { mesh, primary, standbyHost, other } = failedOver(PATIENT, powerCut);
    const former = writesIn(primary.engine, 'uploads');
    boot(primary);
    runFor(mesh, 30_000);
    split(mesh, [primary], [standbyHost, other]);
    runFor(mesh, 10_000);
    expect(planUndoFailover(stateOf(primary), 'shop')).toMatchObject({
      plan: { danger: expect.stringContaining('h1 wins') },
    });
    expect(refusalOf(mesh, primary, undo('shop'))).toContain('h2 may still be writing');
    heal(mesh);
    runFor(mesh, 20_000);
    commandOk(mesh, other, undo('shop'));
    expect(failoverProgress(stateOf(other), 'shop').waitsFor).not.toBeNull();
    expect(watch(mesh, 40_000).at(-1)).toBe(primary.name);
    expect(failoverProgress(stateOf(other), 'shop').waitsFor).toBeNull();
    expect(hasAll(writesIn(primary.engine, 'uploads'), former)).toBe(true);
    expect([incidentsAt(other), asideOn(standbyHost).length]).toEqual([[], 3]);
    expect(refusalOf(mesh, other, undo('shop'))).toContain('already undone');
  });
});
