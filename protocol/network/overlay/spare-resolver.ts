/**
 * Chooses the second resolver of this host's containers (rule N3): another host's agent answers them while
 * this one restarts. Docker's own resolver stands before both and tries one after the other.
 */

import { addressInBlock, type IpBlock } from '../../base/addresses/range.ts';
import type { State } from '../../base/state.ts';
import { liveHosts } from '../../membership/verdict/view.ts';
import { blockOfHost } from '../../model/leases.ts';

/**
 * Returns the first address of the next host's block, where its agent answers. If no other host can be
 * reached, it names this host's resolver again, so that Docker repeats a question that got no answer
 * (rule N13).
 */
export function secondaryResolver(state: State): string[] {
  const lost = state.network.up?.lost ?? [];
  const others = liveHosts(state).flatMap((host) => {
    const block = host === state.self ? undefined : blockOfHost(state, host);
    return block === undefined || lost.includes(block) ? [] : [{ host, block }];
  });
  const next = others.find(({ host }) => host > state.self) ?? others[0];
  return next ? [addressInBlock(next.block, 1)] : [...state.config.containerDns];
}

/**
 * Lists the containers whose second resolver is on none of the `peers`. A container not yet observed is
 * assumed to get such a resolver, if there is any.
 */
export function lackingSecondaryResolver(
  { local }: State,
  residents: readonly { address: string }[],
  peers: readonly { block: IpBlock }[],
): string[] {
  const spares = peers.map(({ block }) => addressInBlock(block, 1));
  const asked = new Map([...local.containers.values()].map(({ address, resolvers }) => [address, resolvers]));
  return residents
    .map(({ address }) => address)
    .filter((address) => !(asked.get(address) ?? spares).some((resolver) => spares.includes(resolver)));
}
