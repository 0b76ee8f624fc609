import { candidatesOf } from '../../auction/candidates/candidates.ts';
import { nominateAmong } from '../../auction/placement/nominate.ts';
import { specifiedSlots } from '../../auction/slots/slots.ts';
import type { State } from '../../base/state.ts';
import { isGlobal, type Service } from '../../model/services/read.ts';
import { whyUnplaceable } from './open-task.ts';

/** Returns why no host could take the job's first task. Null if one could, and for other services. */
export function whyJobCannotRun(state: State, service: Service): string | null {
  if (!service.schedule) return null;
  const [slot] = specifiedSlots(state, service);
  if (isGlobal(service.spec)) return slot ? null : 'no active host meets its constraints';
  return slot
    ? whyUnplaceable(state, service, nominateAmong(state, candidatesOf(state), service, slot))
    : null;
}
