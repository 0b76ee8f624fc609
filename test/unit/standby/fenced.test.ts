/** `failover: fenced` never has two writers, and freezes nothing without need (rule F8). */
import { describe, expect, it } from 'vitest';
import { choiceWarning } from '../../../protocol/auction/standby/fence.ts';
import { setOf } from '../../../protocol/auction/standby/sets.ts';
import { FENCED_LABEL, STANDBY_LABEL } from '../../../protocol/base/formats/labels.ts';
import { createRandom, nextBelow } from '../../../protocol/base/random.ts';
import { planDeploy } from '../../../protocol/control/commands/dry-run.ts';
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
import { AUTO, asideOn, database, FENCED, story, taskAt, troublesAt, watch, writers } from './story.ts';

const restart = (host: Host): void => {
  killAgent(host);
  startAgent(host);
};

describe('an owner that is cut off', () => {
  it('freezes before the standby takes over, says why, and is killed without a thaw', () => {
    const { mesh, owner, keeper, other } = story(3, FENCED);
    const seen: string[] = [];
    split(mesh, [owner], [keeper, other]);
    expect(watch(mesh, 40_000, seen)).toEqual([owner.name, 'nobody', keeper.name]);
    expect(taskAt(owner)).toMatchObject({
      state: 'pending',
      message: expect.stringMatching(
        `^is paused: ${owner.name} has fenced data, .*shoal failover db --force`,
      ),
    });
    expect(troublesAt(owner, 'frozen')).toMatchObject([{ severity: 'critical' }]);
    restart(owner);
    watch(mesh, 20_000, seen);
    heal(mesh);
    expect(watch(mesh, 30_000, seen)).toHaveLength(3);
    expect([running(owner.engine), asideOn(owner).length]).toEqual([[], 2]);
  });

  it('keeps the lease that a host has granted just before it changed sides', () => {
    const { mesh, owner, keeper, other } = story(3, FENCED);
    const seen: string[] = [];
    split(mesh, [owner, other], [keeper]);
    watch(mesh, 30_000, seen);
    heal(mesh);
    split(mesh, [owner], [keeper, other]);
    expect(watch(mesh, 15_000, seen)).toEqual([owner.name, 'nobody']);
    expect(watch(mesh, 30_000, seen).at(-1)).toBe(keeper.name);
  });

  it('goes on in the same container if nobody has taken over, also through a restart of its agent', () => {
    const { mesh, owner, keeper, other } = story(3, { ...FENCED, afterMs: 600_000 });
    split(mesh, [owner], [keeper, other]);
    runFor(mesh, 20_000);
    restart(owner);
    expect(watch(mesh, 400_000)).toEqual(['nobody']);
    heal(mesh);
    expect(watch(mesh, 15_000)).toEqual(['nobody', owner.name]);
    expect([taskAt(keeper)?.state, owner.engine.started.length]).toEqual(['running', 1]);
  });

  it('goes on in the same container if it is chosen just after a restart of its agent', () => {
    const { mesh, owner, keeper, other } = story(3, { ...FENCED, afterMs: 600_000 });
    split(mesh, [owner], [keeper, other]);
    runFor(mesh, 20_000);
    restart(owner);
    runUntilTrue(mesh, 30_000, () => stateOf(owner).local.isReady && stateOf(owner).local.work.size > 0);
    commandOk(mesh, owner, { command: 'useVolume', volume: 'data', host: owner.name, isThere: true });
    runFor(mesh, 15_000);
    expect([taskAt(owner)?.state, owner.engine.started.length]).toEqual(['running', 1]);
  });

  it('keeps its fence when the service is deployed anew without one', () => {
    const { mesh, owner, keeper, other } = story(3, FENCED);
    const seen: string[] = [];
    split(mesh, [owner], [keeper, other]);
    watch(mesh, 40_000, seen);
    deploy(mesh, owner, database(AUTO));
    watch(mesh, 10_000, seen);
    commandOk(mesh, owner, { command: 'removeServices', services: ['db'] });
    watch(mesh, 10_000, seen);
    deploy(mesh, owner, database(FENCED));
    expect(watch(mesh, 20_000, seen)).toEqual([owner.name, 'nobody', keeper.name]);
  });

  it('freezes and thaws with a full disk', () => {
    const { mesh, owner, keeper, other } = story(3, { ...FENCED, afterMs: 600_000 });
    owner.disk.isFull = true;
    split(mesh, [owner], [keeper, other]);
    expect(watch(mesh, 17_000)).toEqual([owner.name, 'nobody']);
    expect(stateOf(owner).commands.readOnly).not.toBeNull();
    heal(mesh);
    expect(watch(mesh, 15_000)).toEqual(['nobody', owner.name]);
  });

  it('starts nothing after a reboot', () => {
    const { mesh, owner, keeper, other } = story(3, FENCED);
    split(mesh, [owner], [keeper, other]);
    cutPower(owner);
    boot(owner);
    expect(watch(mesh, 60_000)).toEqual(['nobody', keeper.name]);
    expect(taskAt(owner)?.message).toContain('has fenced data');
  });

  it('writes on while it reaches every host that could take over', () => {
    const { mesh, owner, keeper, others } = story(5, FENCED);
    split(mesh, [owner, keeper], others);
    expect(watch(mesh, 60_000)).toEqual([owner.name]);
  });
});

it('a lone survivor stays frozen until it is chosen, and is fenced again once the others are back', () => {
  const { mesh, owner, keeper, other } = story(3, FENCED);
  for (const host of [keeper, other]) cutPower(host);
  expect(watch(mesh, 90_000)).toEqual([owner.name, 'nobody']);
  expect(choiceWarning(stateOf(owner), 'data', owner.id)).toEqual([
    expect.stringContaining('both hosts accept writes'),
  ]);
  commandOk(mesh, owner, { command: 'useVolume', volume: 'data', host: owner.name, isThere: true });
  runFor(mesh, 3_000);
  restart(owner);
  expect(watch(mesh, 60_000)).toEqual([owner.name]);
  for (const host of [keeper, other]) boot(host);
  expect(watch(mesh, 30_000)).toEqual([owner.name]);
  split(mesh, [owner], [keeper, other]);
  expect(watch(mesh, 40_000)).toEqual([owner.name, 'nobody', keeper.name]);
});

it('nothing is frozen by restarts of agents, a further volume or a lost keeper, and the hosts rest', () => {
  const { mesh, owner, keeper } = story(3, FENCED);
  const seen: string[] = [];
  expect(mesh.hosts.map((host) => stateOf(host).pace.isResting)).toContain(true);
  for (const host of mesh.hosts) {
    killAgent(host);
    watch(mesh, 25_000, seen);
    startAgent(host);
    watch(mesh, 10_000, seen);
  }
  cutPower(keeper);
  expect(watch(mesh, 90_000, seen)).toEqual([owner.name]);
  deploy(mesh, owner, database(FENCED, ['data', 'logs', 'more']));
  runFor(mesh, 30_000);
  expect(owner.agent?.process.events.filter(({ kind }) => kind === 'volume.frozen')).toEqual([]);
});

describe('a deploy', () => {
  const plan = (mesh: Mesh, ...services: ReturnType<typeof database>[]) =>
    planDeploy(stateOf(mesh.hosts[0]!), { command: 'deploy', stack: null, services });

  it('says that two hosts freeze nothing, and they do not', () => {
    const { mesh, owner, keeper } = story(2, FENCED);
    expect(JSON.stringify(plan(mesh, database(FENCED)))).toContain('fencing is off');
    split(mesh, [owner], [keeper]);
    expect(watch(mesh, 60_000)).toEqual([owner.name]);
  });

  it('is stored in a label of its own', () => {
    expect(database(FENCED).Labels).toEqual({
      [STANDBY_LABEL]: 'data:copies=1,every=2s,after=10s',
      [FENCED_LABEL]: 'data',
    });
  });

  it('lets `fenced` outrank `auto` in one set', () => {
    const { mesh, owner } = story(3, FENCED);
    deploy(mesh, owner, withStandbys('reader', ['logs'], { ...AUTO, afterMs: 60_000 }));
    runFor(mesh, 2_000);
    expect(setOf(stateOf(owner), 'logs').settings).toMatchObject({ isFenced: true, afterMs: 10_000 });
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
      if (nextBelow(random, 3) > 0) heal(mesh);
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
            (host) => nextBelow(random, 2) && cutOneWay(mesh.net.paths, host.id, pick(random, mesh.hosts).id),
          ),
        () => restart(any),
        () => [cutPower, boot].map((act) => act(one)),
      ])();
      watch(mesh, 2_000 + nextBelow(random, 35_000), seen);
    }
    heal(mesh);
    watch(mesh, 40_000, seen);
    runUntilTrue(mesh, 60_000, () => writers(mesh).length === 1);
  },
);
