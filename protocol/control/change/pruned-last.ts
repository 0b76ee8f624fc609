/** A pruned service runs on beside the new ones if it can (rule C91). */

import { takesNoRequests } from '../../auction/slots/no-requests.ts';
import { isStateful } from '../../auction/slots/rollout-rows.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { isAbsent } from '../../model/services/deferred.ts';
import { reservationsOf, type Service } from '../../model/services/read.ts';
import { replacementOf } from '../../model/volumes/replacement.ts';
import { hasNameOf, needsPartOf } from '../../model/volumes/successors.ts';
import { servingClaims } from '../../network/domains/served.ts';
import type { ChangeStep } from '../guards/change.ts';

export function canRunBeside(state: State, pruned: Service, steps: readonly ChangeStep[]): boolean {
  const tasks = servingClaims(state, pruned);
  if (pruned.schedule || tasks.length === 0) return false;
  // Another service takes over no anonymous volumes, so these are no reason to stop first.
  const runsAlone =
    replacementOf(pruned).isStopFirst || tasks.some(({ row }) => takesNoRequests(state, pruned, row.id));
  // Any new service may be the replacement of the pruned one.
  const isRival = ({ held, spec }: ChangeStep): boolean =>
    (isAbsent(held) && (runsAlone || (reserves(spec) && reserves(pruned.spec)))) ||
    (hasNameOf(spec, pruned) && (runsAlone || isStateful(state, pruned)));
  return !steps.some((step) => isRival(step) || needsPartOf(step, pruned));
}

const reserves = ({ TaskTemplate }: ServiceSpec): boolean =>
  Object.values(reservationsOf(TaskTemplate)).some((amount) => amount > 0);
