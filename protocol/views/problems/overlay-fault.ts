/** A host has no overlay network, or this host does not reach another host over it. No host publishes its blocked paths. */

import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { fewOf } from '../../base/text/few-of.ts';
import { WIREGUARD_PORT } from '../../base/words/encryption.ts';
import { hasProxy } from '../../membership/verdict/proxies.ts';
import { isAtOtherSite } from '../../membership/verdict/sites.ts';
import { hostBody, hostName, hostState } from '../../membership/verdict/view.ts';
import { outerAddressOf } from '../../membership/verdict/way.ts';
import { blockOf } from '../../model/leases.ts';
import { unableText } from '../../network/overlay/changeover.ts';
import { wireGuardOf } from '../../network/overlay/encryption.ts';
import { cutOffDomains } from '../queries/tunnels.ts';
import { type Check, shoal } from './finding.ts';

export const overlayFault: Check<HostId> = (state, host) => {
  const { self, network } = state;
  const about = {
    kind: 'overlay-fault',
    severity: 'critical',
    done: 'tasks there are reachable through published ports only',
    command: shoal('doctor', '--network'),
  } as const;
  if (hostState(state, host) !== 'alive') return null;
  const cause = host === self ? network.failure : hostBody(state, host)?.noOverlay;
  if (cause) return { ...about, text: `${hostName(state, host)} has no overlay network`, cause };
  if (!network.up?.lost.includes(blockOf(state, host) ?? -1)) return null;
  if (isAtOtherSite(state, host))
    return {
      ...about,
      text: tunnelText(state, host),
      cause: tunnelCause(state, [self, host]),
      done: 'their containers cannot reach each other, and nothing is sent unencrypted',
    };
  return {
    ...about,
    text: `${hostName(state, self)} cannot reach the containers of ${hostName(state, host)}`,
    cause: 'a firewall blocks the overlay network, or another route leads to its addresses',
  };
};

function tunnelText(state: State, host: HostId): string {
  const own = hostName(state, state.self);
  const text = `the tunnel between ${own} and ${hostName(state, host)} is down`;
  const domains = hasProxy(state, state.self) ? cutOffDomains(state, host) : [];
  return domains.length === 0 ? text : `${text}, so ${own} cannot serve ${fewOf(domains)}`;
}

function tunnelCause(state: State, pair: readonly HostId[]): string {
  const unable = pair.filter((host) => !wireGuardOf(state, host));
  const addresses = pair.flatMap((host) => outerAddressOf(state, host) ?? []);
  if (addresses.length === 0) return 'they are at different sites, and neither has a public address';
  return (
    unableText(state, unable) ??
    `a firewall probably blocks UDP port ${WIREGUARD_PORT} of ${addresses.join(' or ')}`
  );
}
