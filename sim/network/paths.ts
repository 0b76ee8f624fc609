/** Links between hosts of a simulated mesh: delay, loss and cuts, for each direction. */
import type { HostId } from '../../protocol/base/identity.ts';
import { type Random, randomFraction } from '../../protocol/base/random.ts';
import type { Millis } from '../../protocol/base/time.ts';

export interface Paths {
  /** shortest delay in one direction; each packet also waits a random time with the mean `jitterMs` */
  delayMs: Millis;
  jitterMs: Millis;
  /** share of packets lost, 0..1 */
  loss: number;
  /** share of datagrams that arrive twice, and share of datagrams that arrive late and out of order */
  duplicates: number;
  reordered: number;
  /** `FROM>TO` for links that carry nothing */
  cuts: Set<string>;
  /** pairs of hosts between whose agents TCP fails while datagrams pass, with the step at which it fails */
  blocked: Map<string, 'connects' | 'data'>;
  /** `FROM>TO` for clogged links, with the delay that they add */
  clogs: Map<string, Millis>;
  /** `FROM>TO` for links with their own share of loss */
  lossy: Map<string, number>;
  /** the hosts behind the router, and the delay that its line adds in each direction */
  home: Set<HostId>;
  lineMs: Millis;
  random: Random;
}

export const createPaths = (random: Random): Paths => ({
  delayMs: 0.2,
  jitterMs: 0.3,
  loss: 0,
  duplicates: 0,
  reordered: 0,
  cuts: new Set(),
  blocked: new Map(),
  clogs: new Map(),
  lossy: new Map(),
  home: new Set(),
  lineMs: 40,
  random,
});

export const isOpen = ({ cuts }: Paths, from: HostId, to: HostId): boolean =>
  cuts.size === 0 || !cuts.has(`${from}>${to}`);
export const isOpenBothWays = (paths: Paths, a: HostId, b: HostId): boolean =>
  isOpen(paths, a, b) && isOpen(paths, b, a);

export const pairOf = (a: HostId, b: HostId): string => (a < b ? `${a} ${b}` : `${b} ${a}`);

export const blockBetween = ({ blocked }: Paths, a: HostId, b: HostId) =>
  blocked.size === 0 ? undefined : blocked.get(pairOf(a, b));

/** True if a connection between the agents of two hosts opens, and if it carries messages. */
export const connects = (paths: Paths, a: HostId, b: HostId): boolean =>
  isOpenBothWays(paths, a, b) && blockBetween(paths, a, b) !== 'connects';
export const carries = (paths: Paths, a: HostId, b: HostId): boolean =>
  isOpenBothWays(paths, a, b) && !blockBetween(paths, a, b);

export const cutOneWay = (paths: Paths, from: HostId, to: HostId): void =>
  void paths.cuts.add(`${from}>${to}`);
export function cutBothWays(paths: Paths, a: HostId, b: HostId): void {
  cutOneWay(paths, a, b);
  cutOneWay(paths, b, a);
}

/** Cuts all links between hosts of different groups. Hosts in no group still reach everybody. */
export function partition(paths: Paths, groups: HostId[][]): void {
  for (const [i, group] of groups.entries()) {
    for (const other of groups.slice(i + 1).flat()) for (const host of group) cutBothWays(paths, host, other);
  }
}

export function mend(paths: Paths): void {
  paths.cuts.clear();
  paths.blocked.clear();
}

const OVERTAKEN_MS = 1_500;

export const crossesLine = ({ home }: Paths, a: HostId, b: HostId): boolean => home.has(a) !== home.has(b);

function delay(paths: Paths, from: HostId, to: HostId): Millis {
  const { delayMs, jitterMs, random, clogs, lineMs } = paths;
  const clogged = clogs.size === 0 ? 0 : (clogs.get(`${from}>${to}`) ?? 0);
  return (
    delayMs -
    jitterMs * Math.log(1 - randomFraction(random)) +
    clogged +
    (crossesLine(paths, from, to) ? lineMs : 0)
  );
}

/** Looks nothing up while no link has its own loss, since that is the usual case. */
const lossOn = ({ loss, lossy }: Paths, way: string): number =>
  lossy.size === 0 ? loss : Math.max(loss, lossy.get(way) ?? 0);

/** Sends one datagram. Returns the delay of each copy that arrives. */
export function sendDatagram(paths: Paths, from: HostId, to: HostId): Millis[] {
  const way = `${from}>${to}`;
  const { random, duplicates, reordered } = paths;
  const lost = randomFraction(random) < lossOn(paths, way);
  const ms = delay(paths, from, to) + (chance(random, reordered) ? OVERTAKEN_MS * randomFraction(random) : 0);
  if (lost || (paths.cuts.size > 0 && paths.cuts.has(way))) return [];
  return chance(random, duplicates) ? [ms, delay(paths, from, to)] : [ms];
}

/**
 * True for this share of calls. Without a share it draws no random number, so that other draws stay the same.
 */
const chance = (random: Random, share: number): boolean => share > 0 && randomFraction(random) < share;

const RETRANSMIT_MS = 200;

/**
 * Returns the delay of a message on a connection, where a lost packet is sent again. The caller checks
 * whether the link is cut.
 */
export function sendReliably(paths: Paths, from: HostId, to: HostId): Millis {
  const way = `${from}>${to}`;
  const loss = lossOn(paths, way);
  let ms = delay(paths, from, to);
  for (let pause = RETRANSMIT_MS; randomFraction(paths.random) < loss; pause *= 2) ms += pause;
  return ms;
}
