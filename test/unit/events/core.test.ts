/** Events that the core derives from rows. */
import { describe, expect, it } from 'vitest';
import { createEventMerger } from '../../../agent/features/gather/event-merger.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import type { Command } from '../../../protocol/base/input.ts';
import type { MeshEvent } from '../../../protocol/membership/verdict/mesh-event.ts';
import {
  addCore,
  type Core,
  type Cores,
  createCores,
  feed,
  hand,
  rowsOf,
  wait,
} from '../../../sim/script/cores.ts';

const spec = (image: string, over: Partial<ServiceSpec> = {}): ServiceSpec => ({
  Name: 'web',
  Labels: {},
  TaskTemplate: { ContainerSpec: { Image: image } },
  Mode: { Replicated: { Replicas: 1 } },
  ...over,
});

const mesh = (...names: string[]): { cores: Cores; hosts: Core[] } => {
  const cores = createCores();
  const hosts = names.map((name) => addCore(cores, name, {}));
  mergeAll(cores, hosts);
  return { cores, hosts };
};

const mergeAll = (cores: Cores, hosts: Core[]): void => {
  for (const from of hosts) for (const to of hosts) if (from !== to) hand(cores, to, from, rowsOf(from));
};

const give = (cores: Cores, core: Core, command: Command): void => {
  feed(cores, core, { kind: 'command', request: cores.now, command });
};

const deploy = (cores: Cores, core: Core, service: ServiceSpec): void =>
  give(cores, core, { command: 'deploy', stack: null, services: [service] });

const told = (core: Core, kind?: string): MeshEvent[] =>
  core.effects.flatMap((effect) =>
    effect.kind === 'event' && (kind === undefined || effect.event.kind === kind) ? [effect.event] : [],
  );

describe("an operator's change", () => {
  it('is the same event on every host, with id, stamp and author', () => {
    const { cores, hosts } = mesh('a', 'b');
    const [a, b] = [hosts[0]!, hosts[1]!];
    deploy(cores, a, spec('web:1'));
    mergeAll(cores, hosts);
    cores.now += 1_000;
    deploy(cores, b, spec('web:2', { Labels: { tier: 'front' } }));
    mergeAll(cores, hosts);
    cores.now += 1_000;
    give(cores, b, { command: 'removeServices', services: ['web'] });
    mergeAll(cores, hosts);

    const ofService = (core: Core) => told(core).filter(({ service }) => service === 'web');
    expect(ofService(a).map(({ text }) => text)).toEqual([
      'service web was deployed, by an operator on a',
      'service web was changed (image web:1 -> web:2, label tier), by an operator on b',
      'service web was removed, by an operator on b',
    ]);
    expect(ofService(b)).toEqual(ofService(a));
    const stamps = ofService(a).map(({ stamp }) => stamp);
    expect(stamps).toEqual(stamps.toSorted((x, y) => x - y));
  });

  it('that overwrites another one made at the same time is reported by its own host', () => {
    const { cores, hosts } = mesh('a', 'b');
    const [a, b] = [hosts[0]!, hosts[1]!];
    deploy(cores, a, spec('web:1'));
    mergeAll(cores, hosts);
    deploy(cores, a, spec('web:2'));
    cores.now += 1_000;
    deploy(cores, b, spec('web:3'));
    mergeAll(cores, hosts);
    expect(told(a, 'service.overwritten')).toEqual([]);
    expect(told(b, 'service.overwritten')).toMatchObject([
      {
        service: 'web',
        host: 'b',
        from: 'a',
        detail: 'TaskTemplate',
        cause: 'both changes were made at the same time',
      },
    ]);
    // A change of a known version overwrites nothing.
    cores.now += 1_000;
    deploy(cores, a, spec('web:4'));
    mergeAll(cores, hosts);
    expect(told(a, 'service.overwritten')).toEqual([]);
    expect(told(b, 'service.overwritten')).toHaveLength(1);
  });

  it('that makes a second service of the same name is reported', () => {
    const { cores, hosts } = mesh('a', 'b');
    deploy(cores, hosts[0]!, spec('web:1'));
    cores.now += 1_000;
    deploy(cores, hosts[1]!, spec('web:2'));
    mergeAll(cores, hosts);
    for (const host of hosts) {
      expect(new Set(told(host, 'service.conflict').map(({ service }) => service))).toEqual(
        new Set(['web~2']),
      );
    }
  });

  it("that removes a host is reported with the host's name", () => {
    const { cores, hosts } = mesh('a', 'b', 'c');
    give(cores, hosts[0]!, { command: 'removeHost', host: 'c', force: true });
    mergeAll(cores, hosts.slice(0, 2));
    for (const host of hosts.slice(0, 2)) {
      const texts = told(host, 'host.removed').map(({ text }) => text);
      expect(texts).toEqual(['c was removed from the mesh, by an operator on a']);
    }
  });

  it('that drains a host is reported with its author', () => {
    const { cores, hosts } = mesh('a', 'b');
    give(cores, hosts[0]!, { command: 'setAvailability', host: 'b', availability: 'drain' });
    mergeAll(cores, hosts);
    const expected = [
      { host: 'b', by: 'a', text: 'b is drained: its tasks move to other hosts, by an operator on a' },
    ];
    for (const host of hosts) expect(told(host, 'host.drained')).toMatchObject(expected);
  });
});

it('a rollback is reported as such, in addition to its change', () => {
  const { cores, hosts } = mesh('a');
  const [a] = [hosts[0]!];
  deploy(cores, a, spec('web:1'));
  deploy(cores, a, spec('web:2'));
  give(cores, a, { command: 'rollback', service: 'web' });
  const ofService = told(a).filter(({ service }) => service === 'web');
  const stamps = ofService.map(({ stamp }) => stamp);
  expect(new Set(stamps).size).toBe(4);
  expect(ofService.map(({ kind }) => kind).toSorted()).toEqual([
    'service.deployed',
    'service.rolled-back',
    'service.updated',
    'service.updated',
  ]);
});

describe('the event of a host that', () => {
  it('joins has the time of its certificate, whichever host reports it', () => {
    const { hosts } = mesh('a', 'b', 'c');
    const joined = hosts.map((host) =>
      told(host, 'host.joined')
        .map(({ id, stamp }) => `${id} ${stamp}`)
        .toSorted(),
    );
    expect(new Set(joined[0])).toHaveLength(3);
    expect(new Set(joined[1])).toEqual(new Set(joined[0]));
    expect(new Set(joined[2])).toEqual(new Set(joined[0]));
  });

  it('fails is listed once, although each observer reports it', () => {
    const { cores, hosts } = mesh('a', 'b', 'c', 'd');
    const observers = hosts.slice(0, 3);
    wait(cores, 3_000);
    for (const { name } of observers) cores.deaf.set(`d>${name}`, cores.now);
    cores.answers.set('d', 'timeout');
    for (let round = 0; round < 12; round += 1) {
      wait(cores, 1_000);
      mergeAll(cores, observers);
    }
    const story = createEventMerger();
    for (const host of observers) for (const event of told(host)) story.add(event, host.name);
    const failed = story.take().filter(({ kind }) => kind === 'host.failed');
    expect(failed).toMatchObject([
      { host: 'd', seenBy: ['a', 'b', 'c'], cause: expect.stringContaining('(of 3 hosts that monitor it)') },
    ]);
  });
});
