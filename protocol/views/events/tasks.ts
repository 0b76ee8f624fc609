/**
 * Makes events of this host's own claims. Only the host that holds a slot reports what happens to its task.
 */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import { claimStatus, isClaimLost, isDnsLastResort } from '../../auction/claims/status.ts';
import { claimText } from '../../auction/claims/texts.ts';
import { failedHealthCheckIn } from '../../auction/claims/unhealthy.ts';
import { moveOfferIn } from '../../auction/placement/moves.ts';
import { taskEventFields } from '../../auction/slots/task-name.ts';
import type { TaskReason } from '../../base/reasons/reason.ts';
import { claimId, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { type EventDraft, emitEvent } from '../../membership/verdict/mesh-event.ts';
import { isShuttingDown } from '../../membership/verdict/shutdown.ts';
import { hostName, hostState, isDrained } from '../../membership/verdict/view.ts';
import { hasVolumes } from '../../model/volumes/of-slot.ts';
import {
  type ClaimBody,
  hasWon,
  highestStartedTerm,
  isHealthy,
  isReleased,
} from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';

export function recordClaimEvents(state: State, before: ClaimBody | undefined, entry: ClaimEntry): void {
  const { body } = entry;
  const about = taskEventFields(state, entry.row.id);
  const ran = before !== undefined && hasWon(before);
  // Only the record of a finished job has moved to this host.
  if (body.ranOn !== undefined) return;
  if (isReleased(body)) {
    if (ran && !before.finished && !isToldFailed(state, about.task)) {
      emitEvent(state, { kind: 'task.released', ...about, cause: claimText(state, body) });
    }
    return;
  }
  if (!hasWon(body)) return;
  if (!ran) emitEvent(state, { ...about, ...takenFrom(state, before, entry) });
  if (body.finished) {
    const detail = String(body.exitCode ?? 'unknown');
    if (!before?.finished) emitEvent(state, { kind: 'task.finished', ...about, detail });
    return;
  }
  const isFound = body.reason?.kind === 'adopted';
  const isBegun = body.container !== null && body.container !== before?.container && !isFound;
  const cause =
    before?.reason?.kind === 'resumed'
      ? (state.local.bootCause ?? 'the host or its engine has restarted')
      : null;
  if (isBegun) emitEvent(state, { kind: 'task.started', ...about, cause });
  if (isHealthy(body) && (isBegun || !isHealthy(before) || before.finished))
    emitEvent(state, { kind: 'task.healthy', ...about });
  if (failedHealthCheckIn(body) && !(before && failedHealthCheckIn(before)))
    emitEvent(state, { kind: 'task.unhealthy', ...about, cause: claimText(state, body) });
}

/** True if this step has already reported a failure, which then also stands for the release. */
const isToldFailed = (state: State, task: string | null | undefined): boolean =>
  state.out.effects.some(
    (effect) =>
      effect.kind === 'event' &&
      effect.event.task === task &&
      ['task.failed', 'task.quarantined', 'job.ended'].includes(effect.event.kind),
  );

type Taking = Pick<EventDraft, 'kind' | 'from' | 'cause'>;

/**
 * Finds the host that ran the task before and why it no longer does. Without such a host, the task has not
 * moved.
 */
function takenFrom(state: State, before: ClaimBody | undefined, own: ClaimEntry): Taking {
  if (own.body.reason?.kind === 'adopted')
    return { kind: 'task.claimed', cause: 'it is already running there' };
  const others = entriesOf(state.table, 'claim', own.row.id).filter(
    (entry) => entry !== own && entry.body.ran,
  );
  const older = others.find((entry) => entry.row.group !== own.row.group && hasWon(entry.body));
  if (older) {
    const where = older.row.origin === state.self ? 'here' : `on ${hostName(state, older.row.origin)}`;
    return { kind: 'task.claimed', cause: `it replaces the older version ${where}` };
  }
  const held = lastHolder(others, before, own);
  if (held) {
    const from = hostName(state, held.row.origin);
    // The task never started there, or has ended for good, so it begins here.
    const hasRun = held.body.container !== null;
    return {
      kind: hasRun ? 'task.moved' : 'task.claimed',
      ...(hasRun && { from }),
      cause: whyLost(state, held),
    };
  }
  const work = state.local.work.get(claimId(own.row.id, own.row.group));
  const bids = work?.bidders?.length ?? 0;
  if (bids > 1) return { kind: 'task.claimed', cause: `the best fit among ${bids} hosts` };
  // The home of a new volume is chosen at the deploy, among all hosts that suit.
  const isHome = work?.reasons?.refused.some(({ filter }) => filter === 'data');
  return { kind: 'task.claimed', cause: isHome ? 'its volume is there' : 'no other host could take it' };
}

/** Reasons to give up a claim that is no longer wanted. The next holder of the slot starts afresh. */
const ENDED = new Set<TaskReason['kind']>(['scaled-down', 'stopped', 'unsuitable', 'outdated', 'run-over']);
/** Reasons to give up a claim because another host had the slot. */
const NEVER_HELD = new Set<TaskReason['kind']>([
  'yielded',
  'too-late',
  'taken-over',
  'outbid',
  'refused',
  'bid-withdrawn',
  'bid-outlived',
]);

/**
 * Finds the last holder by its term, which rises with each takeover. Undefined: no other host held the slot,
 * or its task had ended.
 */
function lastHolder(
  others: ClaimEntry[],
  before: ClaimBody | undefined,
  own: ClaimEntry,
): ClaimEntry | undefined {
  const [last] = others
    .filter(({ row, body }) => row.group === own.row.group && !isGivenUpAs(body, NEVER_HELD))
    .sort((a, b) => highestStartedTerm(b.body) - highestStartedTerm(a.body));
  if (!last || isGivenUpAs(last.body, ENDED)) return undefined;
  return before && highestStartedTerm(before) > highestStartedTerm(last.body) ? undefined : last;
}

const isGivenUpAs = ({ run, reason }: ClaimBody, kinds: Set<TaskReason['kind']>): boolean =>
  isReleased({ run }) && reason !== undefined && kinds.has(reason.kind);

const LOST: Partial<Record<ReturnType<typeof hostState>, string>> = {
  failed: 'failed',
  left: 'left the mesh',
  unknown: 'has not been reachable since this host started',
};

function whyLost(state: State, held: ClaimEntry): string {
  const host = held.row.origin;
  const name = hostName(state, host);
  if (isReleased(held.body)) return `${name} released it: ${claimText(state, held.body)}`;
  if (moveOfferIn(held)?.to === state.self)
    return `${hostName(state, state.self)} has less than its share of tasks`;
  if (claimStatus(state, held).counts) {
    if (isDrained(state, host)) return `${name} is drained`;
    if (isShuttingDown(state, host)) return `${name} is shutting down`;
    const service = state.services.get(slotService(held.row.id));
    return service && hasVolumes(service)
      ? `its data is no longer on ${name}`
      : `${name} is no longer eligible for it`;
  }
  const lost = LOST[hostState(state, host)];
  if (lost) return `${name} ${lost}`;
  if (isDnsLastResort(state, held)) return `no agent is managing the task on ${name}`;
  return isClaimLost(state, held) ? `the task no longer answers on ${name}` : `${name} has restarted`;
}
