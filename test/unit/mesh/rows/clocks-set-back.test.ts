/** The mesh goes on after clocks that were ahead are corrected (rules R18, R19, J11). */
import { describe, expect, it } from 'vitest';
import { maxFutureDatedBackups } from '../../../../agent/data/backups/ahead.ts';
import { refuseFutureBackups } from '../../../../agent/data/restore/find.ts';
import { BACKUP_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { hlcWall, isFromSameCommand } from '../../../../protocol/base/time.ts';
import { stampsAcceptedUpTo } from '../../../../protocol/membership/verdict/set-back.ts';
import { repeatedCrashes } from '../../../../protocol/views/trial/crashes.ts';
import { trialEndOf } from '../../../../protocol/views/trial/period.ts';
import { boot, cutPower, type Host, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import {
  addHost,
  alive,
  commandOk,
  deploy,
  heal,
  type Mesh,
  type MeshOptions,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { jobSpec } from '../../../../sim/workload/schedule.ts';
import { FENCED, story, watch } from '../../standby/story.ts';
import { atRest, hostOf, idsOf } from '../scenario.ts';
import { jobMesh, jobOn, ticksOn, until } from '../schedules.ts';

const AHEAD_MS = 7_200_000;
const EVERY_20 = '*/20 * * * * *';

function setClocks(mesh: Mesh, offsetMs: number, hosts = mesh.hosts): void {
  for (const host of hosts) host.clockOffsetMs = offsetMs;
  runFor(mesh, 3_000);
}

function meshAhead(hosts = 3, options: Partial<MeshOptions> = {}, aheadMs = AHEAD_MS): [Mesh, Host] {
  const mesh = jobMesh(hosts, options);
  setClocks(mesh, aheadMs);
  return [mesh, hostOf(mesh, 1)];
}

const web = (tag: string) =>
  serviceSpec('web', 2, { TaskTemplate: { ContainerSpec: { Image: `web:${tag}` } } });
const serviceOn = (host: Host) => [...stateOf(host).services.values()][0];

function expectEachToDeploy(mesh: Mesh, hosts = alive(mesh)): void {
  for (const host of hosts) {
    const tag = String(Math.floor(mesh.world.now));
    deploy(mesh, host, web(tag));
    runFor(mesh, 1_000);
    for (const one of alive(mesh))
      expect(serviceOn(one)?.spec.TaskTemplate.ContainerSpec.Image).toBe(`web:${tag}`);
  }
}

function restartAll(mesh: Mesh): void {
  for (const host of mesh.hosts) killAgent(host);
  for (const host of mesh.hosts) startAgent(host);
  runFor(mesh, 8_000);
}

describe('commands', () => {
  it.each([1, 2, 6])('count in their order on %i hosts, also after all agents restart', (hosts) => {
    const [mesh, h1] = meshAhead(hosts);
    deploy(mesh, h1, web('ahead'));
    setClocks(mesh, 0);
    expectEachToDeploy(mesh);
    restartAll(mesh);
    expectEachToDeploy(mesh);
    atRest(mesh, 60_000);
  });

  it.each([false, true])(
    'go on while clocks are corrected one by one (restarted before: %s)',
    (isRestarted) => {
      const [mesh, h1] = meshAhead();
      deploy(mesh, h1, web('ahead'));
      if (isRestarted) restartAll(mesh);
      for (const [at, host] of mesh.hosts.entries()) {
        setClocks(mesh, 0, [host]);
        expectEachToDeploy(mesh, at === 0 ? mesh.hosts.slice(1) : mesh.hosts.slice(0, at + 1));
      }
    },
  );

  it('reach a host that was off all the time, and new hosts that outnumber the old ones', () => {
    const [mesh, h1] = meshAhead();
    cutPower(hostOf(mesh, 3));
    deploy(mesh, h1, web('ahead'));
    setClocks(mesh, 0);
    expectEachToDeploy(mesh);
    boot(hostOf(mesh, 3));
    for (let count = 0; count < 3; count++) addHost(mesh, h1);
    runFor(mesh, 10_000);
    expect(alive(mesh)).toHaveLength(6);
    expectEachToDeploy(mesh, mesh.hosts.toReversed());
  });

  it('are told apart, and their events have the right time', () => {
    const [mesh, h1] = meshAhead();
    deploy(mesh, h1, web('ahead'));
    const before = serviceOn(h1)!.generation;
    setClocks(mesh, 0);
    expectEachToDeploy(mesh, [h1]);
    expect(isFromSameCommand(before, serviceOn(h1)!.generation)).toBe(false);
    expect(hlcWall(stateOf(h1).lastEvent)).toBeLessThanOrEqual(stateOf(h1).wall);
  });

  it('follow the one right clock if most clocks fall back to 1970', () => {
    const mesh = jobMesh(3);
    const h1 = hostOf(mesh, 1);
    deploy(mesh, h1, web('first'));
    restartAll(mesh);
    setClocks(mesh, 1_000 - stateOf(h1).wall, mesh.hosts.slice(1));
    expectEachToDeploy(mesh, [h1]);
  });
});

describe('a scheduled job', () => {
  it('runs at each tick, until the clocks have passed its deploy and beyond', () => {
    const [mesh, h1] = meshAhead(3, {}, 100_000);
    deploy(mesh, h1, jobSpec(EVERY_20, 'job:1'));
    setClocks(mesh, 0);
    until(mesh, 145);
    expect(ticksOn(mesh.hosts)).toEqual([20, 40, 60, 80, 100, 120, 140]);
  });

  it('makes up for no tick before its deploy, runs on request, and goes on after restarts', () => {
    const [mesh, h1] = meshAhead();
    deploy(mesh, h1, web('ahead'));
    setClocks(mesh, 0);
    until(mesh, 45);
    deploy(mesh, h1, jobSpec(EVERY_20, 'job:1'));
    until(mesh, 50);
    commandOk(mesh, hostOf(mesh, 2), { command: 'runJob', service: 'report' });
    until(mesh, 65);
    restartAll(mesh);
    until(mesh, 85);
    expect(ticksOn(mesh.hosts).map(Math.round)).toEqual([50, 60, 80]);
  });

  it('keeps its running task, alone and up to its timeout', () => {
    const [mesh, h1] = meshAhead();
    deploy(mesh, h1, jobSpec(EVERY_20, 'job:999', { timeout: 30 }));
    until(mesh, 23);
    const running = idsOf(mesh);
    setClocks(mesh, 0);
    until(mesh, 48);
    expect([idsOf(mesh), jobOn(h1).isRunning, ticksOn(mesh.hosts)]).toEqual([running, true, [7_220]]);
    until(mesh, 70);
    expect(idsOf(mesh)).toHaveLength(1);
    expect(idsOf(mesh)).not.toEqual(running);
  });

  it('ends a task that a jump of the clock takes past its timeout, and goes on', () => {
    const mesh = jobMesh(1);
    deploy(mesh, hostOf(mesh, 1), jobSpec(EVERY_20, 'job:999', { timeout: 15 }));
    until(mesh, 23);
    setClocks(mesh, AHEAD_MS);
    until(mesh, 45);
    expect(ticksOn(mesh.hosts)).toEqual([20, 7_240]);
  });

  it('does not repeat a run that has ended while the clocks were ahead', () => {
    const mesh = jobMesh(2);
    deploy(mesh, hostOf(mesh, 1), jobSpec('0 17 * * * *', 'job:3'));
    until(mesh, 22);
    setClocks(mesh, 150_000);
    until(mesh, 30);
    setClocks(mesh, 0);
    until(mesh, 50);
    expect(ticksOn(mesh.hosts)).toEqual([20]);
  });
});

it('a first deploy after the correction is on trial', () => {
  const [mesh, h1] = meshAhead(1);
  deploy(mesh, h1, serviceSpec('other', 0));
  setClocks(mesh, 0);
  deploy(mesh, h1, web('first'));
  const state = stateOf(h1);
  const service = [...state.services.values()].find(({ name }) => name === 'web')!;
  expect(trialEndOf(state, service)).toBeLessThan(state.wall + 700_000);
});

it('crashes from before the correction do not count for hours', () => {
  const [mesh, h1] = meshAhead(1);
  deploy(mesh, h1, serviceSpec('web', 1, { TaskTemplate: { ContainerSpec: { Image: 'bad:2' } } }));
  const crashes = () => repeatedCrashes(stateOf(h1), serviceOn(h1)!);
  runUntilTrue(mesh, 90_000, () => crashes() !== undefined);
  setClocks(mesh, 0);
  expect(crashes()?.until).toBeLessThan(stateOf(h1).wall + 700_000);
});

it.each([2, 3])('one of %i hosts cannot raise what the others accept', (hosts) => {
  const [mesh, h1] = meshAhead(hosts);
  const h2 = hostOf(mesh, 2);
  deploy(mesh, h1, web('ahead'));
  setClocks(mesh, 0);
  // Only a host that hears no other clock accepts a command by its own.
  split(mesh, [h1], mesh.hosts.slice(1));
  killAgent(h1);
  h1.clockOffsetMs = 10 * AHEAD_MS;
  startAgent(h1);
  runFor(mesh, 30_000);
  deploy(mesh, h1, web('further'));
  setClocks(mesh, 0);
  heal(mesh);
  runFor(mesh, 30_000);
  expect(stampsAcceptedUpTo(stateOf(h1), h1.id)).toBeGreaterThan(stateOf(h1).wall + 2 * AHEAD_MS);
  expect(stampsAcceptedUpTo(stateOf(h2), h2.id)).toBeLessThan(stateOf(h2).wall + 2 * AHEAD_MS);
});

it('a requested run waits for its host to boot', () => {
  const [mesh, h1] = meshAhead();
  const spec = jobSpec('0 0 12 * * *', 'job:1');
  spec.TaskTemplate.Placement = { Constraints: ['node.hostname==h3'] };
  deploy(mesh, h1, spec);
  setClocks(mesh, 0);
  cutPower(hostOf(mesh, 3));
  commandOk(mesh, h1, { command: 'runJob', service: 'report' });
  runFor(mesh, 5_000);
  boot(hostOf(mesh, 3));
  runFor(mesh, 30_000);
  expect(ticksOn(mesh.hosts)).toHaveLength(1);
});

it('a backup from the future takes no place in `keep`, and is not restored unasked', () => {
  const all = [0, AHEAD_MS].map((at) => ({ at, name: 'shop', isManifest: true }));
  expect([maxFutureDatedBackups(all, 0), maxFutureDatedBackups(all, AHEAD_MS)]).toEqual([1, 0]);
  expect(() => refuseFutureBackups(all, 0)).toThrow(/--at 1970-01-01T02:00:00Z.*--at 1970-01-01T00:00:00Z/);
  expect(() => refuseFutureBackups(all, AHEAD_MS)).not.toThrow();
});

it('backups come once for each tick, and alerts are sent', () => {
  const [mesh, h1] = meshAhead();
  const { acts, received } = mesh.world.outside;
  let count = 0;
  acts['repository'] = () => ({ ok: true, result: { error: null } });
  acts['backup'] = () => {
    count += 1;
    return {
      ok: true,
      result: { id: 'a', pauseMs: 1, bytes: 2, addedBytes: 3, warning: null, deleted: [], backups: [] },
    };
  };
  const db = serviceSpec('shop_db', 1, {
    Labels: { [BACKUP_LABEL]: JSON.stringify([{ to: '/mnt/b', schedule: EVERY_20, password: 'shop_pass' }]) },
    TaskTemplate: {
      ContainerSpec: { Image: 'web', Mounts: [{ Type: 'volume', Source: 'shop_data', Target: '/data' }] },
    },
  });
  const password = { kind: 'secret', name: 'shop_pass', bytes: Uint8Array.of(65), isFolder: false } as const;
  commandOk(mesh, h1, { command: 'deploy', stack: 'shop', services: [db], files: [password] });
  const value = { kind: 'webhook', url: 'https://ops.test/' };
  commandOk(mesh, h1, { command: 'putObject', type: 'target', name: 'ops', value });
  until(mesh, 30);
  expect(count).toBe(1);
  setClocks(mesh, 0);
  until(mesh, 90);
  expect([count, received]).toEqual([4, []]);
  cutPower(h1);
  runUntilTrue(mesh, 30_000, () => received.length > 0);
  expect(received[0]?.message.items[0]?.text).toBe('h1 has failed');
});

it('a fenced primary keeps its lease, and its standby takes over later', () => {
  const { mesh, primary, standbyHost, other } = story(3, FENCED);
  setClocks(mesh, AHEAD_MS);
  deploy(mesh, primary, serviceSpec('web', 0));
  const seen: string[] = [];
  watch(mesh, 20_000, seen);
  setClocks(mesh, 0);
  expect(watch(mesh, 30_000, seen)).toEqual([primary.name]);
  split(mesh, [primary], [standbyHost, other]);
  expect(watch(mesh, 40_000, seen)).toEqual([primary.name, 'nobody', standbyHost.name]);
});
