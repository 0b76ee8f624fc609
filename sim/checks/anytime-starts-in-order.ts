import { slotService } from '../../protocol/base/slot.ts';
import { serviceIdOf } from '../../protocol/model/services/read.ts';
import { CLAIM_PHASE } from '../../protocol/rows/records/claim.ts';
import { type Check, remembering } from './check.ts';

/** Ids of services that have started, and of those that have been healthy. */
const recall = remembering(() => ({ started: new Set<string>(), healthy: new Set<string>() }));

/** Each service starts for the first time only after its `depends_on` targets have been healthy. */
export const startsInOrder: Check = {
  name: 'a service first starts after those that it depends on',
  when: 'anytime',
  source: 'rule C25',
  look: () => [],
  wrote: (_mesh, memory, { claims }) => {
    for (const { row, body } of claims)
      if (body.run === CLAIM_PHASE.healthy) recall(memory).healthy.add(slotService(row.id));
    return [];
  },
  asked: (_mesh, memory, { host, state, op }) => {
    if (op.op !== 'start') return [];
    const { started, healthy } = recall(memory);
    const id = slotService(op.container.claim);
    if (started.has(id)) return [];
    started.add(id);
    const early = (state.services.get(id)?.dependsOn ?? []).filter(({ service }) => {
      const other = serviceIdOf(state.table, service);
      return other !== undefined && !healthy.has(other);
    });
    return early.map(({ service }) => `${host.name} starts ${op.container.name} before ${service}`);
  },
};
