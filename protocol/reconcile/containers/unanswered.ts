/** Repeats the operations that the engine has not answered (rule C30). */
import type { EngineOp } from '../../base/engine.ts';
import { emit, type State } from '../../base/state.ts';
import { onStartFailed } from './observe.ts';

const ANSWER_MS = 60_000;
/** Far above the driver's own timeouts, since a start may be queued behind many others. */
const START_MS = 15 * 60_000;

export function retryUnansweredEngineOps(state: State): void {
  const { local, now } = state;
  for (const [key, question] of local.questions) {
    const { op, askedAt } = question;
    if (!isAwaited(state, op)) local.questions.delete(key);
    else if (local.hasInventory && now >= askedAt + timeoutOf(op)) {
      question.askedAt = now;
      // A start is not idempotent, so it fails, and the task is tried again as after any other timeout.
      if (op.op === 'start') onStartFailed(state, op.container.claim, 'the container engine did not answer');
      else emit(state, { kind: 'engine', op });
    }
  }
}

function timeoutOf(op: EngineOp): number {
  // Connections may drain for one grace period before the container gets its own.
  if (op.op === 'stop') return ANSWER_MS + 2 * op.graceMs;
  return op.op === 'start' ? START_MS : ANSWER_MS;
}

function isAwaited({ local }: State, op: EngineOp): boolean {
  if (op.op === 'look') return op.requirements.some((one) => local.requirements.asked.has(one));
  if (op.op === 'pull') return local.fetching.has(op.image);
  if (op.op === 'start') return local.work.get(op.container.claim)?.phase === 'starting';
  return op.op === 'stop' && local.ending.get(op.name)?.asked === true;
}
