/** Follows neighbours whose heartbeats arrive while no link to them works (rules V29, V30). */

import type { HostId } from '../base/identity.ts';
import type { TcpProbeOutcome } from '../base/input.ts';
import type { State } from '../base/state.ts';
import type { Millis } from '../base/time.ts';
import { sameValue } from '../base/wire/same.ts';
import { startTcpProbe } from '../membership/verdict/probe.ts';
import { dialAddressOf } from '../membership/verdict/reachability.ts';
import { publishHost } from '../membership/verdict/self.ts';
import { isHeard } from '../membership/verdict/verdict.ts';
import { hostBody, liveHosts } from '../membership/verdict/view.ts';
import { MAX_REPORTED_LINKS } from '../rows/records/host.ts';
import { isWorker } from '../rows/records/member.ts';
import { startRepair } from './repair.ts';
import type { LinkOutage } from './state.ts';

/** Time for several dials, after which a missing link is reported. */
const REPORT_MS = 15_000;
const PROBE_EVERY_MS = 10_000;
const PROBE_MS = 2_000;

/** Returns the neighbours that should answer, since their heartbeats show a running agent. */
function awakeNeighbours(state: State): HostId[] {
  const { loneVerdictMs, slowHostMs } = state.config.tunables;
  const { published, peers } = state.membership;
  return published.ring.flatMap(({ host }) => {
    const peer = peers.get(host);
    const isAwake = peer?.state === 'alive' && peer.mainAgeMs < slowHostMs;
    return isAwake && isHeard(state, peer, loneVerdictMs) ? host : [];
  });
}

/** True if this host has had the same rows as the other one since then, by whatever way they came. */
export const wasInSyncSince = ({ gossip }: State, host: HostId, since: Millis): boolean =>
  (gossip.inStepAt.get(host) ?? Number.NEGATIVE_INFINITY) >= since;

/** Records in this host's row which links are missing. Called about once a second. */
export function publishMissingLinks(state: State): void {
  const { gossip, now } = state;
  const missing = awakeNeighbours(state).filter((host) => !gossip.peers.get(host)?.hasAnswered);
  for (const host of gossip.outages.keys()) if (!missing.includes(host)) gossip.outages.delete(host);
  for (const host of missing) {
    const outage = gossip.outages.get(host) ?? { since: now, probedAt: now, isPortOpen: false };
    gossip.outages.set(host, outage);
    if (now - outage.probedAt >= PROBE_EVERY_MS) probe(state, host, outage);
  }
  const unlinked = [...gossip.outages]
    .filter(([, { since }]) => now - since >= REPORT_MS)
    .slice(0, MAX_REPORTED_LINKS)
    .map(([host, { isPortOpen }]) => ({
      host,
      isPortOpen,
      isApart: !wasInSyncSince(state, host, now - REPORT_MS),
    }));
  if (sameValue(unlinked, gossip.unlinked)) return;
  gossip.unlinked = unlinked;
  publishHost(state);
}

function probe(state: State, host: HostId, outage: LinkOutage): void {
  outage.probedAt = state.now;
  // The first question may have been lost with a connection that a newer one has replaced.
  startRepair(state, host);
  const at = dialAddressOf(state, host);
  if (at) startTcpProbe(state, at, PROBE_MS, { about: 'link', host });
}

export function onLinkProbed({ gossip }: State, host: HostId, outcome: TcpProbeOutcome): void {
  const outage = gossip.outages.get(host);
  if (outage) outage.isPortOpen = outcome === 'open';
}

export const isLinkMissing = ({ gossip }: State, host: HostId): boolean =>
  gossip.unlinked.some((one) => one.host === host);

/**
 * Returns the other hosts with which no rows are exchanged, not even by way of a third host. Reports of
 * workers do not count.
 */
export const hostsWithoutGossip = (state: State): HostId[] =>
  liveHosts(state)
    .filter((host) => !isWorker(state.table, host))
    .flatMap((host) => hostBody(state, host)?.unlinked ?? [])
    .flatMap(({ host, isApart }) => (isApart && host !== state.self ? host : []));

/**
 * True if fewer than half of this host and its awake neighbours are on its side. Of two halves, that with the
 * lowest id counts as the larger.
 */
export function isOnMinoritySide(state: State, isOnOwnSide: (host: HostId) => boolean): boolean {
  const all = [state.self, ...awakeNeighbours(state)].sort();
  const own = all.filter((host) => host === state.self || isOnOwnSide(host));
  return 2 * own.length === all.length ? own[0] !== all[0] : 2 * own.length < all.length;
}
