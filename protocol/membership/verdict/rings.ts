/**
 * Rapid's K-ring monitoring topology (ATC 2018) chooses the observers of each host: in each of K hash rings,
 * the host's predecessor observes it.
 */
import type { HostId } from '../../base/identity.ts';
import { prefixHasher } from '../../base/random.ts';

/**
 * Hosts in the order of each ring. Failed hosts keep their places and are skipped, so a new verdict needs no
 * new sort.
 */
export interface Rings {
  readonly hosts: readonly HostId[];
  /** by the number of the ring, sorted when first asked for */
  readonly sorted: Place[][];
}

interface Place {
  host: HostId;
  hash: number;
}

type IsMember = (host: HostId) => boolean;

/** Puts hosts into rings. `before`: rings of nearly the same hosts, whose order is used again. */
export function createRings(hosts: readonly HostId[], before?: Rings): Rings {
  if (!before || before.sorted.length === 0) return { hosts, sorted: [] };
  const [present, former] = [new Set(hosts), new Set(before.hosts)];
  const added = hosts.filter((host) => !former.has(host));
  const sorted = before.sorted.map((places, ring) =>
    [...places.filter(({ host }) => present.has(host)), ...placesOf(added, ring)].sort(byHash),
  );
  return { hosts, sorted };
}

const hashIn = (ring: number): ((host: HostId) => number) => prefixHasher(`${ring}:`);

function placesOf(hosts: readonly HostId[], ring: number): Place[] {
  const hashOf = hashIn(ring);
  return hosts.map((host) => ({ host, hash: hashOf(host) }));
}

const byHash = (a: Place, b: Place): number => a.hash - b.hash || (a.host > b.host ? -1 : 1);

/**
 * Returns min(k, other members) different observers of `subject`. The subject itself need not be in the
 * rings.
 */
export function ringObservers(rings: Rings, subject: HostId, k: number, isMember: IsMember): HostId[] {
  const observers: HostId[] = [];
  const isFree = (host: HostId): boolean => isMember(host) && !observers.includes(host);
  for (let ring = 0; ring < k; ring++) observers.push(...nearest(rings, ring, subject, -1, 1, isFree));
  return observers;
}

/**
 * Returns the members that `observer` may observe. In ring r at most r hosts observe a subject already and
 * are skipped, so the observer is at most r + 1 places before it. One more place covers two hosts with the
 * same hash.
 */
export function possiblyObservedHosts(
  rings: Rings,
  observer: HostId,
  k: number,
  isMember: IsMember,
): HostId[] {
  const found = new Set<HostId>();
  for (let ring = 0; ring < k; ring++)
    for (const host of nearest(rings, ring, observer, 1, ring + 2, isMember)) found.add(host);
  return [...found];
}

/**
 * Returns up to `count` other members that are nearest before (-1) or after (1) a host in this ring. A member
 * with the same hash counts in both directions.
 */
function nearest(
  rings: Rings,
  ring: number,
  host: HostId,
  direction: 1 | -1,
  count: number,
  isMember: IsMember,
): HostId[] {
  rings.sorted[ring] ??= placesOf(rings.hosts, ring).sort(byHash);
  const places = rings.sorted[ring];
  const hash = hashIn(ring)(host);
  const start = direction > 0 ? countBelow(places, hash) : countBelow(places, hash + 1) - 1;
  const found: HostId[] = [];
  for (let step = 0; step < places.length && found.length < count; step++) {
    const other = places[(start + direction * step + places.length) % places.length]!.host;
    if (other !== host && isMember(other)) found.push(other);
  }
  return found;
}

function countBelow(places: readonly Place[], hash: number): number {
  let [low, high] = [0, places.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (places[middle]!.hash < hash) low = middle + 1;
    else high = middle;
  }
  return low;
}
