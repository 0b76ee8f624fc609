/** Paths between live hosts that carry nothing, or only small packets. The hosts at their ends report them in their records (rules V29, V31, V36). */

import type { Address, HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { fewOf } from '../../base/text/few-of.ts';
import { manualFix } from '../../base/words/fixes.ts';
import { addressOf, hostBody, hostName, hostState, liveHosts } from '../../membership/verdict/view.ts';
import { outerAddressOf, wayBetween } from '../../membership/verdict/way.ts';
import { blockOf } from '../../model/leases.ts';
import { type Check, shoal } from './finding.ts';
import { brokenPaths } from './reports.ts';

export const namesOf = (state: State, reports: { by: HostId }[]): string =>
  fewOf(reports.map(({ by }) => hostName(state, by)).sort());

export function noHeartbeats(state: State): Check<HostId> {
  const all = brokenPaths(state).filter(({ isSilent }) => isSilent);
  return (_, host) => {
    const reports = all.filter((report) => report.host === host);
    if (reports.length === 0) return null;
    return {
      kind: 'host-silent',
      severity: 'warning',
      text: `${hostName(state, host)} is not responding to ${namesOf(state, reports)}`,
      cause: 'other hosts still reach it, so a firewall or a broken route probably blocks that path',
      done: 'its tasks keep running, and other hosts pass changes on',
      fixes: [manualFix('repair the network between the hosts')],
      command: shoal('doctor', '--network'),
    };
  };
}

/** Returns the port that must be open for a link. A host behind NAT dials the other one. */
function neededPort(state: State, from: HostId, to: HostId): Address | undefined {
  const way = wayBetween(state, from, to);
  const host = way === 'tunnel' ? from : to;
  const own = addressOf(state, host);
  if (!own || way === 'local') return own;
  return { address: outerAddressOf(state, host) ?? own.address, port: own.port };
}

export function noLink(state: State): Check<HostId> {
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
      text: `${hostName(state, host)} sends heartbeats, but has no working connection to ${namesOf(state, reports)}`,
      cause: reports.some(({ isPortOpen }) => isPortOpen)
        ? 'connections open but carry no data, so the network between the hosts probably has a smaller MTU than their interfaces'
        : `a firewall or NAT probably blocks TCP port ${at.port} of ${at.address}`,
      done: isApart
        ? 'its tasks keep running, but changes do not reach it, and only the larger side starts jobs'
        : 'other hosts pass changes on, but logs, images and volumes need a direct connection',
      command: shoal('doctor', '--network'),
    };
  };
}

export function largePackets(state: State): Check<HostId> {
  const all = liveHosts(state).flatMap(
    (by) => hostBody(state, by)?.narrow?.map((block) => ({ block, by })) ?? [],
  );
  return (_, host) => {
    const reports = all.filter(({ block }) => block === blockOf(state, host));
    if (reports.length === 0 || hostState(state, host) !== 'alive') return null;
    return {
      kind: 'large-packets',
      severity: 'critical',
      text: `large packets from ${namesOf(state, reports)} to the containers of ${hostName(state, host)} are lost`,
      cause: 'the network between the hosts has a smaller MTU than configured',
      done: null,
      command: shoal('doctor', '--network'),
    };
  };
}
