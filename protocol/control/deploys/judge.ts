/**
 * One operator host sees each deploy through, whoever is or isn't watching: it lets the releases begin,
 * writes their verdicts, and carries those out (rule C24).
 */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import { isDeployJob } from '../../auction/jobs/former-runs.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { hlcOfStamp, hlcWall } from '../../base/time.ts';
import { hostState, presentHosts } from '../../membership/verdict/view.ts';
import { isOperator } from '../../model/objects/readers.ts';
import { NO_REMOVALS, STOPPED_BY_DEPLOY } from '../../model/services/deferred.ts';
import type { Service } from '../../model/services/read.ts';
import type { Release, Verdict } from '../../model/services/releases/record.ts';
import { isOpen } from '../../model/services/releases/record.ts';
import { beginCommandWrites } from '../../model/services/write.ts';
import { servingClaims } from '../../network/domains/served.ts';
import { recordRowEvents } from '../../views/events/rows.ts';
import { claimAgeMs } from '../../views/queries/update.ts';
import { rewriteDeferredRemovals } from '../change/defer.ts';
import { judgeOf, writeVerdict } from '../change/record.ts';
import { writeServiceRemovals } from '../change/remove.ts';
import type { Part } from './fate.ts';
import { putBackRelease } from './stays.ts';
import { keepUndoneRelease, overruledUndo, repairUndo, undoReleases } from './undo.ts';
import { isTakenOver, judgeDeploy, successorOf } from './verdict.ts';

/** A deploy that makes no progress for this long has failed. A lost host gets more time to return. */
const STALL_MS = 60_000;
const LOST_HOST_STALL_MS = 300_000;
/** The judge looks at most this often, and less often at a deploy of many tasks. */
const MIN_PAUSE_MS = 50;
const PAUSE_PER_TASK_MS = 2;
/** Without a health check, even a container that crashes at once is healthy for a moment. */
const MIN_SERVED_MS = 1_000;

/** Returns when a look that fell into the pause is made up for. It needs no evaluation of any service. */
export const judgeDueAt = ({ order: { judging } }: State): Millis =>
  judging.isPutOff ? judging.nextAt : Number.POSITIVE_INFINITY;

export function judgeDeploys(state: State): void {
  const { judging } = state.order;
  judging.isPutOff = false;
  // The services must have been read again since their last change.
  if (state.dirty.all || state.dirty.services.size > 0) return;
  // Rows of a newer command may be on their way to a host that has just started.
  if (judging.services.size === 0 || !state.local.isReady || state.identity.role !== 'operator') return;
  judging.isPutOff = state.now < judging.nextAt;
  if (judging.isPutOff) return;
  const services = [...judging.services].flatMap((id) => state.services.get(id) ?? []);
  const pending = services.filter(
    (one) => one.releases.some(isOpen) || overruledUndo(one) || putBackRelease(state, one),
  );
  judging.services = new Set(pending.map(({ id }) => id));
  const hasServed = (one: Service): boolean =>
    judging.served.has(one.id) ||
    servingClaims(state, one).some((claim) => claimAgeMs(state, claim) >= MIN_SERVED_MS);
  judging.served = new Set(pending.filter(hasServed).map(({ id }) => id));
  if (pending.length === 0) return;
  const tasks = pending.reduce((sum, { slots }) => sum + Math.max(1, slots.length), 0);
  judging.nextAt = state.now + Math.max(MIN_PAUSE_MS, tasks * PAUSE_PER_TASK_MS);
  const written = state.out.written.length;
  const deploys = openDeploys(state, pending).filter((parts) => isJudgeOf(state, parts.at(-1)!.release));
  for (const parts of deploys) judge(state, parts);
  for (const service of pending) {
    const found = overruledUndo(service);
    if (found && isJudgeOf(state, found.undo)) repairUndo(state, service, found);
    const putBack = putBackRelease(state, service);
    if (putBack && isJudgeOf(state, putBack.release)) undoLate(state, putBack);
  }
  const ids = deploys.map((parts) => parts.at(-1)!.release.id);
  judging.progressAt = new Map([...judging.progressAt].filter(([id]) => ids.includes(id)));
  recordRowEvents(
    state,
    state.out.written.slice(written).map(({ row }) => row),
  );
}

const isJudgeOf = (state: State, { id, deploy }: Release): boolean =>
  judgeOf(state, id, deploy?.host ?? '') === state.self;

/** Lists the releases of each open deploy together with those that it has taken over, the newest last. */
function openDeploys(state: State, pending: readonly Service[]): Part[][] {
  const groups = new Map<string, Set<string>>();
  for (const service of pending)
    for (const release of service.releases.filter(isOpen)) {
      const part = { service, release };
      const ids =
        isTakenOver(part) && isOpen(successorOf(part)!) ? [release.id, successorOf(part)!.id] : [release.id];
      const united = new Set(ids.flatMap((id) => [...(groups.get(id) ?? [id])]));
      for (const id of united) groups.set(id, united);
    }
  const parts = [...state.services.values()]
    .flatMap((service) =>
      service.releases.flatMap((release) => (groups.has(release.id) ? partOf(state, service, release) : [])),
    )
    .sort((a, b) => Number(a.release.id > b.release.id) - Number(a.release.id < b.release.id));
  return [...Map.groupBy(parts, ({ release }) => groups.get(release.id)).values()];
}

/**
 * Corrects what a command could not know. A service whose first deploy it took over is no longer new once a
 * task of that one serves, and the other side of a partition may have given it containers that are still on
 * trial.
 */
function partOf(state: State, service: Service, release: Release): Part {
  const isOlder = ({ row }: ClaimEntry): boolean => hlcOfStamp(row.group) < release.stamp;
  const hasWayBack = release.isNew && release.replaced && servingClaims(state, service).some(isOlder);
  const mustRun = service.releases.some((one) => one.mustRun && one.stamp === release.stamp && isOpen(one));
  const known = { ...release, ...(hasWayBack && { isNew: false, wasDown: false }) };
  return { service, release: mustRun && !release.ends ? { ...known, mustRun } : known };
}

function judge(state: State, parts: readonly Part[]): void {
  const { progressAt } = state.order.judging;
  const { id, deploy } = parts.at(-1)!.release;
  const begunAt = state.now - (state.wall - hlcWall(hlcOfStamp(parts[0]!.release.id)));
  const isShaken = hostsLostSince(state, begunAt - LOST_HOST_STALL_MS).length > 0;
  const limitMs = Math.max(deploy?.timeoutMs ?? 0, isShaken ? LOST_HOST_STALL_MS : STALL_MS);
  const since = progressAt.get(id) ?? state.now;
  // A host that has just returned needs time to start its tasks.
  const changedAt = Math.max(...[...state.membership.peers.values()].map(({ stateSince }) => stateSince));
  const dueAt = Math.max(since + limitMs, Math.min(changedAt, since + LOST_HOST_STALL_MS) + STALL_MS);
  const { verdicts, advances } = judgeDeploy(state, parts, state.now >= dueAt);
  progressAt.set(id, advances ? state.now : since);
  if (verdicts.size === 0) return;
  beginCommandWrites(state);
  for (const [{ service, release }, verdict] of verdicts)
    writeVerdict(state, service.id, release.id, verdict);
  const withState = (...states: Verdict['state'][]): Part[] =>
    [...verdicts].flatMap(([part, verdict]) => (states.includes(verdict.state) ? part : []));
  const undone = withState('undone');
  const isPartial = parts.some(
    (part) =>
      !undone.includes(part) && !successorOf(part) && !part.service.back && !isDeployJob(state, part.service),
  );
  undoReleases(state, undone, verdicts, isPartial);
  for (const part of withState('failed')) keepUndoneRelease(state, part);
  if (withState('worked').length > 0)
    takeAway(state, withState('worked', 'replaced'), hostsLostSince(state, begunAt));
}

/** The other services of its deploy have finished by now, and stay. */
function undoLate(state: State, part: Part): void {
  const verdict: Verdict = { ...part.release.verdict, state: 'undone' };
  beginCommandWrites(state);
  writeVerdict(state, part.service.id, part.release.id, verdict);
  undoReleases(state, [part], new Map([[part, verdict]]), true);
}

function hostsLostSince(state: State, at: Millis): HostId[] {
  return presentHosts(state).filter(
    (host) =>
      hostState(state, host) !== 'alive' && (state.membership.peers.get(host)?.stateSince ?? state.now) >= at,
  );
}

/**
 * Carries out the removals that the deploy has deferred (rule C91). A lost operator host may have accepted a
 * later file that still needs a pruned service, and a removal is final, so that service is then only stopped.
 */
function takeAway(state: State, parts: readonly Part[], lost: readonly HostId[]): void {
  const isLast = ({ service, release }: Part): boolean =>
    release.keeps === true && service.releases.every((one) => !one.keeps || one.id <= release.id);
  const keeping = parts
    .filter(isLast)
    .map(({ service }) => service)
    .filter(({ deferred }) => deferred);
  const pruned = keeping.filter(({ deferred }) => deferred?.pruned);
  const removed = lost.some((host) => isOperator(state, host)) ? [] : pruned;
  writeServiceRemovals(state, removed);
  for (const service of keeping.filter((one) => !removed.includes(one)))
    rewriteDeferredRemovals(state, service, pruned.includes(service) ? STOPPED_BY_DEPLOY : NO_REMOVALS);
}
