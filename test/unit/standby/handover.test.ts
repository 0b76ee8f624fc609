/**
 * One guard stands before the end of a primary's role, and advice is about the mesh after the command
 * (rules D28, D30).
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Command } from '../../../protocol/base/input.ts';
import { planUndoFailover } from '../../../protocol/control/commands/volumes/after-failover.ts';
import { planFailover } from '../../../protocol/control/commands/volumes/failover.ts';
import { hostState, noteHostChanged } from '../../../protocol/membership/verdict/view.ts';
import type { FailoverWithAside } from '../../../protocol/model/volumes/aside.ts';
import { describeLostWrites } from '../../../protocol/model/volumes/failovers.ts';
import { refuseHandover } from '../../../protocol/model/volumes/handover.ts';
import { running } from '../../../sim/engine/engine.ts';
import { boot, cutPower, type Host } from '../../../sim/machine/host.ts';
import { command, commandOk, heal, runFor, runUntilTrue, split, stateOf } from '../../../sim/mesh/mesh.ts';
import { dataAdviceAt } from '../mesh/advice.ts';
import { AUTO, FENCED, problemsAt, story, watch } from './story.ts';

const failOver = ({ name }: Host): Command => ({ command: 'takeOver', volume: 'data', host: name });
const alertsAt = (host: Host) => problemsAt(host, 'taken-over', 'set-aside');

function withFullDisk() {
  const all = story(2, { copies: 1, everyMs: 2_000 });
  all.primary.disk.isFull = true;
  runUntilTrue(all.mesh, 60_000, () => hostState(stateOf(all.standbyHost), all.primary.id) === 'stalled');
  return all;
}

it('a primary with a full disk keeps its role, however long it is stalled', () => {
  const { mesh, primary, standbyHost } = withFullDisk();
  for (const ms of [0, stateOf(primary).config.tunables.agentDownAfterMs]) {
    runFor(mesh, ms);
    const answer = command(mesh, standbyHost, failOver(standbyHost));
    expect(watch(mesh, 3_000)).toEqual([primary.name]);
    expect(answer.result).toMatchObject({ failure: { code: 'BUSY' } });
    expect(refuseHandover(stateOf(standbyHost), 'data', standbyHost.id)?.code).toBe('NOT_ALLOWED');
    expect(refuseHandover(stateOf(standbyHost), 'data', standbyHost.id, true)).toBeNull();
  }
  const { result } = commandOk(mesh, standbyHost, { command: 'removeHost', host: primary.name });
  expect(JSON.stringify(result)).toContain('may still be writing');
});

it('a host with a full disk stops a removed service', () => {
  const { mesh, primary, standbyHost } = withFullDisk();
  commandOk(mesh, standbyHost, { command: 'removeServices', services: ['db'] });
  runFor(mesh, 15_000);
  expect(running(primary.engine)).toEqual([]);
});

it('a host with a full disk stops a stopped service, whose container starts again later', () => {
  const { mesh, primary, standbyHost } = withFullDisk();
  const names = () => running(primary.engine).map(({ name }) => name);
  const before = names();
  commandOk(mesh, standbyHost, { command: 'stop', names: ['db'] });
  runFor(mesh, 15_000);
  expect(names()).toEqual([]);
  primary.disk.isFull = false;
  runFor(mesh, 30_000);
  commandOk(mesh, standbyHost, { command: 'start', names: ['db'] });
  runFor(mesh, 10_000);
  expect(names()).toEqual(before);
});

it('the cost of a failover has the age that the standby host has answered', () => {
  const { primary, standbyHost } = story(2, { copies: 1, everyMs: 2_000 });
  const state = stateOf(standbyHost);
  state.membership.peers.get(primary.id)!.state = 'stalled';
  noteHostChanged(state, primary.id);
  const times = new Map([
    [standbyHost.id, new Map(['data', 'logs'].map((one) => [one, state.wall - 3_500]))],
  ]);
  expect(planFailover(state, 'db', undefined, times)).toMatchObject({
    plan: { cost: expect.stringContaining('the last 4 s') },
  });
});

it.each([3, 4])('the removal of the dead primary among %i hosts advises a failover that works', (hosts) => {
  const { mesh, primary, standbyHost, other } = story(hosts, { ...FENCED, afterMs: 120_000 });
  cutPower(primary);
  runFor(mesh, 25_000);
  expect(dataAdviceAt(other)).toContain('by itself');
  const said = JSON.stringify(commandOk(mesh, other, { command: 'removeHost', host: primary.name }).result);
  expect(said).not.toMatch(/by itself|restore/);
  expect(said).toContain('`shoal recover db`');
  runFor(mesh, 5_000);
  commandOk(mesh, standbyHost, failOver(standbyHost));
  expect(watch(mesh, 10_000).at(-1)).toBe(standbyHost.name);
  expect(alertsAt(other).map(({ done }) => done ?? '')).toEqual([expect.not.stringContaining('is back')]);
  expect(planUndoFailover(stateOf(other), 'db')).toMatchObject({ code: 'NOT_FOUND' });
});

const restoreOn = ({ name }: Host): Command[] =>
  ['data', 'logs'].flatMap((volume): Command[] => [
    { command: 'useVolume', volume, host: name, isThere: true },
    { command: 'volumeRestored', volume, since: 0 },
  ]);

it.each(['restore', 'move'])('a %s ends the alert of an earlier failover', (how) => {
  const { mesh, primary, standbyHost } = story(3, AUTO);
  cutPower(primary);
  runFor(mesh, 30_000);
  boot(primary);
  runFor(mesh, 20_000);
  expect(alertsAt(standbyHost)).toMatchObject([{ failover: { actions: ['keep', 'undo'] } }]);
  const move: Command = { command: 'moveVolumes', moved: ['data', 'logs'], host: primary.id };
  for (const step of how === 'move' ? [move] : restoreOn(standbyHost)) commandOk(mesh, standbyHost, step);
  expect(alertsAt(standbyHost)).toEqual([]);
  expect(planUndoFailover(stateOf(standbyHost), 'db')).toHaveProperty('plan');
});

it('writes that turn up after a restore are told, without the offer of an undo', () => {
  const { mesh, primary, standbyHost, other } = story(3, AUTO);
  split(mesh, [primary], [standbyHost, other]);
  runFor(mesh, 40_000);
  for (const step of restoreOn(standbyHost)) commandOk(mesh, standbyHost, step);
  heal(mesh);
  runFor(mesh, 25_000);
  expect(alertsAt(other)).toMatchObject([{ kind: 'set-aside', failover: { actions: ['keep'] } }]);
});

it('the announced spans cover each lost second once, and no other', async () => {
  const gap = fc.tuple(fc.nat(50), fc.nat(10)).map(([at, length]) => [at * 1_000, (at + length) * 1_000]);
  const law = fc.property(fc.array(gap, { minLength: 1 }), (gaps) => {
    const text = describeLostWrites(gaps.map(([since, until]) => ({ since, until }) as FailoverWithAside));
    const told = [...text.matchAll(/from (.+?UTC) to (.+?UTC)/g)].map((one) => one.slice(1).map(Date.parse));
    for (let at = 500; at < 60_000; at += 1_000) {
      const covers = ([since, until]: number[]) => since! < at && at < until!;
      expect(told.filter(covers).length).toBe(Number(gaps.some(covers)));
    }
  });
  await fc.assert(law, { seed: 1, numRuns: 30 });
});
