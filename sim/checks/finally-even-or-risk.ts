import { candidatesOf, placementRequest } from '../../protocol/auction/candidates/candidates.ts';
import { filterRefusal } from '../../protocol/auction/filters/index.ts';
import { preferredSite } from '../../protocol/auction/placement/stack-site.ts';
import type { ClaimId } from '../../protocol/base/engine.ts';
import { slotService, splitClaimId } from '../../protocol/base/slot.ts';
import type { State } from '../../protocol/base/state.ts';
import { colocationLeader } from '../../protocol/model/services/groups.ts';
import { hasJobMode, type Service } from '../../protocol/model/services/read.ts';
import { isSharedByAllTasks, volumeSources } from '../../protocol/model/volumes/of-slot.ts';
import { listRisks } from '../../protocol/views/risks/index.ts';
import { alive, type Mesh } from '../mesh/mesh.ts';
import type { Check } from './check.ts';
import { begun, runningOn } from './truth.ts';

export const evenOrRisk: Check = {
  name: 'every service is even or has the risk',
  when: 'finally',
  source: 'rule C65',
  look: (mesh) =>
    begun(mesh).flatMap(({ host, state }) =>
      [...state.services.values()].flatMap((service) => {
        const counts = containersByHost(mesh, state, service);
        if (Math.max(...counts) - Math.min(...counts) < 2) return [];
        const isShown = listRisks(state).some(
          ({ kind, subjects }) => kind === 'uneven' && subjects.includes(service.name),
        );
        return isShown
          ? []
          : `${host.name} shows no risk for ${service.name}, which is spread ${counts.join(':')}`;
      }),
    ),
};

/**
 * Counts what really runs on each host that the service may use. Empty if it is not meant to be even by host.
 */
function containersByHost(mesh: Mesh, state: State, service: Service): number[] {
  const [slot] = service.slots;
  if (
    !slot ||
    hasJobMode(service.spec) ||
    volumeSources(service.spec).some((name) => isSharedByAllTasks(state, name))
  )
    return [];
  if (colocationLeader(state, slot) !== slot) return [];
  // Neither a lack of room nor data on another host excuses a missing risk.
  const item = { ...placementRequest(state, service, slot), memoryBytes: 0, nanoCpus: 0 };
  if (item.spreadOver.length > 0) return [];
  const site = preferredSite(state, service);
  return candidatesOf(state)
    .filter((one) => !one.paused && (site === null || one.site === site))
    .filter((one) => filterRefusal({ ...one, dataElsewhere: () => null }, item) === null)
    .flatMap((one) => alive(mesh).filter(({ id }) => id === one.host))
    .map((host) => runningOn(host).filter(({ claim }) => slotService(claim) === service.id))
    .map((containers) => containers.filter(({ claim }) => !hasSuccessor(mesh, claim)).length);
}

/** An old container that runs beside its successor is no further replica (rule C28). */
function hasSuccessor(mesh: Mesh, claim: ClaimId): boolean {
  const { slot, generation } = splitClaimId(claim);
  return alive(mesh)
    .flatMap(runningOn)
    .map((other) => splitClaimId(other.claim))
    .some((other) => other.slot === slot && other.generation > generation);
}
