import { describe, expect, it } from 'vitest';
import { candidatesOf } from '../../../../protocol/auction/candidates/candidates.ts';
import { type Nomination, nominate, nominateAmong } from '../../../../protocol/auction/placement/nominate.ts';
import type { HostId } from '../../../../protocol/base/identity.ts';
import { createRandom, hash32, randomBelow } from '../../../../protocol/base/random.ts';
import { slotOf } from '../../../../protocol/base/slot.ts';
import {
  createRings,
  possiblyObservedHosts,
  ringObservers,
} from '../../../../protocol/membership/verdict/rings.ts';
import { stateOf } from '../../../../sim/mesh/mesh.ts';
import type { Fleet } from '../../../bench/scale/fleet.ts';
import { createLight } from '../../../bench/scale/light.ts';
import { readSizes } from '../../../bench/scale/main.ts';
import { burst, change, type Report, rack, rest } from '../../../bench/scale/scenarios.ts';
import { createWhole } from '../../../bench/scale/whole.ts';

/** Plays scenarios, and returns the last value of each figure. */
function figuresOf(fleet: Fleet, ...scenarios: ((fleet: Fleet, report: Report) => void)[]) {
  const figures: Record<string, number> = {};
  for (const play of scenarios)
    play(fleet, (name, _unit, value) => {
      figures[name] = Number(value);
    });
  return figures;
}

/**
 * Counts how often the core looks at what it knows of another host. A pass over all hosts does that once for
 * each.
 */
function countLooks(fleet: Fleet): () => number {
  const { membership, table } = stateOf(fleet.cores[0]);
  let looks = 0;
  for (const map of [membership.peers, table.hosts] as Map<HostId, unknown>[])
    for (const name of ['get', 'keys', 'values', 'entries', Symbol.iterator] as const) {
      const method = Map.prototype[name] as (host?: HostId) => unknown;
      Reflect.set(map, name, (host?: HostId) => {
        looks += name === 'get' ? 1 : map.size;
        return method.call(map, host);
      });
    }
  return () => {
    const counted = looks;
    looks = 0;
    return counted;
  };
}

describe('a host of a growing mesh', () => {
  const measure = (size: number) => {
    const fleet = createLight(size);
    const looks = countLooks(fleet);
    const atRest = { ...figuresOf(fleet, rest), looks: looks() } as Record<string, number>;
    const lostRack = { ...figuresOf(fleet, rack), looks: looks() } as Record<string, number>;
    return { fleet, atRest, lostRack };
  };
  const [small, large] = [measure(100), measure(600)];

  it('sends and computes the same at rest', () => {
    const ten = figuresOf(createLight(10), rest);
    expect(ten['rest_bytes']).toBeGreaterThan(300);
    expect(large.atRest['rest_bytes']).toBeLessThan(1.1 * ten['rest_bytes']!);
    expect(large.atRest['rest_messages']).toBe(ten['rest_messages']);
    expect(small.atRest['looks']).toBeGreaterThan(0);
    expect(large.atRest['looks']).toBeLessThan(1.1 * small.atRest['looks']!);
  });

  it('judges a lost rack without a pass over all hosts, and leaves the feelers to its observers (rule V20)', () => {
    expect(large.lostRack['rack_to_verdict']).toBeLessThan(8_000);
    expect(large.lostRack['looks']).toBeLessThan(1.1 * small.lostRack['looks']!);
    expect(large.lostRack['rest_without_rack_bytes']).toBeLessThan(1.5 * large.atRest['rest_bytes']!);
  });

  it('finds the same winners and bids for the same slots when it ranks only a shortlist (rule C7)', () => {
    const state = stateOf(small.fleet.cores[0]);
    const [service] = state.services.values();
    const slots = Array.from({ length: 150 }, (_, at) => slotOf(service!.id, at + 1));
    const outcome = (one: Nomination) => (one.expected === state.self ? one : one.expected);
    const candidates = candidatesOf(state);
    const brief = slots.map((slot) => nominateAmong(state, candidates, service!, slot));
    expect(brief.map(outcome)).toEqual(nominate(state, service!, slots).map(outcome));
  });
});

describe('the benchmark of scale', () => {
  it('gives nearly the same figures for one core among stand-ins as for a whole mesh', () => {
    const play = (fleet: Fleet) =>
      figuresOf(fleet, rest, change, rack, (_, report) => burst(fleet, report, 20));
    const [whole, light] = [play(createWhole(10)), play(createLight(10))];
    for (const name of ['rest_bytes', 'rest_messages', 'rest_with_tasks_bytes'])
      expect(Math.abs(light[name]! / whole[name]! - 1), name).toBeLessThan(0.03);
    for (const name of ['change_to_all', 'rack_to_verdict', 'rack_bytes', 'burst_bytes', 'burst_to_fill'])
      expect(Math.abs(Math.log2(light[name]! / whole[name]!)), name).toBeLessThan(1);
  });

  it('lets stand-ins fill more slots than one plan covers', () => {
    const figures = figuresOf(createLight(10), (fleet, report) => burst(fleet, report, 600));
    expect(Number.isFinite(figures['burst_to_fill'])).toBe(true);
  });

  it('reads sizes, and names what is wrong with other flags', () => {
    expect(readSizes([])).toEqual([10, 100, 1_000, 10_000]);
    expect(readSizes(['--hosts', '100, 10,100'])).toEqual([100, 10]);
    for (const wrong of ['9', '1e3', '', '50001'])
      expect(readSizes([`--hosts=10,${wrong}`])).toMatch(`--hosts '${wrong}' is no size`);
    expect(readSizes(['--hosts'])).toMatch('is no size');
    expect(readSizes(['--runs', '3'])).toMatch("'--runs' is unknown");
  });
});

describe('the rings', () => {
  /** The definition: in each ring the nearest member before the subject that is no observer yet. */
  function byDefinition(subject: HostId, members: readonly HostId[]): HostId[] {
    const observers: HostId[] = [];
    for (let ring = 0; ring < 4; ring++) {
      const distance = (host: HostId): number =>
        (hash32(`${ring}:${subject}`) - hash32(`${ring}:${host}`)) >>> 0;
      const free = members.filter((host) => host !== subject && !observers.includes(host));
      observers.push(...free.sort((a, b) => distance(a) - distance(b)).slice(0, 1));
    }
    return observers;
  }

  it('give each host the observers that hosts of every version compute, while hosts come, go and fail', () => {
    const random = createRandom(1);
    let rings = createRings([]);
    for (let round = 0; round < 60; round++) {
      const hosts = Array.from({ length: 1 + (round % 20) }, (_, at) => `h${at}`).filter(() =>
        randomBelow(random, 5),
      );
      const members = hosts.filter(() => randomBelow(random, 4));
      const isMember = (host: HostId): boolean => members.includes(host);
      rings = createRings(hosts, rings);
      for (const host of [...hosts, 'stranger']) {
        const observers = ringObservers(rings, host, 4, isMember);
        expect(observers).toEqual(byDefinition(host, members));
        if (isMember(host))
          for (const by of observers) expect(possiblyObservedHosts(rings, by, 4, isMember)).toContain(host);
      }
    }
  });
});
