import type { HostId } from '../../protocol/base/identity.ts';
import { slotService } from '../../protocol/base/slot.ts';
import { hostBody } from '../../protocol/membership/verdict/view.ts';
import { hasVolumes } from '../../protocol/model/volumes/of-slot.ts';
import { hasOtherServingTask } from '../../protocol/reconcile/containers/gates/make-way.ts';
import { isRemovedService } from '../../protocol/rows/records/service.ts';
import type { Host } from '../machine/host.ts';
import { type Mesh, stateOf } from '../mesh/mesh.ts';
import { carries } from '../network/paths.ts';
import type { Check } from './check.ts';
import { isWell, steadyMs } from './steady.ts';
import { answered, isBegun } from './truth.ts';

/** News needs far less time between connected hosts. */
const STEADY_MS = 5_000;

/**
 * A host stops a serving container only when no name leads to it any more. It stops nothing of a service that
 * it has not heard of yet.
 */
export const drainedBeforeStop: Check = {
  name: 'no name leads to a container that is being stopped',
  when: 'anytime',
  source: 'rules P4, C13, R14',
  look: (mesh, memory) => {
    // `steadyMs` counts from its first use, so use it at every look.
    steadyMs(mesh, memory);
    return [];
  },
  asked: (mesh, memory, { host, state, op }) => {
    if (op.op !== 'stop') return [];
    const container = host.engine.containers.get(op.name);
    if (container?.seen.state !== 'running' || container.seen.claim !== op.claim) return [];
    const service = slotService(op.claim);
    const isKnown = state.table.kinds.get('service')?.has(service) || isRemovedService(state.table, service);
    if (!isKnown && !state.gossip.synced)
      return [`${host.name} stops ${op.name}, whose service it has not heard of yet`];
    if (!state.services.has(service)) return [];
    // A fixed port or a volume must be freed for the new version at once, unless other tasks serve meanwhile.
    const { ports, volumes = [] } = container.plan;
    // A version that gains its first volume stops first too (rule D8).
    const hasData = volumes.length > 0 || hasVolumes(state.services.get(service)!);
    const isExclusive = hasData || ports.some((port) => port.published > 0);
    // So must the place of a sidecar that stops first in order to join a new container (rules C40, C58).
    const isRejoining =
      Boolean(container.seen.joined) && state.local.work.get(op.claim)?.phase === 'clearing';
    if ((isExclusive || isRejoining) && !hasOtherServingTask(state, service, [op.name])) return [];
    if (!['healthy', 'none'].includes(container.seen.health) || steadyMs(mesh, memory) < STEADY_MS) return [];
    return namedBy(mesh, host, container.seen.address).map(
      (other) => `${host.name} stops ${op.name}, which ${other} answers`,
    );
  },
};

/** Names of hosts whose DNS still answers with this container, although the news had time to reach them. */
function namedBy(mesh: Mesh, host: Host, address: string | undefined): string[] {
  if (!isQuick(mesh, host)) return [];
  const flooded = floodedBy(mesh, host);
  return mesh.hosts
    .filter((other) => other !== host && isQuick(mesh, other) && isBegun(other) && !hasLeft(other))
    .filter((other) => flooded.has(other.id) && carries(mesh.net.paths, host.id, other.id))
    .filter((other) =>
      [...answered(other)].some(({ task }) => task.host === host.id && task.containerAddress === address),
    )
    .map((other) => other.name);
}

/**
 * Returns the hosts that a flood from this host reaches. Floods pass only between ring neighbours; a host
 * that has lost all its neighbours learns news by repair, seconds later.
 */
function floodedBy({ net, hosts }: Mesh, from: Host): Set<HostId> {
  const reached = new Set([from.id]);
  for (const id of reached) {
    const agent = hosts.find((host) => host.id === id)?.agent;
    const links = agent && net.links.get(agent);
    for (const peer of links?.ends.keys() ?? []) if (links?.ring.has(peer)) reached.add(peer);
  }
  return reached;
}

/** True if nothing delays news on its way to this host. */
const isQuick = ({ net: { paths, floodLoss } }: Mesh, host: Host): boolean =>
  isWell(host) &&
  host.slowMs === 0 &&
  host.disk.slowMs === 0 &&
  paths.loss === 0 &&
  paths.clogs.size === 0 &&
  floodLoss === 0;

const hasLeft = (host: Host): boolean => hostBody(stateOf(host), host.id)?.left === true;
