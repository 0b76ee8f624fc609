/** Finds what containers keep although their service has dropped it, or is gone (rule L15). */

import type { ObservedContainer } from '../../base/engine.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { networksOf } from '../../model/services/attachments.ts';
import { activeNetworksOf } from '../../model/services/deferred.ts';
import type { Service } from '../../model/services/read.ts';
import { specOfTask } from '../../model/services/releases/of-task.ts';
import type { Generation } from '../../rows/records/generation.ts';

/** The networks that only a container's own release names, by the container's address. */
export type FormerNetworks = Record<string, string[]>;

/** Lists this host's running containers of a service, which may have been removed. */
export const runningContainersOf = ({ local }: State, id: string): ObservedContainer[] =>
  [...local.containers.values()].filter(
    ({ state, claim }) => state === 'running' && slotService(claim) === id,
  );

/** A container that has lost a network, as to another service, does not get it back. */
function stillHas({ network }: State, id: string, address: string, name: string): boolean {
  const before = network.placed.get(id);
  if (!before?.addresses.includes(address)) return true;
  return before.networks.includes(name) || before.formerNetworks?.[address]?.includes(name) === true;
}

/** Returns undefined if none of these containers has such a network. */
export function formerNetworksOf(
  state: State,
  service: Service,
  containers: Iterable<readonly [address: string, generation: Generation]>,
): FormerNetworks | undefined {
  const settled = [...activeNetworksOf(service), ...(service.deferred?.handedOver ?? [])];
  const former: FormerNetworks = {};
  for (const [generation, same] of Map.groupBy(containers, ([, generation]) => generation)) {
    const spec = specOfTask(state.table, service, generation);
    const dropped = networksOf({ spec, stack: service.stack }).filter((name) => !settled.includes(name));
    for (const [address] of dropped.length > 0 ? same : []) {
      const kept = dropped.filter((name) => stillHas(state, service.id, address, name));
      if (kept.length > 0) former[address] = kept;
    }
  }
  return Object.keys(former).length > 0 ? former : undefined;
}
