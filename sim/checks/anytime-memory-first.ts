import { slotService } from '../../protocol/base/slot.ts';
import { hostName } from '../../protocol/membership/verdict/view.ts';
import { isGlobal } from '../../protocol/model/services/read.ts';
import { CLAIM_PHASE } from '../../protocol/rows/records/claim.ts';
import { isPrompt, sureTakers } from './anytime-spread-kept.ts';
import type { Check } from './check.ts';
import { hasNewerFigure, surelyHasRoom, surelyLacksRoom } from './room.ts';
import { isRepeated } from './truth.ts';

/** Each bid is judged by what its host knows, so this holds during faults too. */
export const memoryFirst: Check = {
  name: 'a task goes to a host with memory for it',
  when: 'anytime',
  source: 'rule C66',
  look: () => [],
  wrote: (_mesh, _memory, { host, state, claims }) =>
    claims.flatMap(({ row, body }) => {
      const service = state.services.get(slotService(row.id));
      if (!service || isGlobal(service.spec) || body.run !== CLAIM_PHASE.bidding) return [];
      if (isRepeated(host, row) || !isPrompt(state, row.id) || !surelyLacksRoom(state, row.id)) return [];
      return sureTakers(state, service, row.id)
        .filter((other) => surelyHasRoom(state, other) && !hasNewerFigure(host, state, other))
        .map(
          (other) =>
            `${host.name} bids for ${service.name} without memory, though ${hostName(state, other)} has some`,
        );
    }),
};
