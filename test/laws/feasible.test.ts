/**
 * Whoever chooses a host chooses one that can run the whole group, and no task leaves its data for that
 * (rule C71).
 */
import { describe, expect, it } from 'vitest';
import { chooseRestoreHost } from '../../protocol/auction/placement/lost-data.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { planVolumeRestore } from '../../protocol/control/commands/volumes/refill.ts';
import { claimsOfHost } from '../../protocol/membership/verdict/endpoints.ts';
import { hasWon } from '../../protocol/rows/records/claim.ts';
import { die, running } from '../../sim/engine/engine.ts';
import { cutPower } from '../../sim/machine/host.ts';
import { commandOk, createMesh, deploy, type Mesh, runFor, stateOf } from '../../sim/mesh/mesh.ts';

const DEVICE = { Type: 'bind', Source: '/dev/dri', Target: '/dev/dri' };
const DATA = { Type: 'volume', Source: 'data', Target: '/data' };
const JOINS = { 'shoal.joins': 'network=vpn' };

const spec = (Name: string, need = '', mounts: object[] = [], Labels = {}) =>
  ({
    Name,
    TaskTemplate: {
      ContainerSpec: { Image: `${Name}:1`, Labels, Mounts: need === 'device' ? [DEVICE, ...mounts] : mounts },
      ...(need === 'cores' && { Resources: { Limits: { NanoCPUs: 4e9 } } }),
    },
  }) as ServiceSpec;

/** Only the named hosts have the device and the cores. */
function meshWith(...suitable: string[]) {
  const mesh = createMesh({ hosts: 3, seed: 1 });
  for (const { engine } of mesh.hosts.filter(({ name }) => !suitable.includes(name))) {
    engine.lacks.add('path:/dev/dri');
    engine.info.nanoCpus = 2e9;
  }
  runFor(mesh, 8_000);
  return { mesh, first: mesh.hosts[0]!, good: mesh.hosts.find(({ name }) => name === suitable[0])! };
}

function settle(mesh: Mesh, ...specs: ServiceSpec[]): void {
  deploy(mesh, mesh.hosts[0]!, ...specs);
  runFor(mesh, 20_000);
}

const hostsOf = ({ hosts }: Mesh, service: string): string[] =>
  hosts
    .filter(({ engine }) => running(engine).some(({ name }) => name.startsWith(`${service}.`)))
    .map(({ name }) => name);

describe.each(['h1', 'h2', 'h3'])('%s differs from the other hosts', (name) => {
  it.each([
    ['no volume', [], []],
    ["the leader's volume", [DATA], []],
    ["the follower's volume", [], [DATA]],
  ])("a group with %s goes to its follower's device", (_, ofLeader, ofFollower) => {
    const { mesh } = meshWith(name);
    settle(mesh, spec('vpn', '', ofLeader), spec('app', 'device', ofFollower, JOINS));
    expect(hostsOf(mesh, 'app')).toEqual([name]);
  });

  it('a group whose host dies goes to the other one with the device', () => {
    const suitable = ['h1', 'h2', 'h3'].filter((one) => one !== name);
    const { mesh } = meshWith(...suitable);
    settle(mesh, spec('vpn'), spec('app', 'device', [], JOINS));
    const [home] = hostsOf(mesh, 'vpn');
    cutPower(mesh.hosts.find((host) => host.name === home)!);
    runFor(mesh, 30_000);
    expect(hostsOf(mesh, 'app')).toEqual(suitable.filter((one) => one !== home));
  });

  it.each(['device', 'cores'])('a lost volume is restored where a follower has its %s', (need) => {
    const { mesh, first, good } = meshWith(name);
    commandOk(mesh, first, { command: 'loseVolume', volume: 'data', hostName: 'former' });
    settle(mesh, spec('vpn', '', [DATA]), spec('app', need, [], JOINS));
    expect(chooseRestoreHost(stateOf(first), 'data')).toBe(good.id);
  });

  it('a restore into a new mesh goes by what the hosts have just answered', () => {
    const { mesh, first, good } = meshWith(name);
    const heard = mesh.hosts.map(({ id }) => id);
    const lacks = new Map(heard.map((id) => [id, id === good.id ? [] : ['path:/dev/dri' as const]]));
    const findings = { filled: {}, heard, able: { data: heard }, lacks };
    const plan = planVolumeRestore(
      stateOf(first),
      [spec('app', 'device', [DATA])],
      [{ name: 'data', hostName: 'h1' }],
      findings,
    );
    expect(plan).toEqual([{ action: 'fill', host: good.id }]);
    findings.able.data = heard.filter((id) => id !== good.id);
    expect(
      planVolumeRestore(
        stateOf(first),
        [spec('app', 'device', [DATA])],
        [{ name: 'data', hostName: 'h1' }],
        findings,
      ),
    ).toMatchObject([{ action: 'fill' }]);
  });

  it('a leader without data moves to the device of a new follower', () => {
    const { mesh } = meshWith(name);
    settle(mesh, spec('vpn'));
    settle(mesh, spec('app', 'device', [], JOINS));
    expect([hostsOf(mesh, 'vpn'), hostsOf(mesh, 'app')]).toEqual([[name], [name]]);
  });

  it('neither a higher CPU limit nor a new follower moves a task that 0.6 has placed', () => {
    const { mesh } = meshWith(name);
    const anonymous = [{ Type: 'volume', Target: '/data' }];
    settle(mesh, spec('db', '', anonymous), spec('vpn'));
    const before = [hostsOf(mesh, 'db'), hostsOf(mesh, 'vpn')];
    expect(before.flat()).toHaveLength(2);
    for (const host of mesh.hosts)
      for (const { body } of claimsOfHost(stateOf(host), host.id)) body.movesWithGroup = undefined;
    settle(mesh, spec('db', 'cores', anonymous), spec('app', 'device', [], JOINS));
    expect([hostsOf(mesh, 'db'), hostsOf(mesh, 'vpn')]).toEqual(before);
    const forced = spec('vpn');
    forced.TaskTemplate.ForceUpdate = 1;
    settle(mesh, forced);
    expect(hostsOf(mesh, 'app')).toEqual([name]);
  });
});

it('a leader does not wait for the folder that it creates for its follower', () => {
  const { mesh } = meshWith();
  for (const { engine } of mesh.hosts) engine.lacks.add('path:/srv/out');
  const folder = { Type: 'bind', Source: '/srv/out', Target: '/out' };
  const writer = spec('vpn', '', [folder]);
  settle(mesh, writer, spec('app', '', [{ ...folder, ReadOnly: true }], JOINS));
  expect(hostsOf(mesh, 'vpn')).toHaveLength(1);
});

describe('a follower does its leader no harm', () => {
  const APP = spec('app', 'device', [], JOINS);
  const JOB = { Mode: { ReplicatedJob: {} } };
  const containersOf = ({ hosts }: Mesh): string[] =>
    hosts
      .flatMap(({ engine }) => running(engine).map(({ name }) => name))
      .filter((name) => name.startsWith('vpn.'));

  /** Starts the leader, and then gives the device to all hosts without it. */
  function awayFromDevice(leader: ServiceSpec) {
    const { mesh } = meshWith();
    settle(mesh, leader);
    const homes = mesh.hosts.filter(({ name }) => hostsOf(mesh, 'vpn').includes(name));
    for (const host of mesh.hosts) if (!homes.includes(host)) host.engine.lacks.clear();
    return { mesh, home: homes[0]!, before: containersOf(mesh) };
  }

  it.each([DATA, { Type: 'volume', Target: '/data' }])('it is updated beside its volume %j', (volume) => {
    const leader = spec('vpn', '', [volume]);
    const { mesh, home, before } = awayFromDevice(leader);
    settle(mesh, APP);
    settle(mesh, { ...leader, TaskTemplate: { ...leader.TaskTemplate, ForceUpdate: 1 } });
    expect(hostsOf(mesh, 'vpn')).toEqual([home.name]);
    expect(containersOf(mesh)).not.toEqual(before);
  });

  it.each(['dies', 'is drained'])('it moves alone if the only host with the device %s', (fault) => {
    const { mesh, first, good } = meshWith('h2');
    settle(mesh, spec('vpn'), APP);
    if (fault === 'dies') cutPower(good);
    else commandOk(mesh, first, { command: 'setAvailability', host: 'h2', availability: 'drain' });
    runFor(mesh, 30_000);
    expect(hostsOf(mesh, 'vpn').join()).toMatch(/^h[13]$/);
  });

  it('it stays on a host that it fills, while the follower keeps crashing', () => {
    const leader = spec('vpn');
    leader.TaskTemplate.Resources = { Reservations: { NanoCPUs: 1.5e9 } };
    const { mesh, home, before } = awayFromDevice(leader);
    settle(mesh, spec('app', '', [], JOINS));
    for (let second = 0; second < 90; second++) {
      for (const { name } of running(home.engine)) if (name.startsWith('app.')) die(home.engine, name, 1);
      runFor(mesh, 1_000);
    }
    expect(containersOf(mesh)).toEqual(before);
  });

  it.each([
    ['for a job', [{ ...APP, ...JOB }]],
    ['while a job runs beside it', [{ ...spec('job', '', [], JOINS), ...JOB }, APP]],
  ])('it does not move %s', (_, followers) => {
    const { mesh, before } = awayFromDevice(spec('vpn'));
    settle(mesh, ...followers);
    expect(containersOf(mesh)).toEqual(before);
  });

  it('its replicas move one at a time', () => {
    const Mode = { Replicated: { Replicas: 2 } };
    const { mesh, home, before } = awayFromDevice({ ...spec('vpn'), Mode });
    const added = () => containersOf(mesh).filter((name) => !before.includes(name));
    deploy(mesh, home, { ...APP, Mode });
    let most = 0;
    for (let ms = 0; ms < 40_000 && added().length < 2; ms += 50) {
      runFor(mesh, 50);
      const claims = mesh.hosts.flatMap((host) => [...claimsOfHost(stateOf(host), host.id)]);
      most = Math.max(most, claims.filter(({ body }) => hasWon(body) && body.placed === 'leaves').length);
    }
    expect([added().length, most]).toEqual([2, 1]);
  });
});
