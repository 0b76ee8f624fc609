/**
 * Cuts the network into halves, one host and the rest, two sides with a bridge between them, single hosts, or
 * a ring; or repairs it.
 */
import { type Random, randomBelow } from '../../protocol/base/random.ts';
import { heal, hostNamed, type Mesh, split } from '../mesh/mesh.ts';
import { cutBothWays } from '../network/paths.ts';
import { type Action, pick, type Step } from '../run/event.ts';
import { chance, wait } from './draws.ts';

const LASTS_MS = { least: 500, most: 120_000 };
const FLAPS = 8;

type Shape = (random: Random, hosts: string[]) => string[][];

/** A group that begins with `*` is a ring: its hosts reach only their neighbours in the list. */
const SHAPES: Shape[] = [
  (random, hosts) => {
    const left = hosts.filter(() => chance(random, 0.5));
    return [left, hosts.filter((host) => !left.includes(host))];
  },
  (random, hosts) => {
    const alone = pick(random, hosts);
    return [[alone], hosts.filter((host) => host !== alone)];
  },
  // The host in the middle is in no group, so it reaches both sides.
  (_random, hosts) => {
    const half = Math.floor(hosts.length / 2);
    return [hosts.slice(0, half), hosts.slice(half + 1)];
  },
  (_random, hosts) => hosts.map((host) => [host]),
  (_random, hosts) => [['*', ...hosts]],
];

export const partition: Action = {
  draw: (mesh, random) => {
    const groups = pick(random, SHAPES)(
      random,
      mesh.hosts.map((host) => host.name),
    );
    const cut = (afterMs: number): Step => ({ afterMs, what: 'partition', args: { groups } });
    const mend = (afterMs: number): Step => ({ afterMs, what: 'partition', args: {} });
    if (chance(random, 0.2)) return flapping(random, cut, mend);
    return chance(random, 0.9) ? [cut(0), mend(wait(random, LASTS_MS.least, LASTS_MS.most))] : [cut(0)];
  },
  act: (mesh, { groups }) => {
    heal(mesh);
    if (!groups) return 'mended';
    const [first] = groups;
    if (first?.[0] === '*') ring(mesh, first.slice(1));
    else split(mesh, ...groups.map((names) => names.flatMap((name) => hostNamed(mesh, name) ?? [])));
    return groups.map((names) => names.join()).join(' | ');
  },
};

function flapping(random: Random, cut: (at: number) => Step, mend: (at: number) => Step): Step[] {
  const steps: Step[] = [];
  let at = 0;
  for (let i = 1 + randomBelow(random, FLAPS); i > 0; i--) {
    steps.push(cut(at));
    at += wait(random, 100, 8_000);
    steps.push(mend(at));
    at += wait(random, 100, 8_000);
  }
  return steps;
}

function ring(mesh: Mesh, names: string[]): void {
  for (const [i, a] of names.entries()) {
    for (const [j, b] of names.entries()) {
      const apart = Math.abs(i - j);
      const [one, other] = [hostNamed(mesh, a), hostNamed(mesh, b)];
      if (apart > 1 && apart < names.length - 1 && one && other)
        cutBothWays(mesh.net.paths, one.id, other.id);
    }
  }
}
