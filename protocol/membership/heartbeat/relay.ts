/**
 * Passes on loads that were heard directly, one hop far and a few per heartbeat, within a fixed number of
 * bytes (rule R11).
 */
import type { HostId } from '../../base/identity.ts';
import type { HostLoad } from '../../base/load.ts';
import type { Millis } from '../../base/time.ts';
import type { HeartbeatLink, HeartbeatLinks } from './link.ts';
import { hostIdHash, type RelayedLoad } from './packet.ts';

const RELAYS_PER_BEAT = 3;
/**
 * each load goes to a peer at most once in RELAY_CYCLE / RELAYS_PER_BEAT heartbeats, since loads hardly
 * change on idle hosts
 */
const RELAY_CYCLE = 15;
const MAX_RELAY_AGE_MS = 60_000;

/** Picks the next loads for one receiver, in turn, and moves its cursor on. */
export function pickRelayedLoads(links: HeartbeatLinks, receiver: HeartbeatLink, now: Millis): RelayedLoad[] {
  if (links.fullMesh) return [];
  const picked: RelayedLoad[] = [];
  const cycle = Math.max(RELAY_CYCLE, links.active.length);
  for (let i = 0; i < RELAYS_PER_BEAT; i++) {
    const link = links.active[(receiver.relayCursor + i) % cycle];
    if (link?.load === undefined || link === receiver) continue;
    const ageMs = now - link.loadAt;
    if (ageMs <= MAX_RELAY_AGE_MS) picked.push({ short: hostIdHash(link.peer.host), load: link.load, ageMs });
  }
  receiver.relayCursor = (receiver.relayCursor + RELAYS_PER_BEAT) % cycle;
  return picked;
}

/**
 * Returns the relayed loads of known hosts that this host does not watch, unless it has heard a newer load
 * directly.
 */
export function readRelayedLoads(
  links: HeartbeatLinks,
  relayed: RelayedLoad[],
  now: Millis,
): { host: HostId; load: HostLoad; ageMs: Millis }[] {
  return relayed.flatMap(({ short, load, ageMs }) => {
    const link = links.byShort.get(short);
    if (!link || ageMs > MAX_RELAY_AGE_MS || link.peer.watch) return [];
    if (link.load !== undefined && now - link.loadAt <= ageMs) return [];
    return [{ host: link.peer.host, load, ageMs }];
  });
}
