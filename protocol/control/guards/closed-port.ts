/**
 * Finds a published port or domain that a change would redirect from an open container port to a closed one,
 * without new containers (rule C57).
 */

import { slotViewsOf } from '../../auction/updates/watch.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { MAX_LISTEN_PORTS } from '../../base/reasons/reason.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { groupsChangeGeneration } from '../../base/wait/standing.ts';
import { sameValue } from '../../base/wire/same.ts';
import { tcpPortsByAddress } from '../../model/services/published.ts';
import type { Service } from '../../model/services/read.ts';
import { fieldGroupsOf } from '../../model/services/write.ts';
import { isHealthy } from '../../rows/records/claim.ts';
import { canSeeListeningPorts } from '../../views/queries/closed-ports.ts';
import { type ChangeGuard, faultsPerService } from './change.ts';

const replacesContainers = (before: ServiceSpec, after: ServiceSpec): boolean => {
  const [old, wanted] = [fieldGroupsOf(before), fieldGroupsOf(after)];
  return groupsChangeGeneration(
    [...wanted.keys()].filter((group) => !sameValue(old.get(group), wanted.get(group))),
  );
};

/** Returns nothing unless the ports of all serving tasks are known. */
function openPorts(state: State, service: Service): number[] {
  const serving = slotViewsOf(state, service).flatMap(({ holder }) =>
    holder && isHealthy(holder.body) ? holder.body : [],
  );
  const areKnown = serving.every(({ listening }) => listening && listening.length < MAX_LISTEN_PORTS);
  if (!areKnown || !canSeeListeningPorts(service.spec)) return [];
  return [...new Set(serving.flatMap(({ listening = [] }) => listening))];
}

export const closedPortGuard: ChangeGuard = (state, change) =>
  faultsPerService(change, ({ held, spec }) => {
    if (!held) return null;
    const before = tcpPortsByAddress(held.spec);
    const moved = [...tcpPortsByAddress(spec)].filter(
      ([address, port]) => (before.get(address) ?? port) !== port,
    );
    if (moved.length === 0 || replacesContainers(held.spec, spec)) return null;
    const open = openPorts(state, held);
    return moved
      .filter(([address, port]) => open.includes(before.get(address) ?? 0) && !open.includes(port))
      .map(
        ([address, port]) =>
          `${address} would lead to container port ${port}, but its tasks listen only on ${shortList(open.map(String), 5)}: correct the port, or change it together with the image or setting that opens it`,
      );
  });
