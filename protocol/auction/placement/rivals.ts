/**
 * Connects to the container of a rival before this host gives way to it (rule C10). One attempt at a time is
 * under way.
 */

import type { TcpProbeOutcome } from '../../base/input.ts';
import { splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { OTHER_SITE_CONNECT_MS, startTcpProbe } from '../../membership/verdict/probe.ts';
import { dialAddressOf } from '../../membership/verdict/reachability.ts';
import { isAtOtherSite } from '../../membership/verdict/sites.ts';
import { isAddressInHostBlock } from '../../model/leases.ts';
import type { ClaimBody } from '../../rows/records/claim.ts';
import type { RowEntry } from '../../rows/records/kind.ts';

type Port = ClaimBody['ports'][number];

/**
 * Tries the published port, and on the overlay network also the container's own address. One answer is
 * enough, since firewalls between hosts may let only one of the two through.
 */
export function probeRival(state: State, rival: RowEntry<ClaimBody>, claim: string, port: Port): void {
  const { origin: host } = rival.row;
  const { address } = rival.body;
  const at = dialAddressOf(state, host);
  const asked = [...state.membership.probes.values()].some(
    (probe) => probe.about === 'rival' && probe.claim === claim,
  );
  if (!at || asked) return;
  const { confirmMs } = state.config.tunables;
  const target = { about: 'rival', host, claim } as const;
  if (isAtOtherSite(state, host)) {
    // Published ports are not open between sites, so the agent answers for a container outside the overlay
    // network.
    const to = isAddressInHostBlock(state, host, address) ? { address, port: port.target } : at;
    return startTcpProbe(state, to, OTHER_SITE_CONNECT_MS, target);
  }
  startTcpProbe(state, { address: at.address, port: port.published }, confirmMs, target);
  if (isAddressInHostBlock(state, host, address))
    startTcpProbe(state, { address, port: port.target }, confirmMs, target);
}

export function onRivalProbed(state: State, claim: string, outcome: TcpProbeOutcome): void {
  const { reached } = state.local;
  reached.set(claim, outcome === 'open' || reached.get(claim) === true);
  if (outcome === 'open') state.dirty.slots.add(splitClaimId(claim).slot);
}

/**
 * Forgets which rivals were reached; called at intervals. A host that has not given way by then connects once
 * more.
 */
export function resetRivalProbes(state: State): void {
  for (const name of state.local.reached.keys()) state.dirty.slots.add(splitClaimId(name).slot);
  state.local.reached.clear();
}
