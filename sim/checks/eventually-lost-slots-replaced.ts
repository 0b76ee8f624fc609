import { desiredSlots, viewSlot } from '../../protocol/auction/slots/slots.ts';
import { alive, stateOf } from '../mesh/mesh.ts';
import { isAdmitted } from './admitted.ts';
import type { Check } from './check.ts';
import { isBeyondHelp } from './truth.ts';

/**
 * A slot has no holder only if every live host refuses it. So lost tasks are replaced wherever there is room.
 */
export const lostSlotsReplaced: Check = {
  name: 'every slot that some host can run is held',
  when: 'eventually',
  source: 'rule P9',
  look: (mesh) => {
    const [host] = alive(mesh);
    if (!host) return [];
    const state = stateOf(host);
    return [...state.services.values()].flatMap((service) =>
      desiredSlots(state, service)
        .filter((slot) => !isBeyondHelp(mesh, slot))
        .filter((slot) => viewSlot(state, service, slot).holder === undefined)
        .filter((slot) => isAdmitted(state, service, slot))
        .map((slot) => `${service.name}: ${slot} has no holder, though some host admits it`),
    );
  },
};
