/** A host has no overlay network, or other hosts report that they do not reach it over that network. */

import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { WIREGUARD_PORT } from '../../base/words/encryption.ts';
import { publicIpOf } from '../../membership/verdict/reachability.ts';
import { isSameSite } from '../../membership/verdict/sites.ts';
import { hostBody, hostName, liveHosts } from '../../membership/verdict/view.ts';
import { cannotEncryptText } from '../../network/overlay/changeover.ts';
import { wireGuardOf } from '../../network/overlay/encryption.ts';
import { reporterNames } from './bad-paths.ts';
import type { ProblemCheck } from './finding.ts';
import { type UnreachedHostReport, unreachedHostReports } from './reports.ts';

export function overlayFaultCheck(state: State): ProblemCheck<HostId> {
  const all = unreachedHostReports(state).filter(({ isSilent }) => !isSilent);
  const about = {
    kind: 'overlay-fault',
    severity: 'critical',
    done: 'tasks there are reachable through published ports only',
    command: shoalCommand('doctor', '--network'),
  } as const;
  return (_, host) => {
    const cause = hostBody(state, host)?.noOverlay;
    if (cause && liveHosts(state).includes(host))
      return { ...about, text: `${hostName(state, host)} has no overlay network`, cause };
    const reports = all.filter((report) => report.host === host);
    if (reports.length === 0) return null;
    const tunnels = reports.filter(({ by }) => !isSameSite(state, by, host));
    const tunnel = tunnels.find(({ domains }) => domains) ?? tunnels[0];
    if (tunnel)
      return {
        ...about,
        text: tunnelText(state, tunnel),
        cause: tunnelCause(state, [tunnel.by, host]),
        done: 'their containers cannot reach each other, and nothing is sent unencrypted',
      };
    return {
      ...about,
      text: `${reporterNames(state, reports)} cannot reach the containers of ${hostName(state, host)}`,
      cause: 'a firewall blocks the overlay network, or another route leads to its addresses',
    };
  };
}

function tunnelText(state: State, { by, host, domains }: UnreachedHostReport): string {
  const reporter = hostName(state, by);
  const text = `the tunnel between ${reporter} and ${hostName(state, host)} is down`;
  return domains ? `${text}, so ${reporter} cannot serve ${domains}` : text;
}

function tunnelCause(state: State, pair: readonly HostId[]): string {
  const unable = pair.filter((host) => !wireGuardOf(state, host));
  const addresses = pair.flatMap((host) => publicIpOf(state, host) ?? []);
  if (addresses.length === 0) return 'they are at different sites, and neither has a public address';
  return (
    cannotEncryptText(state, unable) ??
    `a firewall probably blocks UDP port ${WIREGUARD_PORT} of ${addresses.join(' or ')}`
  );
}
