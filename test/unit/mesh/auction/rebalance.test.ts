import { describe, expect, it } from 'vitest';
import type { ServiceSpec, TaskTemplate } from '../../../../protocol/base/contract/spec.ts';
import { REBALANCE_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { checkSpec } from '../../../../protocol/model/services/check.ts';
import { placementInfo } from '../../../../protocol/views/queries/why.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { wipe } from '../../../../sim/machine/disk.ts';
import { cutPower, type Host, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import {
  addHost,
  commandOk,
  deploy,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, idsOf, readyMesh, starts } from '../scenario.ts';

const MINUTE = 60_000;
const counts = (mesh: Mesh): number[] => mesh.hosts.map(({ engine }) => running(engine).length);
const events = (host: Host): string[] => host.agent?.process.events.map(({ text }) => text) ?? [];
const task = (more: Partial<TaskTemplate>): Partial<ServiceSpec> => ({
  TaskTemplate: { ContainerSpec: { Image: 'web:1' }, ...more },
});
const asked = (setting: string): Partial<ServiceSpec> => ({ Labels: { [REBALANCE_LABEL]: setting } });

/** Makes a mesh whose services run, and lets one more host join it. */
function joined(
  hosts: number,
  specs: ServiceSpec[],
  options: Parameters<typeof readyMesh>[1] = {},
): [Mesh, Host] {
  const mesh = readyMesh(hosts, options);
  deploy(mesh, hostOf(mesh, 1), ...specs);
  runFor(mesh, 5_000);
  return [mesh, addHost(mesh)];
}

describe('a host that joins', () => {
  it('has its share within a minute, by the fewest moves, and names lead to every task all the time', () => {
    const [mesh, newcomer] = joined(3, [serviceSpec('web', 24)]);
    for (let ms = 0; ms < MINUTE; ms += 250) {
      runFor(mesh, 250);
      for (const { agent } of mesh.hosts.slice(0, 3))
        expect([...agent!.process.zone.services.values()][0]?.tasks).toHaveLength(24);
    }
    expect(counts(mesh)).toEqual([6, 6, 6, 6]);
    expect(starts(mesh)).toBe(24 + 6);
    atRest(mesh, 5_000);
    expect(events(newcomer)).toContainEqual(
      expect.stringMatching(/^web.\d+ moves from h\d to h4: h4 has less than its share of tasks$/),
    );
    expect(events(hostOf(mesh, 1))).toContainEqual(
      expect.stringMatching(/stops on h1: moved to h4 to balance the hosts$/),
    );
    const state = stateOf(hostOf(mesh, 2));
    const why = placementInfo(state, [...state.services.values()][0]!, null).filter(
      ({ holder }) => holder === 'h4',
    );
    expect(why.map(({ message }) => message)).toEqual(
      Array(6).fill(expect.stringMatching(/^moved from h\d to rebalance/)),
    );
  });

  it('gets its share of many small services', () => {
    const [mesh] = joined(
      2,
      [...'abcdef'].map((name) => serviceSpec(name, 2)),
    );
    runFor(mesh, MINUTE);
    expect(counts(mesh)).toEqual([4, 4, 4]);
  });

  it('gets single tasks that ask for it, by their reservations', () => {
    const reserving = (name: string, gib: number): ServiceSpec =>
      serviceSpec(name, 1, {
        ...asked('true'),
        ...task({ Resources: { Reservations: { MemoryBytes: gib * 2 ** 30 } } }),
      });
    const [mesh, newcomer] = joined(
      1,
      [...'abcd'].map((name) => reserving(name, 1)),
      { memoryBytes: 2 ** 33 },
    );
    runFor(mesh, MINUTE);
    expect(running(newcomer.engine)).toHaveLength(2);
  });

  it.each<[string, Partial<ServiceSpec>]>([
    ['has opted out', asked('false')],
    ['is updated stop-first', { ...asked('true'), UpdateConfig: { Order: 'stop-first' } }],
    ['is a job', { ...asked('true'), Mode: { ReplicatedJob: { TotalCompletions: 4, MaxConcurrent: 4 } } }],
    [
      'has an anonymous volume',
      task({ ContainerSpec: { Image: 'web:1', Mounts: [{ Type: 'volume', Target: '/data' }] } }),
    ],
    ['has a constraint against it', task({ Placement: { Constraints: ['node.hostname!=h2'] } })],
  ])('gets nothing of a service that %s', (_what, more) => {
    const [mesh] = joined(1, [serviceSpec('web', 4, more)]);
    runFor(mesh, 40_000);
    expect(counts(mesh)).toEqual([4, 0]);
  });

  it('gets only tasks of its own zone if the service is spread over zones', () => {
    const spread = task({
      Placement: { Preferences: [{ Spread: { SpreadDescriptor: 'node.labels.zone' } }] },
    });
    const [mesh] = joined(2, [serviceSpec('web', 12, spread)], {
      labels: (index) => ({ zone: index === 1 ? 'a' : 'b' }),
    });
    runFor(mesh, MINUTE);
    expect(counts(mesh)).toEqual([6, 3, 3]);
  });

  it('gets nothing while an update pauses between its steps', () => {
    const mesh = readyMesh(1);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 6));
    runFor(mesh, 3_000);
    const slowly = {
      UpdateConfig: { Parallelism: 3, Delay: 600e9 },
      ...task({ ContainerSpec: { Image: 'web:2' } }),
    };
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 6, slowly));
    runFor(mesh, 5_000);
    addHost(mesh);
    runFor(mesh, 40_000);
    expect([counts(mesh), starts(mesh)]).toEqual([[6, 0], 9]);
  });

  it('waits while another host has just failed', () => {
    const [mesh, newcomer] = joined(3, [
      serviceSpec('web', 2, task({ Placement: { Constraints: ['node.hostname!=h2', 'node.hostname!=h3'] } })),
    ]);
    runFor(mesh, 12_000);
    cutPower(hostOf(mesh, 3));
    runFor(mesh, 20_000);
    expect(newcomer.engine.started).toEqual([]);
    runUntilTrue(mesh, 20_000, () => running(newcomer.engine).length === 1);
  });

  it('is tried once if the task ends there at once, and the old containers stay', () => {
    let isBroken = false;
    const [mesh, newcomer] = joined(1, [serviceSpec('web', 2)], {
      image: () => (isBroken ? { exitMs: 2_000, exitCode: 1 } : {}),
    });
    const before = idsOf(mesh);
    isBroken = true;
    runFor(mesh, 90_000);
    expect(idsOf(mesh)).toEqual(before);
    expect(events(newcomer).filter((text) => text.includes('moves from'))).toHaveLength(1);
    atRest(mesh, 5_000);
  });

  it('gives the task back if the agent of its holder restarts during the move', () => {
    const [mesh, newcomer] = joined(1, [serviceSpec('web', 2)]);
    const before = idsOf(mesh);
    runUntilTrue(mesh, MINUTE, () => running(newcomer.engine).length === 1);
    killAgent(hostOf(mesh, 1));
    startAgent(hostOf(mesh, 1));
    runFor(mesh, 20_000);
    expect(idsOf(mesh)).toEqual(before);
  });
});

/** Single tasks are never uneven, so they move only to a newcomer. */
const SINGLES = [...'abcd'].map((name) => serviceSpec(name, 1, asked('true')));

it('gives its share to an empty host that is drained and activated at once', () => {
  const mesh = readyMesh(2, { tunables: { rebalanceForMs: 0 } });
  const first = hostOf(mesh, 1);
  const set = (availability: 'drain' | 'active'): void =>
    void commandOk(mesh, first, { command: 'setAvailability', host: 'h2', availability });
  set('drain');
  deploy(mesh, hostOf(mesh, 1), ...SINGLES);
  runFor(mesh, 3_000);
  set('active');
  runFor(mesh, 25_000);
  for (const host of mesh.hosts) Object.assign(host.config.tunables, { rebalanceForMs: MINUTE });
  expect(counts(mesh)).toEqual([4, 0]);
  // Both commands fall between two of the looks that h1 takes each second.
  runUntilTrue(
    mesh,
    2_000,
    () => stateOf(first).nextReviewAt > stateOf(first).now + 700,
    () => 'no look',
  );
  set('drain');
  set('active');
  runFor(mesh, MINUTE);
  expect(counts(mesh)).toEqual([2, 2]);
});

it('gives its share to a host that is activated while the other agent restarts', () => {
  const mesh = readyMesh(2);
  const [first, second] = [hostOf(mesh, 1), hostOf(mesh, 2)];
  commandOk(mesh, first, { command: 'setAvailability', host: 'h2', availability: 'drain' });
  deploy(mesh, first, ...SINGLES);
  runFor(mesh, 3_000);
  killAgent(first);
  commandOk(mesh, second, { command: 'setAvailability', host: 'h2', availability: 'active' });
  startAgent(first);
  runFor(mesh, MINUTE);
  expect(counts(mesh)).toEqual([2, 2]);
});

it('moves nothing when agents restart, however uneven the hosts are', () => {
  const mesh = readyMesh(2, { tunables: { rebalanceForMs: 0 } });
  commandOk(mesh, hostOf(mesh, 1), { command: 'setAvailability', host: 'h2', availability: 'pause' });
  deploy(mesh, hostOf(mesh, 1), ...SINGLES);
  runFor(mesh, 3_000);
  commandOk(mesh, hostOf(mesh, 1), { command: 'setAvailability', host: 'h2', availability: 'active' });
  runFor(mesh, 25_000);
  for (const host of mesh.hosts) {
    killAgent(host);
    Object.assign(host.config.tunables, { rebalanceForMs: MINUTE });
    runFor(mesh, 4_000);
    startAgent(host);
    runFor(mesh, 4_000);
  }
  runFor(mesh, 40_000);
  expect(counts(mesh)).toEqual([4, 0]);
});

it('moves nothing for an old activation that a host learns again after it has lost its store', () => {
  const mesh = readyMesh(2, { tunables: { rebalanceForMs: 0 } });
  const first = hostOf(mesh, 1);
  commandOk(mesh, first, { command: 'setAvailability', host: 'h2', availability: 'pause' });
  deploy(mesh, first, ...SINGLES);
  runFor(mesh, 3_000);
  commandOk(mesh, first, { command: 'setAvailability', host: 'h2', availability: 'active' });
  runFor(mesh, 25_000);
  killAgent(first);
  wipe(first.disk);
  Object.assign(first.config.tunables, { rebalanceForMs: MINUTE });
  startAgent(first);
  runFor(mesh, MINUTE);
  expect(counts(mesh)).toEqual([4, 0]);
});

it('refuses a label that says neither true nor false', () => {
  expect(checkSpec(serviceSpec('web', 2, asked('no')))).toEqual({
    why: "service web: label shoal.rebalance: expected true or false, found 'no'",
  });
});
