import { reasonText } from '../../auction/claims/texts.ts';
import { setPhase, type ClaimWork } from '../../auction/claims/work.ts';
import type { FailureReason } from '../../base/reasons/reason.ts';
import { log, type State } from '../../base/state.ts';

/** Pause before the next move to another address, since the cause of the failure may pass. */
const PAUSE_MS = 30_000;

/** Switches the task back to its old container if that still runs, and returns true in that case. A task has two containers for a moment when it gets another address, and after `shoal restart`. */
export function revertToOldContainer(state: State, work: ClaimWork, reason: FailureReason): boolean {
  const { replaces } = work;
  work.replaces = undefined;
  if (replaces === undefined || state.local.containers.get(replaces)?.state !== 'running') return false;
  log(state, 'warn', `${replaces} keeps running, its replacement failed: ${reasonText(state, reason)}`);
  work.container = replaces;
  setPhase(work, 'up');
  state.network.movesAt = state.now + PAUSE_MS;
  return true;
}
