/**
 * Tells how long a mesh has been undisturbed, and which hosts reach each other. The time limits of checks
 * depend on both.
 */
import type { HostId } from '../../protocol/base/identity.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { hostAddressOf, hostBody } from '../../protocol/membership/verdict/view.ts';
import type { Host } from '../machine/host.ts';
import { type Mesh, stateOf } from '../mesh/mesh.ts';
import { carries, isOpen } from '../network/paths.ts';
import { lasting, type Memory, remembering } from './check.ts';
import { isDoubled } from './truth.ts';

interface Steady {
  words: unknown[];
  since: Millis;
  sides: Map<HostId, number>;
  /**
   * some hosts that could reach each other do not know each other's address; they may learn it at any time
   */
  hasStrangers: boolean;
  look: number;
  lookedAt: Millis;
}

const recall = remembering<Steady>(() => ({
  words: [],
  since: 0,
  sides: new Map(),
  hasStrangers: false,
  look: -1,
  lookedAt: -1,
}));

/** How long nothing has broken or been repaired anywhere. */
export const steadyMs = (mesh: Mesh, memory: Memory): Millis =>
  mesh.world.now - circumstances(mesh, memory).since;

/**
 * Numbers the sides of a partition: hosts that reach each other, directly or through other hosts, get the
 * same number. Hosts that are not well get none, nor do hosts whose key another machine has. A host that has
 * left still answers, but connects no other hosts. A host that moved while it was off may know no valid
 * address: only seeds and feelers find it (rule V8), and they are not simulated.
 */
export const sidesOf = (mesh: Mesh, memory: Memory): Map<HostId, number> => circumstances(mesh, memory).sides;

/** Time for a verdict by one observer, a last check, and the news of it. */
const VERDICT_MS = 10_000;

/**
 * How much longer it may take to notice a death. If most hosts fail at once, some hosts lose their observers
 * too, and new observers take over only after the first verdicts.
 */
export function secondVerdictMs(mesh: Mesh, memory: Memory): Millis {
  const sizes = new Map<number, number>();
  for (const side of sidesOf(mesh, memory).values()) sizes.set(side, (sizes.get(side) ?? 0) + 1);
  return Math.max(0, ...sizes.values()) * 2 < mesh.hosts.length ? VERDICT_MS : 0;
}

/** Time to find a host or an agent dead, and to miss its endpoints twice. */
export const FAR_MS = 15_000;

/** True if some host on the side of `by` reaches `other` in both directions. */
export const isReachedFrom = (
  { net: { paths } }: Mesh,
  sides: Map<HostId, number>,
  by: HostId,
  other: HostId,
): boolean => [...sides].some(([id, side]) => side === sides.get(by) && carries(paths, other, id));

/**
 * True if the side of `by` gets heartbeats from `other`, or from a host that once objected for it, but nobody
 * there can ask about its containers.
 */
export function isHeardOnly(mesh: Mesh, sides: Map<HostId, number>, by: HostId, other: HostId): boolean {
  if (isReachedFrom(mesh, sides, by, other)) return false;
  const near = [...sides].filter(([, side]) => side === sides.get(by)).map(([id]) => id);
  return mesh.hosts.some(
    ({ id: from }) =>
      near.some((id) => isOpen(mesh.net.paths, from, id)) && !isReachedFrom(mesh, sides, by, from),
  );
}

/**
 * True if the agent runs, its main loop turns, its disk accepts writes, and its engine answers and sends
 * events.
 */
export const isWell = (host: Host): boolean =>
  host.hasPower &&
  host.engine.isUp &&
  !host.engine.trouble.hangs &&
  !host.engine.trouble.losesEvents &&
  !host.disk.isFull &&
  !host.disk.hung &&
  host.agent !== null &&
  host.agent.process.frozen === null &&
  host.agent.process.stalledUntil <= host.world.now;

/** How many other hosts this one cannot reach in both directions. */
export const cutsOf = (mesh: Mesh, host: Host): number =>
  mesh.hosts.filter((other) => other !== host && !carries(mesh.net.paths, host.id, other.id)).length;

/**
 * True if most other hosts cannot reach this host, and so judge it failed. One host that reaches both sides
 * may be left, but news through it comes late.
 */
export const isCutFromMost = (mesh: Mesh, host: Host): boolean =>
  cutsOf(mesh, host) * 2 > mesh.hosts.length - 1;

function circumstances(mesh: Mesh, memory: Memory): Steady {
  const steady = recall(memory);
  if (steady.look === memory.looks && steady.lookedAt === mesh.world.now) return steady;
  steady.look = memory.looks;
  steady.lookedAt = mesh.world.now;
  const words = describe(mesh);
  const isSame = words.length === steady.words.length && words.every((word, at) => word === steady.words[at]);
  if (isSame && !steady.hasStrangers) return steady;
  if (!isSame) steady.since = mesh.world.now;
  steady.words = words;
  Object.assign(steady, divide(mesh));
  return steady;
}

/**
 * Lists everything that faults change. A new kind of fault needs an entry here; otherwise time limits run on
 * through it.
 */
function describe({ hosts, twins, retired, net: { paths, floodLoss } }: Mesh): unknown[] {
  const words: unknown[] = [paths.loss, paths.delayMs, paths.jitterMs, paths.duplicates, paths.reordered];
  words.push(
    floodLoss,
    twins.size,
    retired.size,
    ...paths.cuts,
    ...paths.blocked.keys(),
    ...paths.clogs.keys(),
    ...paths.lossy.keys(),
  );
  for (const host of hosts) {
    const { agent, engine, disk } = host;
    words.push(host.starts, agent !== null, host.hasPower, host.boots, host.address, host.isGone);
    words.push(hasLeft(host));
    words.push(host.clockOffsetMs, host.clockDrift, host.slowMs);
    words.push(agent?.process.frozen !== null, (agent?.process.stalledUntil ?? 0) > host.world.now);
    words.push(disk.isFull, disk.hung !== null, disk.slowMs, disk.lies, disk.setbacks, disk.crashAt);
    words.push(engine.isUp, engine.info.startId, ...engine.foreign.keys());
    for (const value of Object.values(engine.trouble)) if (!Array.isArray(value)) words.push(value);
  }
  return words;
}

function divide(mesh: Mesh): Pick<Steady, 'sides' | 'hasStrangers'> {
  const sides = new Map<HostId, number>();
  let hasStrangers = false;
  const well = mesh.hosts
    .filter((host) => isWell(host) && !isDoubled(mesh, host.id))
    .toSorted((a, b) => Number(hasLeft(a)) - Number(hasLeft(b)));
  for (const [number, host] of well.entries()) {
    if (sides.has(host.id)) continue;
    const queue = [host];
    sides.set(host.id, number);
    for (let next = queue.pop(); next; next = queue.pop()) {
      for (const other of well) {
        if (sides.has(other.id) || !carries(mesh.net.paths, next.id, other.id)) continue;
        if (!knows(next, other) && !knows(other, next)) {
          hasStrangers = true;
          continue;
        }
        sides.set(other.id, number);
        if (!hasLeft(other)) queue.push(other);
      }
    }
  }
  return { sides, hasStrangers };
}

/** True if the host's own record says that it has left. Its agent ends a moment later. */
const hasLeft = (host: Host): boolean =>
  host.agent !== null && hostBody(stateOf(host), host.id)?.left === true;

/** True if the host knows the other one's present address. */
function knows(host: Host, { id, address, port }: Host): boolean {
  const at = hostAddressOf(stateOf(host), id);
  return at?.address === address && at.port === port;
}

/** Returns the given lines that have been true for more than `limitMs` in an undisturbed mesh. */
export function overdue(
  mesh: Mesh,
  memory: Memory,
  since: Map<string, Millis>,
  present: Iterable<string>,
  limitMs: Millis,
): string[] {
  const { now } = mesh.world;
  const steady = steadyMs(mesh, memory);
  return [...lasting(since, now, present)]
    .filter(([, from]) => Math.min(now - from, steady) > limitMs)
    .map(([key]) => key);
}
