/** Notes that the kernel has killed a process for lack of memory, in a container that keeps running. */

import { ownClaim, updateClaim } from '../../auction/claims/write.ts';
import { taskFields } from '../../auction/slots/task-name.ts';
import { splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { emitEvent } from '../../membership/verdict/mesh-event.ts';

/** Limits how often a kill is noted: a server may lose a worker each second, and each note goes to all hosts. */
const NOTED_EVERY_MS = 60_000;

export function onOom(state: State, name: string): void {
  const container = state.local.containers.get(name);
  const claim = container?.state === 'running' ? ownClaim(state, splitClaimId(container.claim)) : undefined;
  if (!claim || Math.abs(state.wall - (claim.body.oomAt ?? 0)) < NOTED_EVERY_MS) return;
  updateClaim(state, claim, { oomAt: Math.floor(state.wall) });
  emitEvent(state, { kind: 'task.out-of-memory', ...taskFields(state, claim.row.id) });
}
