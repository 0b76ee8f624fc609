import { placementInfo } from '../../protocol/views/queries/why.ts';
import { alive, stateOf } from '../mesh/mesh.ts';
import type { Check } from './check.ts';

/**
 * For each slot, `why` names the holder or a reason. The refusals of some hosts do not explain why the others
 * wait.
 */
export const reasonsGiven: Check = {
  name: 'every slot can be explained by `why`',
  when: 'finally',
  source: 'rule P6',
  look: (mesh) =>
    alive(mesh).flatMap((host) => {
      const state = stateOf(host);
      return [...state.services.values()]
        .flatMap((service) => placementInfo(state, service, null))
        .filter((why) => why.holder === null && why.message === null)
        .map((why) => `${host.name} has no reason why ${why.task} does not run`);
    }),
};
