/** The links of a mesh by its rings, and the time that a flood takes along them. */
import { DEFAULT_TUNABLES } from '../../../protocol/base/config.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { Millis } from '../../../protocol/base/time.ts';
import { createRings, ringObservers } from '../../../protocol/membership/verdict/rings.ts';
import { type Paths, sendReliably } from '../../../sim/network/paths.ts';
import { after, createWorld, runUntil, START_MS } from '../../../sim/world/world.ts';

export type Topology = ReadonlyMap<HostId, ReadonlySet<HostId>>;

/** Links each host with its observers. */
export function linkAll(hosts: readonly HostId[]): Topology {
  const rings = createRings(hosts);
  const links = new Map(hosts.map((host) => [host, new Set<HostId>()]));
  for (const host of hosts)
    for (const observer of ringObservers(rings, host, DEFAULT_TUNABLES.observers, () => true)) {
      links.get(host)?.add(observer);
      links.get(observer)?.add(host);
    }
  return links;
}

/** Plays one flood, which each host passes on to all its neighbours. Returns when it reaches each host. */
export function floodTimes(topology: Topology, paths: Paths, origin: HostId): Map<HostId, Millis> {
  const world = createWorld(0);
  const reached = new Map<HostId, Millis>();
  const arrive = (host: HostId): void => {
    if (reached.has(host)) return;
    reached.set(host, world.now - START_MS);
    for (const next of topology.get(host) ?? [])
      if (!reached.has(next)) after(world, sendReliably(paths, host, next), () => arrive(next));
  };
  arrive(origin);
  runUntil(world, Number.POSITIVE_INFINITY);
  return reached;
}
