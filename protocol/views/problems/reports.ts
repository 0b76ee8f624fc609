/**
 * Puts the faults that only this host can see into its record, so that every host gives the same status
 * (rule V36).
 */

import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { elideMiddle } from '../../base/text/shorten.ts';
import type { Millis } from '../../base/time.ts';
import { sameValue } from '../../base/wire/same.ts';
import { removalDisputeTexts } from '../../gossip/removed.ts';
import { observesHost } from '../../membership/verdict/accuse.ts';
import { duplicateKeyWarning } from '../../membership/verdict/duplicate-key.ts';
import { hasProxy } from '../../membership/verdict/proxies.ts';
import { publishHost } from '../../membership/verdict/self.ts';
import { directPeers, hostBody, hostName, liveHosts } from '../../membership/verdict/view.ts';
import { blockLeasesOf } from '../../model/leases.ts';
import { changedPathsForRecord } from '../../reconcile/containers/project-paths.ts';
import {
  MAX_HOST_FAULT_LENGTH,
  MAX_HOST_FAULTS,
  MAX_REPORTED_LINKS,
  type UnreachedHost,
} from '../../rows/records/host.ts';
import { domainsViaUnreachedSite } from '../queries/tunnels.ts';

/**
 * The delay before an unreached host is reported. By then a dead host counts as failed and a returned one is
 * reached, so neither costs a write.
 */
const REPORT_MS = 15_000;

/** Called about once a second. */
export function publishLocalFaults(state: State): void {
  const twin = duplicateKeyWarning(state);
  const unreached = unreachedHosts(state);
  const reports = {
    faults: linesToRecord(twin === null ? [] : [twin]),
    disputes: linesToRecord(removalDisputeTexts(state, hostName(state, state.self))),
    unreached: unreached.length > 0 ? unreached : undefined,
    changedPaths: changedPathsForRecord(state),
  };
  if (sameValue(reports, state.membership.reports)) return;
  state.membership.reports = reports;
  publishHost(state);
}

const linesToRecord = (lines: string[]): string[] | undefined =>
  lines.length > 0
    ? lines.slice(0, MAX_HOST_FAULTS).map((line) => elideMiddle(line, MAX_HOST_FAULT_LENGTH))
    : undefined;

function unreachedHosts(state: State): UnreachedHost[] {
  const { silentSince, lostSince } = state.membership;
  const silentNow = directPeers(state).flatMap(([host, { silentMs }]) =>
    silentMs > 0 && observesHost(state, host) ? host : [],
  );
  const lostNow = state.network.up?.lost.flatMap(
    (block) => blockLeasesOf(state).holders.get(block)?.host ?? [],
  );
  const silent = lasting(state, silentSince, silentNow);
  const lost = lasting(state, lostSince, lostNow ?? []);
  return [...new Set([...silent, ...lost])].slice(0, MAX_REPORTED_LINKS).map((host) => {
    const names = hasProxy(state, state.self) ? domainsViaUnreachedSite(state, host) : [];
    const domains = names.length > 0 ? elideMiddle(shortList(names), MAX_HOST_FAULT_LENGTH) : undefined;
    return { host, isSilent: silent.includes(host), domains };
  });
}

/** Notes since when each live host has been among `hosts`, and returns those that are due to be reported. */
function lasting(state: State, since: Map<HostId, Millis>, hosts: HostId[]): HostId[] {
  const live = hosts.filter((host) => liveHosts(state).includes(host));
  for (const host of since.keys()) if (!live.includes(host)) since.delete(host);
  for (const host of live) if (!since.has(host)) since.set(host, state.now);
  return [...since].flatMap(([host, at]) => (state.now - at >= REPORT_MS ? host : []));
}

export type UnreachedHostReport = UnreachedHost & { by: HostId };

/** Lists the reported paths between live hosts, in the same order on every host. */
export function unreachedHostReports(state: State): UnreachedHostReport[] {
  const live = liveHosts(state).toSorted();
  return live
    .flatMap((by) => hostBody(state, by)?.unreached?.map((report) => ({ ...report, by })) ?? [])
    .filter(({ host }) => live.includes(host));
}
