import { taskFields } from '../../auction/slots/task-name.ts';
import type { ObservedContainer } from '../../base/engine.ts';
import { splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { killedMessage } from '../../base/words/old-tasks.ts';
import { emitEvent } from '../../membership/verdict/mesh-event.ts';

const SIGKILL_CODE = 137;
/** The engine measures the grace period by its own timer. */
const MIN_SHARE_OF_GRACE = 0.9;

/** Notes that a container had to be killed, since it has not ended within its grace period. Kills that were asked for do not count: a grace period of 0, or `stop_signal: SIGKILL`, which ends the container early. Neither do containers that are removed at once, as with a removed service or a nearly full disk. */
export function noteKillAfterGrace(state: State, { name, claim, exitCode, oomKilled }: ObservedContainer): void {
  const { containers, ending, killed } = state.local;
  const stop = ending.get(name);
  if (!stop?.asked || containers.get(name)?.state !== 'running') return;
  if (exitCode !== SIGKILL_CODE || oomKilled || stop.graceMs <= 0) return;
  if (state.now - stop.stopAt < stop.graceMs * MIN_SHARE_OF_GRACE) return;
  for (const other of killed) if (!containers.has(other)) killed.delete(other);
  killed.add(name);
  const { slot } = splitClaimId(claim);
  emitEvent(state, { kind: 'task.killed', ...taskFields(state, slot), cause: killedMessage(stop.graceMs) });
}
