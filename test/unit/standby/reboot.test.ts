/**
 * An orderly shutdown loses no write and sends no alert, and one that is broken off tells its loss (rules V24
 * to V27, D40 to D43).
 */

import { describe, expect, it } from 'vitest';
import { servingClaim } from '../../../protocol/auction/slots/slots.ts';
import { onStandbyOutcome } from '../../../protocol/auction/standby/actions.ts';
import { ownFinalMark } from '../../../protocol/auction/standby/final.ts';
import type { StandbyInput } from '../../../protocol/base/contract/standby.ts';
import { SCHEDULE_LABEL } from '../../../protocol/base/formats/labels.ts';
import { shutdownOf } from '../../../protocol/membership/verdict/shutdown.ts';
import { standbyPlan, standbysOf } from '../../../protocol/model/volumes/standbys.ts';
import { overallStatus } from '../../../protocol/views/overview/status.ts';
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
import { AUTO, asideOn, database, FENCED, problemsAt, story } from './story.ts';

const MINUTE = 60_000;
const RARELY = { everyMs: MINUTE, afterMs: MINUTE };

function shop(given: StandbyInput = { ...FENCED, ...RARELY }) {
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
const losses = (host: Host) => problemsAt(host, 'taken-over', 'set-aside');
const isFinal = (host: Host): boolean =>
  ['data', 'logs'].every((one) => standbysOf(stateOf(host), one)[0]?.isFinal);

describe('a reboot of the primary', () => {
  it('keeps each replica served, shows what waits, and ends with all work back', () => {
    const { mesh, primary, other, alerts } = shop();
    const web = [...stateOf(other).services.values()].find(({ name }) => name === 'web')!;
    beginShutdown(mesh, primary);
    runUntilTrue(mesh, MINUTE, () => {
      expect(web.slots.filter((slot) => !servingClaim(stateOf(other), slot))).toEqual([]);
      return awaitedAt(primary) === null;
    });
    expect(servicesOn(primary)).toEqual([]);
    shutDown(mesh, primary);
    runFor(mesh, 40_000);
    const { isWell, troubles } = overallStatus(stateOf(other));
    expect(isWell).toBe(false);
    expect(troubles[0]?.text).toMatch(
      /^h\d began to reboot \d+ s ago: db waits for it, and the standby of data.* has every write$/,
    );
    expect(hostInfo(stateOf(other), primary.id)).toMatchObject({
      shutdown: 'reboot',
      availability: 'active',
    });
    boot(primary);
    runFor(mesh, 5 * MINUTE);
    expect(servicesOn(primary)).toEqual(['db', 'web']);
    expect([alerts(), overallStatus(stateOf(other)).troubles, isFinal(other)]).toEqual([[], [], false]);
  });

  it.each(['reboot', 'drain'])('that outlasts `after` fails over without a loss, after a %s', (how) => {
    const { mesh, primary, standbyHost, other, alerts } = shop();
    if (how === 'reboot') shutDown(mesh, primary);
    else {
      commandOk(mesh, other, { command: 'setAvailability', host: primary.name, availability: 'drain' });
      runUntilTrue(mesh, MINUTE, () => isFinal(other));
      cutPower(primary);
    }
    runFor(mesh, 55_000);
    expect(writerNames(mesh)).toEqual([]);
    runFor(mesh, 35_000);
    expect(hasAll(writesIn(standbyHost.engine, 'data'), writesIn(primary.engine, 'data'))).toBe(true);
    boot(primary);
    runFor(mesh, 3 * MINUTE);
    expect(asideOn(primary)).toHaveLength(2);
    expect([alerts(), losses(other), writerNames(mesh)]).toEqual([[], [], [standbyHost.name]]);
  });

  it('tells the loss if the primary has started again behind a partition', () => {
    const { mesh, primary, standbyHost, other, alerts } = shop({ ...AUTO, ...RARELY });
    shutDown(mesh, primary);
    split(mesh, [primary], [standbyHost, other]);
    boot(primary);
    runFor(mesh, 90_000);
    expect(writerNames(mesh)).toHaveLength(2);
    expect(alerts().join()).toContain(`${primary.name} has not come back`);
    cutPower(primary);
    heal(mesh);
    boot(primary);
    runFor(mesh, 30_000);
    expect(losses(other)).toMatchObject([{ kind: 'set-aside' }]);
    expect(losses(other)[0]?.mutedUntil).toBeUndefined();
  });

  it('tells the loss if a file has changed since the final sync', () => {
    const { mesh, primary, other } = shop();
    shutDown(mesh, primary);
    const writtenAt = stateOf(other).wall;
    runFor(mesh, 90_000);
    boot(primary);
    const action = () => [...stateOf(primary).standbys.actions].find(([, one]) => one.do === 'set-aside');
    for (let ms = 0; ms < MINUTE && !action(); ms++) runFor(mesh, 1);
    const outcome = { ok: true, result: { isKept: true, writtenAt } } as const;
    onStandbyOutcome(stateOf(primary), { kind: 'duty', token: action()![0], outcome });
    runFor(mesh, 20_000);
    expect(losses(other)).toMatchObject([{ kind: 'set-aside' }]);
  });

  it('gives a paused host its database back', () => {
    const { mesh, primary } = shop();
    commandOk(mesh, primary, { command: 'setAvailability', host: primary.name, availability: 'pause' });
    shutDown(mesh, primary);
    boot(primary);
    runFor(mesh, 30_000);
    expect(servicesOn(primary)).toEqual(['db']);
  });
});

const STEPS: Record<string, (primary: Host) => boolean> = {
  'the announcement': () => true,
  'the move': (primary) => !servicesOn(primary).includes('web'),
  'the order to stop': (primary) => shutdownOf(stateOf(primary), primary.id)?.isStopping === true,
  'the stop': (primary) => servicesOn(primary).length === 0,
  'the mark': (primary) => ownFinalMark(stateOf(primary), 'data') !== undefined,
  'the final sync': isFinal,
};

describe.each(Object.entries(STEPS))('a shutdown that is broken off after %s', (step, isReached) => {
  function broken() {
    const made = shop({ ...FENCED, everyMs: MINUTE });
    beginShutdown(made.mesh, made.primary);
    runUntilTrue(made.mesh, MINUTE, () => isReached(made.primary));
    return made;
  }

  it('by a power cut tells of a loss exactly if there is one', () => {
    const { mesh, primary, standbyHost, other } = broken();
    cutPower(primary);
    runFor(mesh, 45_000);
    expect(writerNames(mesh)).toEqual([standbyHost.name]);
    const isWhole = hasAll(writesIn(standbyHost.engine, 'data'), writesIn(primary.engine, 'data'));
    expect(isWhole).toBe(step === 'the final sync');
    expect(losses(other).map(({ mutedUntil }) => mutedUntil)).toEqual(isWhole ? [] : [undefined]);
  });

  it('by a restart of the agent leaves the host at work', () => {
    const { mesh, primary, other } = broken();
    killAgent(primary);
    startAgent(primary);
    runFor(mesh, 30_000);
    expect([writerNames(mesh), overallStatus(stateOf(other)).troubles, isFinal(other)]).toEqual([
      [primary.name],
      [],
      false,
    ]);
  });
});

it('a host that does not go down takes work again', () => {
  const { mesh, primary, alerts } = shop();
  beginShutdown(mesh, primary);
  runFor(mesh, 6 * MINUTE);
  expect([writerNames(mesh), alerts()]).toEqual([[primary.name], []]);
});

it('a standby host stays one for ten minutes, and then one alert says that it has not come back', () => {
  const { mesh, primary, standbyHost, other, alerts } = shop({ ...FENCED, everyMs: 10_000 });
  shutDown(mesh, standbyHost);
  runFor(mesh, 9 * MINUTE);
  expect([alerts(), standbyPlan(stateOf(primary), 'data')?.keepers]).toEqual([[], [standbyHost.id]]);
  runFor(mesh, 4 * MINUTE);
  expect(alerts()).toEqual([`${standbyHost.name} has not come back from its reboot`]);
  expect(standbyPlan(stateOf(primary), 'data')?.keepers).toEqual([other.id]);
});

it('a standby host that shuts down with the primary waits for the final sync', () => {
  const { mesh, primary, standbyHost, alerts } = shop();
  beginShutdown(mesh, primary);
  shutDown(mesh, standbyHost);
  shutDown(mesh, primary);
  expect(hasAll(standbyHost.engine.standbys.get('data')!.writes, writesIn(primary.engine, 'data'))).toBe(
    true,
  );
  runFor(mesh, MINUTE);
  for (const host of [primary, standbyHost]) boot(host);
  runFor(mesh, 3 * MINUTE);
  expect([writerNames(mesh), alerts()]).toEqual([[primary.name], []]);
});

it('a power-off alerts at once, and so does a crash during the reboot of another host', () => {
  const off = shop();
  shutDown(off.mesh, off.other, true);
  runFor(off.mesh, 15_000);
  expect(off.alerts()).toEqual([`${off.other.name} was switched off`]);
  const { mesh, primary, other, alerts } = shop();
  shutDown(mesh, other);
  cutPower(primary);
  runFor(mesh, 30_000);
  expect(alerts()[0]).toContain(`${primary.name} has failed`);
});

it('a single host stops dependants first, and starts all again', () => {
  const mesh = readyMesh(1);
  const host = mesh.hosts[0]!;
  const agent = serviceSpec('agent', 0, { Mode: { Global: {} } });
  deploy(mesh, host, agent, service('db:1', 1), service('web:1', 1, 'db:service_started'));
  runFor(mesh, 10_000);
  beginShutdown(mesh, host);
  runUntilTrue(mesh, MINUTE, () => servicesOn(host).join() === 'agent,db');
  runFor(mesh, 2_000);
  expect(servicesOn(host)).toEqual(['agent', 'db']);
  shutDown(mesh, host);
  boot(host);
  runFor(mesh, 20_000);
  expect(servicesOn(host)).toEqual(['agent', 'db', 'web']);
});

it('a job that keeps the volume is stopped in time for the final sync', () => {
  const { mesh, primary, other } = shop();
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
  runUntilTrue(mesh, 2 * MINUTE, () => servicesOn(primary).includes('dump'));
  expect(shutDown(mesh, primary)).toBeGreaterThan(100_000);
  expect(isFinal(other)).toBe(true);
});

it('a standby is no longer final once a heartbeat shows that the primary has started', () => {
  const { mesh, primary, standbyHost } = shop();
  shutDown(mesh, primary);
  expect(isFinal(standbyHost)).toBe(true);
  stateOf(standbyHost).membership.peers.get(primary.id)!.heardIncarnation++;
  expect(isFinal(standbyHost)).toBe(false);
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
