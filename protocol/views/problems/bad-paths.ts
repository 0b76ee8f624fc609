/**
 * Paths between live hosts that carry nothing, or only small packets. The hosts at their ends report them in
 * their records (rules V29, V31, V36).
 */

import type { HostId, SocketAddress } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { fixWithoutCommand } from '../../base/words/fixes.ts';
import { publicIpOf, reachabilityBetween } from '../../membership/verdict/reachability.ts';
import { hostAddressOf, hostBody, hostName, hostState, liveHosts } from '../../membership/verdict/view.ts';
import { blockOfHost } from '../../model/leases.ts';
import type { ProblemCheck } from './finding.ts';
import { unreachedHostReports } from './reports.ts';

export const reporterNames = (state: State, reports: { by: HostId }[]): string =>
  shortList(reports.map(({ by }) => hostName(state, by)).sort());

export function noHeartbeatsCheck(state: State): ProblemCheck<HostId> {
  const all = unreachedHostReports(state).filter(({ isSilent }) => isSilent);
  return (_, host) => {
    const reports = all.filter((report) => report.host === host);
    if (reports.length === 0) return null;
    return {
      kind: 'host-silent',
      severity: 'warning',
      text: `${hostName(state, host)} is not responding to ${reporterNames(state, reports)}`,
      cause: 'other hosts still reach it, so a firewall or a broken route probably blocks that path',
      done: 'its tasks keep running, and other hosts pass changes on',
      fixes: [fixWithoutCommand('repair the network between the hosts')],
      command: shoalCommand('doctor', '--network'),
    };
  };
}

/** Returns the port that must be open for a link. A host behind NAT dials the other one. */
function neededPort(state: State, from: HostId, to: HostId): SocketAddress | undefined {
  const way = reachabilityBetween(state, from, to);
  const host = way === 'tunnel' ? from : to;
  const own = hostAddressOf(state, host);
  if (!own || way === 'local') return own;
  return { address: publicIpOf(state, host) ?? own.address, port: own.port };
}

export function noLinkCheck(state: State): ProblemCheck<HostId> {
  const all = liveHosts(state).flatMap(
    (by) => hostBody(state, by)?.unlinked?.map((report) => ({ ...report, by })) ?? [],
  );
  return (_, host) => {
    const reports = all.filter((report) => report.host === host);
    const at = reports[0] && hostState(state, host) === 'alive' && neededPort(state, reports[0].by, host);
    if (!at) return null;
    const isApart = reports.every((report) => report.isApart);
    return {
      kind: 'no-link',
      severity: isApart ? 'critical' : 'warning',
      text: `${hostName(state, host)} sends heartbeats, but has no working connection to ${reporterNames(state, reports)}`,
      cause: reports.some(({ isPortOpen }) => isPortOpen)
        ? 'connections open but carry no data, so the network between the hosts probably has a smaller MTU than their interfaces'
        : `a firewall or NAT probably blocks TCP port ${at.port} of ${at.address}`,
      done: isApart
        ? 'its tasks keep running, but changes do not reach it, and only the larger side starts jobs'
        : 'other hosts pass changes on, but logs, images and volumes need a direct connection',
      command: shoalCommand('doctor', '--network'),
    };
  };
}

export function largePacketLossCheck(state: State): ProblemCheck<HostId> {
  const all = liveHosts(state).flatMap(
    (by) => hostBody(state, by)?.narrow?.map((block) => ({ block, by })) ?? [],
  );
  return (_, host) => {
    const reports = all.filter(({ block }) => block === blockOfHost(state, host));
    if (reports.length === 0 || hostState(state, host) !== 'alive') return null;
    return {
      kind: 'large-packets',
      severity: 'critical',
      text: `large packets from ${reporterNames(state, reports)} to the containers of ${hostName(state, host)} are lost`,
      cause: 'the network between the hosts has a smaller MTU than configured',
      done: null,
      command: shoalCommand('doctor', '--network'),
    };
  };
}
