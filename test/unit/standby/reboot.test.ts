/** An orderly shutdown loses no write and sends no alert, and one that is broken off tells its loss (rules V24 to V27, D40 to D43). */

import { describe, expect, it } from 'vitest';
import { publishedClaim } from '../../../protocol/auction/placement/slots.ts';
import { onActionEnded } from '../../../protocol/auction/standby/actions.ts';
import { ownMark } from '../../../protocol/auction/standby/final.ts';
import type { GivenStandby } from '../../../protocol/base/contract/standby.ts';
import { SCHEDULE_LABEL } from '../../../protocol/base/formats/labels.ts';
import { shutdownOf } from '../../../protocol/membership/verdict/shutdown.ts';
import { planOf, standbysOf } from '../../../protocol/model/volumes/standbys.ts';
import { statusOf } from '../../../protocol/views/overview/status.ts';
import { hostInfo } from '../../../protocol/views/queries/hosts.ts';
import { running } from '../../../sim/engine/engine.ts';
import { hasAll, writesIn } from '../../../sim/engine/writes.ts';
import { boot, cutPower, type Host, killAgent, startAgent } from '../../../sim/machine/host.ts';
import {
  commandOk,
  deploy,
  heal,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../sim/mesh/mesh.ts';
import { service } from '../mesh/releases.ts';
import { readyMesh } from '../mesh/scenario.ts';
import { awaitedAt, beginShutdown, shutDown } from '../mesh/shutdown.ts';
import { AUTO, asideOn, database, FENCED, story, troublesAt } from './story.ts';

const MINUTE = 60_000;
const RARELY = { everyMs: MINUTE, afterMs: MINUTE };

function shop(given: GivenStandby = { ...FENCED, ...RARELY }) {
  const made = story(3, given);
  const { mesh, other } = made;
  deploy(mesh, other, serviceSpec('web', 3));
  const value = { kind: 'webhook', url: 'https://ops.test' };
  commandOk(mesh, other, { command: 'putObject', type: 'target', name: 'ops', value });
  runFor(mesh, 5_000);
  const alerts = () =>
    mesh.world.outside.received.map(({ message }) => message.items.map(({ text }) => text).join('; '));
  return { ...made, alerts };
}

const servicesOn = ({ engine }: Host): string[] =>
  running(engine)
    .map(({ name }) => name.split('.')[0]!)
    .sort();
const writerNames = ({ hosts }: Mesh): string[] =>
  hosts.filter((host) => servicesOn(host).includes('db')).map(({ name }) => name);
const losses = (host: Host) => troublesAt(host, 'taken-over', 'set-aside');
const isFinal = (host: Host): boolean =>
  ['data', 'logs'].every((one) => standbysOf(stateOf(host), one)[0]?.isFinal);

describe('a reboot of the owner', () => {
  it('keeps each replica served, shows what waits, and ends with all work back', () => {
    const { mesh, owner, other, alerts } = shop();
    const web = [...stateOf(other).services.values()].find(({ name }) => name === 'web')!;
    beginShutdown(mesh, owner);
    runUntilTrue(mesh, MINUTE, () => {
      expect(web.slots.filter((slot) => !publishedClaim(stateOf(other), slot))).toEqual([]);
      return awaitedAt(owner) === null;
    });
    expect(servicesOn(owner)).toEqual([]);
    shutDown(mesh, owner);
    runFor(mesh, 40_000);
    const { isWell, troubles } = statusOf(stateOf(other));
    expect(isWell).toBe(false);
    expect(troubles[0]?.text).toMatch(
      /^h\d began to reboot \d+ s ago: db waits for it, and the standby of data.* has every write$/,
    );
    expect(hostInfo(stateOf(other), owner.id)).toMatchObject({ shutdown: 'reboot', availability: 'active' });
    boot(owner);
    runFor(mesh, 5 * MINUTE);
    expect(servicesOn(owner)).toEqual(['db', 'web']);
    expect([alerts(), statusOf(stateOf(other)).troubles, isFinal(other)]).toEqual([[], [], false]);
  });

  it.each(['reboot', 'drain'])('that outlasts `after` fails over without a loss, after a %s', (how) => {
    const { mesh, owner, keeper, other, alerts } = shop();
    if (how === 'reboot') shutDown(mesh, owner);
    else {
      commandOk(mesh, other, { command: 'setAvailability', host: owner.name, availability: 'drain' });
      runUntilTrue(mesh, MINUTE, () => isFinal(other));
      cutPower(owner);
    }
    runFor(mesh, 55_000);
    expect(writerNames(mesh)).toEqual([]);
    runFor(mesh, 35_000);
    expect(hasAll(writesIn(keeper.engine, 'data'), writesIn(owner.engine, 'data'))).toBe(true);
    boot(owner);
    runFor(mesh, 3 * MINUTE);
    expect(asideOn(owner)).toHaveLength(2);
    expect([alerts(), losses(other), writerNames(mesh)]).toEqual([[], [], [keeper.name]]);
  });

  it('tells the loss if the owner has started again behind a partition', () => {
    const { mesh, owner, keeper, other, alerts } = shop({ ...AUTO, ...RARELY });
    shutDown(mesh, owner);
    split(mesh, [owner], [keeper, other]);
    boot(owner);
    runFor(mesh, 90_000);
    expect(writerNames(mesh)).toHaveLength(2);
    expect(alerts().join()).toContain(`${owner.name} has not come back`);
    cutPower(owner);
    heal(mesh);
    boot(owner);
    runFor(mesh, 30_000);
    expect(losses(other)).toMatchObject([{ kind: 'set-aside' }]);
    expect(losses(other)[0]?.mutedUntil).toBeUndefined();
  });

  it('tells the loss if a file has changed since the final sync', () => {
    const { mesh, owner, other } = shop();
    shutDown(mesh, owner);
    const writtenAt = stateOf(other).wall;
    runFor(mesh, 90_000);
    boot(owner);
    const action = () => [...stateOf(owner).standbys.actions].find(([, one]) => one.do === 'set-aside');
    for (let ms = 0; ms < MINUTE && !action(); ms++) runFor(mesh, 1);
    const outcome = { ok: true, result: { isKept: true, writtenAt } } as const;
    onActionEnded(stateOf(owner), { kind: 'duty', token: action()![0], outcome });
    runFor(mesh, 20_000);
    expect(losses(other)).toMatchObject([{ kind: 'set-aside' }]);
  });

  it('gives a paused host its database back', () => {
    const { mesh, owner } = shop();
    commandOk(mesh, owner, { command: 'setAvailability', host: owner.name, availability: 'pause' });
    shutDown(mesh, owner);
    boot(owner);
    runFor(mesh, 30_000);
    expect(servicesOn(owner)).toEqual(['db']);
  });
});

const STEPS: Record<string, (owner: Host) => boolean> = {
  'the announcement': () => true,
  'the move': (owner) => !servicesOn(owner).includes('web'),
  'the order to stop': (owner) => shutdownOf(stateOf(owner), owner.id)?.isStopping === true,
  'the stop': (owner) => servicesOn(owner).length === 0,
  'the mark': (owner) => ownMark(stateOf(owner), 'data') !== undefined,
  'the final sync': isFinal,
};

describe.each(Object.entries(STEPS))('a shutdown that is broken off after %s', (step, isReached) => {
  function broken() {
    const made = shop({ ...FENCED, everyMs: MINUTE });
    beginShutdown(made.mesh, made.owner);
    runUntilTrue(made.mesh, MINUTE, () => isReached(made.owner));
    return made;
  }

  it('by a power cut tells of a loss exactly if there is one', () => {
    const { mesh, owner, keeper, other } = broken();
    cutPower(owner);
    runFor(mesh, 45_000);
    expect(writerNames(mesh)).toEqual([keeper.name]);
    const isWhole = hasAll(writesIn(keeper.engine, 'data'), writesIn(owner.engine, 'data'));
    expect(isWhole).toBe(step === 'the final sync');
    expect(losses(other).map(({ mutedUntil }) => mutedUntil)).toEqual(isWhole ? [] : [undefined]);
  });

  it('by a restart of the agent leaves the host at work', () => {
    const { mesh, owner, other } = broken();
    killAgent(owner);
    startAgent(owner);
    runFor(mesh, 30_000);
    expect([writerNames(mesh), statusOf(stateOf(other)).troubles, isFinal(other)]).toEqual([
      [owner.name],
      [],
      false,
    ]);
  });
});

it('a host that does not go down takes work again', () => {
  const { mesh, owner, alerts } = shop();
  beginShutdown(mesh, owner);
  runFor(mesh, 6 * MINUTE);
  expect([writerNames(mesh), alerts()]).toEqual([[owner.name], []]);
});

it('a keeper stays one for ten minutes, and then one alert says that it has not come back', () => {
  const { mesh, owner, keeper, other, alerts } = shop({ ...FENCED, everyMs: 10_000 });
  shutDown(mesh, keeper);
  runFor(mesh, 9 * MINUTE);
  expect([alerts(), planOf(stateOf(owner), 'data')?.keepers]).toEqual([[], [keeper.id]]);
  runFor(mesh, 4 * MINUTE);
  expect(alerts()).toEqual([`${keeper.name} has not come back from its reboot`]);
  expect(planOf(stateOf(owner), 'data')?.keepers).toEqual([other.id]);
});

it('a keeper that shuts down with the owner waits for the final sync', () => {
  const { mesh, owner, keeper, alerts } = shop();
  beginShutdown(mesh, owner);
  shutDown(mesh, keeper);
  shutDown(mesh, owner);
  expect(hasAll(keeper.engine.standbys.get('data')!.writes, writesIn(owner.engine, 'data'))).toBe(true);
  runFor(mesh, MINUTE);
  for (const host of [owner, keeper]) boot(host);
  runFor(mesh, 3 * MINUTE);
  expect([writerNames(mesh), alerts()]).toEqual([[owner.name], []]);
});

it('a power-off alerts at once, and so does a crash during the reboot of another host', () => {
  const off = shop();
  shutDown(off.mesh, off.other, true);
  runFor(off.mesh, 15_000);
  expect(off.alerts()).toEqual([`${off.other.name} was switched off`]);
  const { mesh, owner, other, alerts } = shop();
  shutDown(mesh, other);
  cutPower(owner);
  runFor(mesh, 30_000);
  expect(alerts()[0]).toContain(`${owner.name} has failed`);
});

it('a single host stops dependants first, and starts all again', () => {
  const mesh = readyMesh(1);
  const host = mesh.hosts[0]!;
  const agent = serviceSpec('agent', 0, { Mode: { Global: {} } });
  deploy(mesh, host, agent, service('db:1', 1), service('web:1', 1, 'db:service_started'));
  runFor(mesh, 10_000);
  beginShutdown(mesh, host);
  runUntilTrue(mesh, MINUTE, () => servicesOn(host).join() === 'db');
  runFor(mesh, 2_000);
  expect(servicesOn(host)).toEqual(['db']);
  shutDown(mesh, host);
  boot(host);
  runFor(mesh, 20_000);
  expect(servicesOn(host)).toEqual(['agent', 'db', 'web']);
});

it('a job that keeps the volume is stopped in time for the final sync', () => {
  const { mesh, owner, other } = shop();
  const dump = {
    ...database(FENCED),
    Name: 'dump',
    Labels: {},
    EndpointSpec: {},
    Mode: { ReplicatedJob: {} },
  };
  dump.TaskTemplate.ContainerSpec.Labels = { [SCHEDULE_LABEL]: '* * * * *' };
  dump.TaskTemplate.ContainerSpec.Image = 'dump:1';
  dump.TaskTemplate.RestartPolicy = { Condition: 'none' };
  deploy(mesh, other, dump);
  runUntilTrue(mesh, 2 * MINUTE, () => servicesOn(owner).includes('dump'));
  expect(shutDown(mesh, owner)).toBeGreaterThan(100_000);
  expect(isFinal(other)).toBe(true);
});

it('a standby is no longer final once a heartbeat shows that the owner has started', () => {
  const { mesh, owner, keeper } = shop();
  shutDown(mesh, owner);
  expect(isFinal(keeper)).toBe(true);
  stateOf(keeper).membership.peers.get(owner.id)!.heardIncarnation++;
  expect(isFinal(keeper)).toBe(false);
});

it('a host that reboots again and again is not excused for ever', () => {
  const { mesh, other, alerts } = shop();
  for (let round = 0; round < 3; round++) {
    expect(alerts()).toEqual([]);
    shutDown(mesh, other);
    runFor(mesh, 4 * MINUTE);
    boot(other);
    runFor(mesh, 20_000);
  }
  expect(alerts()[0]).toContain(other.name);
});
