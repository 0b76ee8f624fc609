/** `failover: fenced` never has two writers, and freezes nothing without need (rule F8). */
import { describe, expect, it } from 'vitest';
import { unfencedPrimaryWarning } from '../../../protocol/auction/standby/fence.ts';
import { volumeSetOf } from '../../../protocol/auction/standby/sets.ts';
import { FENCED_LABEL, STANDBY_LABEL } from '../../../protocol/base/formats/labels.ts';
import { createRandom, randomBelow } from '../../../protocol/base/random.ts';
import { dryRunDeploy } from '../../../protocol/control/commands/dry-run.ts';
import { running } from '../../../sim/engine/engine.ts';
import { boot, cutPower, type Host, killAgent, startAgent } from '../../../sim/machine/host.ts';
import {
  commandOk,
  deploy,
  heal,
  type Mesh,
  runFor,
  runUntilTrue,
  split,
  stateOf,
} from '../../../sim/mesh/mesh.ts';
import { cutBothWays, cutOneWay } from '../../../sim/network/paths.ts';
import { pick } from '../../../sim/run/event.ts';
import { withStandbys } from '../../../sim/workload/standbys.ts';
import { AUTO, asideOn, database, FENCED, problemsAt, story, taskAt, watch, writers } from './story.ts';

const restart = (host: Host): void => {
  killAgent(host);
  startAgent(host);
};

describe('a primary that is cut off', () => {
  it('freezes before the failover, says why, and is killed without a thaw', () => {
    const { mesh, primary, standbyHost, other } = story(3, FENCED);
    const seen: string[] = [];
    split(mesh, [primary], [standbyHost, other]);
    expect(watch(mesh, 40_000, seen)).toEqual([primary.name, 'nobody', standbyHost.name]);
    expect(taskAt(primary)).toMatchObject({
      state: 'pending',
      message: expect.stringMatching(
        `^is paused: ${primary.name} has fenced data, .*shoal failover db --force`,
      ),
    });
    expect(problemsAt(primary, 'frozen')).toMatchObject([{ severity: 'critical' }]);
    restart(primary);
    watch(mesh, 20_000, seen);
    heal(mesh);
    expect(watch(mesh, 30_000, seen)).toHaveLength(3);
    expect([running(primary.engine), asideOn(primary).length]).toEqual([[], 2]);
  });

  it('keeps the lease that a host has granted just before it changed sides', () => {
    const { mesh, primary, standbyHost, other } = story(3, FENCED);
    const seen: string[] = [];
    split(mesh, [primary, other], [standbyHost]);
    watch(mesh, 30_000, seen);
    heal(mesh);
    split(mesh, [primary], [standbyHost, other]);
    expect(watch(mesh, 15_000, seen)).toEqual([primary.name, 'nobody']);
    expect(watch(mesh, 30_000, seen).at(-1)).toBe(standbyHost.name);
  });

  it('goes on in the same container if there was no failover, also through a restart of its agent', () => {
    const { mesh, primary, standbyHost, other } = story(3, { ...FENCED, afterMs: 600_000 });
    split(mesh, [primary], [standbyHost, other]);
    runFor(mesh, 20_000);
    restart(primary);
    expect(watch(mesh, 400_000)).toEqual(['nobody']);
    heal(mesh);
    expect(watch(mesh, 15_000)).toEqual(['nobody', primary.name]);
    expect([taskAt(standbyHost)?.state, primary.engine.started.length]).toEqual(['running', 1]);
  });

  it('goes on in the same container if it is chosen just after a restart of its agent', () => {
    const { mesh, primary, standbyHost, other } = story(3, { ...FENCED, afterMs: 600_000 });
    split(mesh, [primary], [standbyHost, other]);
    runFor(mesh, 20_000);
    restart(primary);
    runUntilTrue(mesh, 30_000, () => stateOf(primary).local.isReady && stateOf(primary).local.work.size > 0);
    commandOk(mesh, primary, {
      command: 'useVolume',
      volume: 'data',
      host: primary.name,
      isThere: true,
      confirm: 'all',
    });
    runFor(mesh, 15_000);
    expect([taskAt(primary)?.state, primary.engine.started.length]).toEqual(['running', 1]);
  });

  it('keeps its fence when the service is deployed anew without one', () => {
    const { mesh, primary, standbyHost, other } = story(3, FENCED);
    const seen: string[] = [];
    split(mesh, [primary], [standbyHost, other]);
    watch(mesh, 40_000, seen);
    const services = [database(AUTO)];
    commandOk(mesh, primary, { command: 'deploy', stack: null, services, confirm: 'all' });
    watch(mesh, 10_000, seen);
    commandOk(mesh, primary, { command: 'removeServices', services: ['db'] });
    watch(mesh, 10_000, seen);
    deploy(mesh, primary, database(FENCED));
    expect(watch(mesh, 20_000, seen)).toEqual([primary.name, 'nobody', standbyHost.name]);
  });

  it('freezes and thaws with a full disk', () => {
    const { mesh, primary, standbyHost, other } = story(3, { ...FENCED, afterMs: 600_000 });
    primary.disk.isFull = true;
    split(mesh, [primary], [standbyHost, other]);
    expect(watch(mesh, 17_000)).toEqual([primary.name, 'nobody']);
    expect(stateOf(primary).commands.readOnly).not.toBeNull();
    heal(mesh);
    expect(watch(mesh, 15_000)).toEqual(['nobody', primary.name]);
  });

  it('starts nothing after a reboot', () => {
    const { mesh, primary, standbyHost, other } = story(3, FENCED);
    split(mesh, [primary], [standbyHost, other]);
    cutPower(primary);
    boot(primary);
    expect(watch(mesh, 60_000)).toEqual(['nobody', standbyHost.name]);
    expect(taskAt(primary)?.message).toContain('has fenced data');
  });

  it('writes on while it reaches every host that it could fail over to', () => {
    const { mesh, primary, standbyHost, others } = story(5, FENCED);
    split(mesh, [primary, standbyHost], others);
    expect(watch(mesh, 60_000)).toEqual([primary.name]);
  });
});

it('a lone survivor stays frozen until it is chosen, and is fenced again once the others are back', () => {
  const { mesh, primary, standbyHost, other } = story(3, FENCED);
  for (const host of [standbyHost, other]) cutPower(host);
  expect(watch(mesh, 90_000)).toEqual([primary.name, 'nobody']);
  expect(unfencedPrimaryWarning(stateOf(primary), 'data', primary.id)).toEqual([
    expect.stringContaining('both hosts accept writes'),
  ]);
  commandOk(mesh, primary, {
    command: 'useVolume',
    volume: 'data',
    host: primary.name,
    isThere: true,
    confirm: 'all',
  });
  runFor(mesh, 3_000);
  restart(primary);
  expect(watch(mesh, 60_000)).toEqual([primary.name]);
  for (const host of [standbyHost, other]) boot(host);
  expect(watch(mesh, 30_000)).toEqual([primary.name]);
  split(mesh, [primary], [standbyHost, other]);
  expect(watch(mesh, 40_000)).toEqual([primary.name, 'nobody', standbyHost.name]);
});

it('nothing is frozen by restarts of agents, a further volume or a lost standby host, and the hosts rest', () => {
  const { mesh, primary, standbyHost } = story(3, FENCED);
  const seen: string[] = [];
  expect(mesh.hosts.map((host) => stateOf(host).pace.isResting)).toContain(true);
  for (const host of mesh.hosts) {
    killAgent(host);
    watch(mesh, 25_000, seen);
    startAgent(host);
    watch(mesh, 10_000, seen);
  }
  cutPower(standbyHost);
  expect(watch(mesh, 90_000, seen)).toEqual([primary.name]);
  deploy(mesh, primary, database(FENCED, ['data', 'logs', 'more']));
  runFor(mesh, 30_000);
  expect(primary.agent?.process.events.filter(({ kind }) => kind === 'volume.frozen')).toEqual([]);
});

describe('a deploy', () => {
  const plan = (mesh: Mesh, ...services: ReturnType<typeof database>[]) =>
    dryRunDeploy(stateOf(mesh.hosts[0]!), { command: 'deploy', stack: null, services });

  it('says that two hosts freeze nothing, and they do not', () => {
    const { mesh, primary, standbyHost } = story(2, FENCED);
    expect(JSON.stringify(plan(mesh, database(FENCED)))).toContain('fencing is off');
    split(mesh, [primary], [standbyHost]);
    expect(watch(mesh, 60_000)).toEqual([primary.name]);
  });

  it('is stored in a label of its own', () => {
    expect(database(FENCED).Labels).toEqual({
      [STANDBY_LABEL]: 'data:copies=1,every=2s,after=10s',
      [FENCED_LABEL]: 'data',
    });
  });

  it('lets `fenced` outrank `auto` in one set', () => {
    const { mesh, primary } = story(3, FENCED);
    deploy(mesh, primary, withStandbys('reader', ['logs'], { ...AUTO, afterMs: 60_000 }));
    runFor(mesh, 2_000);
    expect(volumeSetOf(stateOf(primary), 'logs').settings).toMatchObject({ isFenced: true, afterMs: 10_000 });
  });
});

const SEEDS = Number(process.env['SHOAL_TEST_SEEDS'] ?? 24);

it.each(Array.from({ length: SEEDS }, (_, at) => at + 1))(
  'seed %i: no cuts, reboots and restarts give two writers',
  (seed) => {
    const { mesh } = story(
      3 + (seed % 3),
      { ...FENCED, copies: 1 + (seed % 2), maxAgeMs: 600_000 },
      { seed },
    );
    const [random, seen] = [createRandom(seed), [] as string[]];
    for (let round = 0; round < 10; round++) {
      const one = writers(mesh)[0] ?? pick(random, mesh.hosts);
      const others = mesh.hosts.filter((host) => host !== one);
      const any = pick(random, others);
      if (randomBelow(random, 3) > 0) heal(mesh);
      pick(random, [
        () => split(mesh, [one], others),
        () =>
          split(
            mesh,
            [one, any],
            others.filter((host) => host !== any),
          ),
        () => others.map((host) => cutOneWay(mesh.net.paths, one.id, host.id)),
        () => others.map((host) => cutOneWay(mesh.net.paths, host.id, one.id)),
        () => others.map((host) => host !== any && cutBothWays(mesh.net.paths, one.id, host.id)),
        () =>
          mesh.hosts.map(
            (host) =>
              randomBelow(random, 2) && cutOneWay(mesh.net.paths, host.id, pick(random, mesh.hosts).id),
          ),
        () => restart(any),
        () => [cutPower, boot].map((act) => act(one)),
      ])();
      watch(mesh, 2_000 + randomBelow(random, 35_000), seen);
    }
    heal(mesh);
    watch(mesh, 40_000, seen);
    runUntilTrue(mesh, 60_000, () => writers(mesh).length === 1);
  },
);
