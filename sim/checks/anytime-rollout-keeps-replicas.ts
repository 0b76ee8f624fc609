import { AUTOSCALE_LABEL } from '../../protocol/base/formats/labels.ts';
import { slotService, splitClaimId } from '../../protocol/base/slot.ts';
import { hlcWall } from '../../protocol/base/time.ts';
import { AUTOSCALE_GROUP } from '../../protocol/model/services/autoscale.ts';
import { SERVICE_GROUPS } from '../../protocol/model/services/join.ts';
import { isGlobal, type Service } from '../../protocol/model/services/read.ts';
import { cannotRunSideBySide } from '../../protocol/model/volumes/replacement.ts';
import { CLAIM_PHASE } from '../../protocol/rows/records/claim.ts';
import { labelGroup } from '../../protocol/rows/records/label.ts';
import { isRemovedService } from '../../protocol/rows/records/service.ts';
import { entryOf, latestEntry } from '../../protocol/rows/records/table.ts';
import type { Host } from '../machine/host.ts';
import { alive, type Mesh, stateOf } from '../mesh/mesh.ts';
import { type Check, remembering } from './check.ts';
import { isWell } from './steady.ts';
import { isBegun, serving } from './truth.ts';

/** A service when it last had all its replicas, and all trouble of the mesh up to then. */
interface Complete {
  generation: string;
  /** after a partition, a higher autoscaled count wins even if it was written earlier */
  replicas: number;
  /** when the number of replicas was last written: it may have been lower for a moment between two looks */
  scaledAt: number;
  trouble: string;
}

const recall = remembering(() => new Map<string, Complete>());
/** By then each host has heard of a new number of replicas, or of a switch to global, and has acted on it. */
const SCALED_MS = 10_000;
const SCALING_GROUPS = [SERVICE_GROUPS.mode, AUTOSCALE_GROUP, labelGroup(AUTOSCALE_LABEL)];

/**
 * An update leaves all replicas serving, or all but one where a fixed port, a volume or a reservation must be
 * freed first.
 */
export const rolloutKeepsReplicas: Check = {
  name: 'an update keeps the service up',
  when: 'anytime',
  source: 'rules P8, C9',
  look: (mesh, memory) => {
    const [first] = mesh.hosts;
    if (
      !first ||
      mesh.net.paths.cuts.size > 0 ||
      mesh.net.paths.blocked.size > 0 ||
      !mesh.hosts.every((host) => isWell(host) && isBegun(host))
    ) {
      recall(memory).clear();
      return [];
    }
    const trouble = troubleOf(mesh);
    const up = slotsServed(mesh);
    return [...stateOf(first).services.values()].flatMap((service) => {
      if (isGlobal(service.spec) || isRemovedAnywhere(mesh, service)) return [];
      const served = up.get(service.id)?.size ?? 0;
      const scaledAt = scaledAnywhereAt(mesh, service);
      const isOnItsWay = stateOf(first).wall - hlcWall(scaledAt) < SCALED_MS;
      // The tasks of a scheduled job end at their timeout, with no successor until the next tick (rule J3).
      if (service.schedule || isOnItsWay || scaledAt > scaledHereAt(first, service)) {
        recall(memory).delete(service.id);
        return [];
      }
      return judge(recall(memory), service, { served, hosts: mesh.hosts.length }, { scaledAt, trouble });
    });
  },
};

const scaledHereAt = (host: Host, { id }: Service): number =>
  Math.max(
    ...SCALING_GROUPS.map((group) => latestEntry(stateOf(host).table, 'service', id, group)?.row.hlc ?? 0),
  );

/**
 * Returns the time at which the number of replicas was last written, as far as any host knows. The first host
 * may not know yet.
 */
const scaledAnywhereAt = (mesh: Mesh, service: Service): number =>
  Math.max(...alive(mesh).map((host) => scaledHereAt(host, service)));

/**
 * True if any host knows that the service was removed, or that a deploy has pruned and stopped it (rule C91).
 * The first host may not know yet.
 */
const isRemovedAnywhere = (mesh: Mesh, { id }: Service): boolean =>
  alive(mesh)
    .map(stateOf)
    .some(
      ({ table, services }) =>
        isRemovedService(table, id) || services.get(id)?.deferred?.pruned === 'stopped',
    );

function judge(
  kept: Map<string, Complete>,
  service: Service,
  { served, hosts }: { served: number; hosts: number },
  { scaledAt, trouble }: Pick<Complete, 'scaledAt' | 'trouble'>,
): string[] {
  const replicas = service.slots.length;
  const before = kept.get(service.id);
  if (
    !before ||
    before.trouble !== trouble ||
    before.generation === service.generation ||
    before.scaledAt !== scaledAt ||
    before.replicas !== replicas
  ) {
    if (served >= replicas)
      kept.set(service.id, { generation: service.generation, replicas, scaledAt, trouble });
    else kept.delete(service.id);
    return [];
  }
  // A fixed port exists once on each host, and the old task has to free it first, or its volume.
  const mayLackRoom = service.spec.TaskTemplate.Resources?.Reservations !== undefined;
  const least = cannotRunSideBySide(service) ? Math.min(replicas, hosts) - 1 : replicas - Number(mayLackRoom);
  return served >= least ? [] : [`${service.name} is updated and served by ${served} of ${replicas}`];
}

/**
 * Lists all causes other than an update that may end tasks: ended containers, restarts, and operators' rows
 * about hosts.
 */
const troubleOf = (mesh: Mesh): string =>
  mesh.hosts
    .map((host) => {
      const said = [...(stateOf(host).table.kinds.get('node')?.values() ?? [])].map((object) =>
        [...object.values()].map(({ row }) => row.hlc),
      );
      const failed = [...stateOf(host).local.failures.values()].map(({ at }) => at.at(-1));
      return `${host.starts} ${host.engine.info.startId} ${host.engine.died} ${failed.join()} ${said.join()}`;
    })
    .join();

/**
 * By service, the slots that have a serving container of any generation. Containers that a drain has released
 * do not count.
 */
function slotsServed(mesh: Mesh): Map<string, Set<string>> {
  const found = new Map<string, Set<string>>();
  for (const host of mesh.hosts) {
    const { table } = stateOf(host);
    for (const { claim } of serving(host)) {
      const { slot, generation } = splitClaimId(claim);
      if (entryOf(table, 'claim', slot, generation, host.id)?.body.run === CLAIM_PHASE.released) continue;
      const id = slotService(slot);
      const slots = found.get(id) ?? new Set<string>();
      found.set(id, slots.add(slot));
    }
  }
  return found;
}
