import { viewSlot } from '../../protocol/auction/slots/slots.ts';
import type { ClaimId } from '../../protocol/base/engine.ts';
import { claimId, slotService, splitClaimId } from '../../protocol/base/slot.ts';
import { running } from '../engine/engine.ts';
import type { Host } from '../machine/host.ts';
import { alive, type Mesh, stateOf } from '../mesh/mesh.ts';
import { fillableSlots, standIns } from './admitted.ts';
import type { Check } from './check.ts';
import { isBeyondHelp, isHalfBroken, isHeardOf, isNear, lacksLease } from './truth.ts';

/** Each wanted slot has one container of the wanted generation, and no other container of the mesh runs. */
export const onePerSlot: Check = {
  name: 'one container per slot',
  when: 'eventually',
  source: 'rule P5',
  look: (mesh) => {
    const [first] = alive(mesh);
    if (!first) return [];
    const wanted = wantedSlots(mesh);
    const found = Map.groupBy(containersOf(mesh), (container) => container.claim);
    const missing = [...wanted]
      .filter((claim) => !found.has(claim) && !isBeyondHelp(mesh, splitClaimId(claim).slot))
      .filter((claim) => !isRenewedUnheard(mesh, claim))
      .filter((claim) => !lacksLease(mesh, stateOf(first), splitClaimId(claim).slot))
      .map((claim) => `${claim}: no container`);
    // A host that cannot act does not stop containers that should end.
    const extra = [...found]
      .map(([claim, places]): [string, Place[]] => [claim, places.filter(({ acts }) => acts)])
      .filter(([claim, places]) => (!wanted.has(claim) && places.length > 0) || places.length > 1)
      .map(
        ([claim, places]) => `${claim}: ${places.length} containers, ${places.map((p) => p.host).join(', ')}`,
      );
    return [...missing, ...extra];
  },
};

/**
 * Claims that the specifications ask for, as the first live host sees them. Finished jobs have no container.
 */
function wantedSlots(mesh: Mesh): Set<string> {
  const [first] = alive(mesh);
  if (!first) return new Set();
  const state = stateOf(first);
  return new Set(
    [...state.services.values()].flatMap((s) => [
      // A container of an older generation with the same content counts too, as after a rollback.
      ...fillableSlots(state, s).map((slot) =>
        claimId(slot, viewSlot(state, s, slot).holder?.row.group ?? s.generation),
      ),
      ...standIns(state, s).map(({ row }) => claimId(row.id, row.group)),
    ]),
  );
}

/** True if a newer version runs in this slot, on a host that could not report it any more. */
function isRenewedUnheard(mesh: Mesh, claim: ClaimId): boolean {
  const { slot, generation } = splitClaimId(claim);
  return mesh.hosts
    .filter((host) => isHalfBroken(mesh, host))
    .flatMap((host) => running(host.engine).map((container) => splitClaimId(container.claim)))
    .some((other) => other.slot === slot && other.generation > generation);
}

interface Place {
  host: string;
  claim: string;
  acts: boolean;
}

/** True if the host knows the service. After a lost store it stops nothing until it has asked other hosts. */
const knowsOf = (host: Host, claim: ClaimId): boolean =>
  host.agent !== null && isHeardOf(stateOf(host), slotService(splitClaimId(claim).slot));

const containersOf = (mesh: Mesh): Place[] =>
  mesh.hosts
    .filter((host) => isNear(mesh, host))
    .flatMap((host) =>
      running(host.engine).map(({ claim }) => ({
        host: host.name,
        claim,
        acts: !isHalfBroken(mesh, host) && knowsOf(host, claim),
      })),
    );
