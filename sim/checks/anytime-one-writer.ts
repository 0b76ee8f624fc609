import type { ContainerPlan } from '../../protocol/base/engine.ts';
import { SERVICE_NAME_LABEL } from '../../protocol/base/formats/labels.ts';
import { type Slot, slotIndex, slotService, splitClaimId } from '../../protocol/base/slot.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { volumesWrittenByPlan } from '../../protocol/model/volumes/written.ts';
import { runningPlans } from '../engine/writers.ts';
import type { Host } from '../machine/host.ts';
import type { Mesh } from '../mesh/mesh.ts';
import { carries } from '../network/paths.ts';
import { ALONE_LABEL } from '../workload/deploy-store.ts';
import { type Check, type Memory, remembering } from './check.ts';
import { isCutFromMost, overdue, sidesOf } from './steady.ts';
import { runningOn } from './truth.ts';

const recall = remembering(() => new Map<string, Millis>());
/** Time for the news of a heal, for reaching the other container, and for its drain and stop. */
const HEALED_MS = 25_000;

/**
 * An engine never starts a container while a rival writes one of its volumes, whichever services the two
 * belong to. If a slot runs on several hosts that reach each other, as after a cut, all but one of its
 * containers soon end.
 */
export const oneWriter: Check = {
  name: 'no two containers write one volume',
  when: 'anytime',
  source: 'rules D8, D4, D16',
  asked: (_mesh, _memory, { host, op }) => {
    if (op.op !== 'start' || !op.container.volumes?.length) return [];
    const { name } = op.container;
    const other = runningOn(host).find((seen) => seen.name !== name && slotOf(seen) === slotOf(op.container));
    return other ? [`${host.name} starts ${name} while ${other.name} writes the same volume`] : [];
  },
  look: (mesh, memory) => [...mesh.hosts.flatMap(overlapsOn), ...slotsTwice(mesh, memory)],
};

const slotOf = ({ claim }: { claim: string }): Slot => splitClaimId(claim).slot;

const serviceOf = (plan: ContainerPlan): string => slotService(slotOf(plan));

/** Names a task as its operator does: the same after `rm` and a new deploy, and for twins. */
const taskOf = (plan: ContainerPlan): string =>
  `${plan.labels[SERVICE_NAME_LABEL]?.replace(/~\d+$/, '')}.${slotIndex(slotOf(plan))}`;

/**
 * Other containers may share a volume by design, as the replicas of a service do (rule D9). This judges
 * without the code of rule D16, whose faults it is to find.
 */
const areRivals = (a: ContainerPlan, b: ContainerPlan): boolean =>
  taskOf(a) === taskOf(b) ||
  (serviceOf(a) !== serviceOf(b) && (ALONE_LABEL in a.labels || ALONE_LABEL in b.labels));

const overlapsOn = ({ name, engine }: Host): string[] =>
  engine.overlaps
    .filter(({ started, other }) => areRivals(started, other))
    .map(
      ({ volume, started, other }) => `${name} started ${started.name} while ${other.name} wrote ${volume}`,
    );

function slotsTwice(mesh: Mesh, memory: Memory): string[] {
  const sides = sidesOf(mesh, memory);
  const writers = new Map<Slot, Set<Host>>();
  for (const host of mesh.hosts) {
    if (!sides.has(host.id) || isCutFromMost(mesh, host)) continue;
    for (const plan of runningPlans(host.engine))
      if (volumesWrittenByPlan(plan).length > 0)
        writers.set(slotOf(plan), (writers.get(slotOf(plan)) ?? new Set<Host>()).add(host));
  }
  const lines = [...writers].flatMap(([slot, hosts]) =>
    hosts.size > 1 && areTogether(mesh, sides, [...hosts])
      ? [`${slot} runs on ${[...hosts].map(({ name }) => name).join(' and ')}`]
      : [],
  );
  return overdue(mesh, memory, recall(memory), lines, HEALED_MS);
}

const areTogether = ({ net: { paths } }: Mesh, sides: Map<string, number>, hosts: Host[]): boolean =>
  new Set(hosts.map(({ id }) => sides.get(id))).size === 1 &&
  hosts.every((a) => hosts.every((b) => carries(paths, a.id, b.id)));
