/** Tells how one release of a deploy fares, from the claims of its tasks (rule C24). */

import { candidatesOf, placementRequest } from '../../auction/candidates/candidates.ts';
import type { ClaimEntry } from '../../auction/claims/order.ts';
import { claimStatus } from '../../auction/claims/status.ts';
import { lastFailureText, taskFailureText, taskReasonText } from '../../auction/claims/texts.ts';
import { failedHealthCheckIn } from '../../auction/claims/unhealthy.ts';
import { filterRefusal } from '../../auction/filters/index.ts';
import { isDeployJob, unfinishedFormerRun } from '../../auction/jobs/former-runs.ts';
import { isRunOnceJob, storedJobSuccess, successClaimIn } from '../../auction/jobs/once.ts';
import { awaitedDependencyOfSlot, waitsForReason } from '../../auction/slots/dependencies.ts';
import { updateFailures, wantedVersionClaims } from '../../auction/slots/rollout-rows.ts';
import type { SlotView } from '../../auction/slots/slots.ts';
import { taskName } from '../../auction/slots/task-name.ts';
import { hasEndedBadly } from '../../auction/start-order/awaited.ts';
import { isHostJustLost } from '../../auction/start-order/dependency-down.ts';
import { blockingRelease } from '../../auction/updates/broken-first.ts';
import { slotViewsOf } from '../../auction/updates/watch.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { isFrontPageWorking } from '../../base/formats/probed.ts';
import { causalRoleOf } from '../../base/formats/problem-kinds.ts';
import { routeKey } from '../../base/formats/route.ts';
import { MAX_LISTEN_PORTS } from '../../base/reasons/reason.ts';
import type { Slot } from '../../base/slot.ts';
import { slotIndex } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { scheduleEvaluation } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { problemLine } from '../../base/wait/scope.ts';
import { lacksAgentOrEngine } from '../../membership/verdict/endpoints.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { specWithDeferredAddresses } from '../../model/services/deferred.ts';
import { serviceNamed, stackServices } from '../../model/services/find.ts';
import { specWithWantedAddresses } from '../../model/services/owners.ts';
import { ingressPortsOf, isGlobal } from '../../model/services/parts.ts';
import { portKey, publishedAddresses } from '../../model/services/published.ts';
import type { Service } from '../../model/services/read.ts';
import type { Release } from '../../model/services/releases/record.ts';
import { hasBegun, isOpen } from '../../model/services/releases/record.ts';
import { monitorTimesOf, updatePolicyOf } from '../../model/services/update-policy.ts';
import { nonRedirectRoutes } from '../../network/domains/access/names.ts';
import { isStoppedOrScaledToZero, servingClaims } from '../../network/domains/served.ts';
import { hasWon, isHealthy, LATE_CRASH_MS } from '../../rows/records/claim.ts';
import { isRolloutComplete } from '../../rows/records/rollout.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { frontPageProbeResults, probedTasks } from '../../views/queries/probed.ts';
import { serviceInfo, serviceReport } from '../../views/queries/services.ts';
import { claimAgeMs, updateProgressInfo } from '../../views/queries/update.ts';
import { releaseOutcomeOf } from '../../views/release/outcome.ts';
import { currentRolloutRows } from '../../views/trial/period.ts';

/**
 * A new service may crash until the others are ready, so a deploy gives up on it only after so many restarts.
 */
const MAX_RESTARTS = 5;
const PULL_ATTEMPTS = 3;
/**
 * A task that has failed more often is no longer making progress. Those of an update get more, since the
 * steward has excused or tolerated their failures.
 */
const FREE_ATTEMPTS = { isNew: 2, ofUpdate: 10 };

/** A release with its service. */
export interface Part {
  service: Service;
  release: Release;
}

/** `waits`: nothing happens that would end the wait. `why` is also what a stall is blamed on. */
export type Fate = { state: 'passed' | 'advances' } | { state: 'waits' | 'failed'; why: string };

const PASSED: Fate = { state: 'passed' };
const ADVANCES: Fate = { state: 'advances' };
const failed = (why: string): Fate => ({ state: 'failed', why });
const waits = (why: string): Fate => ({ state: 'waits', why });

/** `all`: the releases of the same deploy. */
export function fateOf(state: State, part: Part, all: readonly Part[]): Fate {
  const { service, release } = part;
  const { next } = service;
  const unmet = next?.id === release.id ? blockingRelease(state, service, next) : null;
  if (unmet?.hasFailed) return failed(`${unmet.service} has failed`);
  const awaited = unmet && serviceNamed(state, unmet.service);
  // That deploy has a judge of its own, so its stall ends this wait too.
  if (awaited?.releases.some(isOpen) && all.every((one) => one.service !== awaited)) return ADVANCES;
  if (!hasBegun(release))
    return waits(unmet ? `it is ${taskReasonText(state, waitsForReason(unmet))}` : 'it has not begun');
  const removed = release.keeps && service.deferred?.awaits.find((name) => !serviceNamed(state, name));
  if (removed) return failed(`another command has removed ${removed}`);
  const fate = release.mustRun && !service.schedule ? fateOfTasks(state, part, all) : PASSED;
  const obstacle = fate === PASSED && release.keeps && handoverObstacle(state, service);
  return obstacle ? waits(obstacle) : fate;
}

function fateOfTasks(state: State, part: Part, all: readonly Part[]): Fate {
  const { service, release } = part;
  if (isStoppedOrScaledToZero(service)) return failed('another command has stopped it');
  const views = slotViewsOf(state, service);
  const lost = release.isNew && failedDependency(state, service, views, all);
  if (lost) return failed(`${lost.name} has failed`);
  const { update, progress, isWatched } = updateProgressInfo(state, { ...service, next: undefined }, views);
  const cause = (): string => serviceInfo(state, service).message ?? progress ?? 'its tasks do not run';
  const claims = views.flatMap(({ slot }) => wantedVersionClaims(state, service, slot));
  if (update === 'paused' && !hasOnlyHostFailed(state, service)) {
    const why = updateFailures(state, service).why ?? progress ?? whyPutBack(state, service) ?? cause();
    return mayPullAgain(service, claims) ? waits(why) : failed(why);
  }
  // Nobody is there to end an automatic update that goes on past its failures (rule I2).
  const noted = release.deploy?.kind === 'automatic' ? updateFailures(state, service) : undefined;
  const { onFailure, maxFailureRatio } = updatePolicyOf(service);
  if (noted && onFailure === 'continue' && noted.slots.size > maxFailureRatio * views.length)
    return failed(noted.why ?? cause());
  const isAlone = all.every((one) => one === part || !one.release.mustRun) && !release.deploy?.timeoutMs;
  const isHopeless = ({ holder }: SlotView): boolean =>
    isAlone && update === null && !isHealthy(holder?.body) && (holder?.body.attempts ?? 0) >= MAX_RESTARTS;
  const hasFailed = claims.some(({ body }) => hasEndedBadly(body)) || views.some(isHopeless);
  if (hasFailed && (noted || onFailure !== 'continue')) return failed(cause());

  const counted = countedSlots(state, service, views);
  const crashes = counted.flatMap(({ slot }) => whyCrashedAgain(state, part, all, slot) ?? []);
  if (onFailure !== 'continue' && crashes.length > maxFailureRatio * views.length) return failed(crashes[0]!);
  const watchMs = watchTimeOf(state, part, all, update !== null);
  const hasPassed = (view: SlotView): boolean => hasOutlasted(state, service, view, watchMs);
  const isReplaced = update === null || views.some((view) => !counted.includes(view));
  if (isReplaced && counted.every(hasPassed)) return fateOfAnswers(state, part);
  const pauseMs = Math.max(watchMs(), updatePolicyOf(service).delayMs);
  const isBusy = claims.some((claim) => isAtWork(state, part, claim, Math.max(pauseMs, watchMs(claim))));
  return isBusy || isWatched || unfinishedFormerRun(state, service) ? ADVANCES : waits(cause());
}

/**
 * The steward's monitoring may end long before the verdict. As during a trial, the second crash then counts.
 * The tasks of a new service may crash until the others are ready, and a job has its own retries.
 */
function whyCrashedAgain(state: State, { service, release }: Part, all: readonly Part[], slot: Slot) {
  if (release.isNew || isDeployJob(state, service)) return undefined;
  const claims = wantedVersionClaims(state, service, slot);
  // A release of this deploy that has failed may stay down, and must not excuse the others for ever.
  const isBesideFailure = all.some((one) => one.release.verdict?.isCause);
  const countOf = (claim: ClaimEntry): number =>
    isBesideFailure && !claim.body.lastExit?.cleanEnds && !isHostJustLost(state)
      ? (claim.body.lastFailure?.times ?? 0)
      : ownCrashesOf(claim, release).length;
  if (claims.reduce((sum, claim) => sum + countOf(claim), 0) < 2) return undefined;
  const last = claims
    .flatMap(({ body }) => body.lastFailure ?? [])
    .find(({ isExcused, reason }) => !isExcused && ['exited', 'out-of-memory'].includes(reason.kind));
  return last && `${taskName(state, slot)} on ${lastFailureText(state, last)}`;
}

/** Leaves out the crashes that a lost host or an absent dependency explains (rule C60). */
const ownCrashesOf = ({ body }: ClaimEntry, release: Release): Millis[] =>
  body.lastExit?.crashes?.filter((at) => at > (release.at ?? 0)) ?? [];

/** Returns the service of the same deploy for which the first tasks wait in vain. */
function failedDependency(state: State, service: Service, views: SlotView[], all: readonly Part[]) {
  const [first] = views;
  const awaited = first && !first.holder && awaitedDependencyOfSlot(state, service, first.slot);
  const other = awaited ? serviceNamed(state, awaited.service) : undefined;
  const verdict = other && all.findLast((one) => one.service === other)?.release.verdict;
  return verdict?.state === 'failed' && verdict.isCause ? other : undefined;
}

const isOfBrokenHost = (state: State, service: Service, slot: Slot): boolean =>
  isGlobal(service.spec) && lacksAgentOrEngine(state, slotIndex(slot));

/** The update of a global service passes a host whose engine hangs, unless its settings say otherwise. */
function hasOnlyHostFailed(state: State, service: Service): boolean {
  const slots = [...updateFailures(state, service).slots];
  const goesOn = updatePolicyOf(service).onFailure === 'wait';
  return goesOn && slots.length > 0 && slots.every((slot) => isOfBrokenHost(state, service, slot));
}

/** A registry or an engine may fail for a moment, and the update then goes on by itself. */
function mayPullAgain(service: Service, claims: readonly ClaimEntry[]): boolean {
  const failures = claims.flatMap(({ body }) => body.lastFailure ?? []);
  const pulls = failures.reduce(
    (sum, { reason, times }) => sum + (reason.kind === 'image-failed' ? times : Infinity),
    0,
  );
  return pulls > 0 && pulls < PULL_ATTEMPTS && updatePolicyOf(service).onFailure === 'wait';
}

/**
 * Leaves out what no release could mend, as long as some slot runs this one: the tasks on a host that has
 * lost its agent or engine, and a slot that had no task and finds no host.
 */
function countedSlots(state: State, service: Service, views: SlotView[]): SlotView[] {
  const isThere = ({ row }: ClaimEntry): boolean => !lacksAgentOrEngine(state, row.origin);
  // Read once for all slots, since that takes a pass over all claims.
  const hosts = views.some(({ holder }) => !holder) ? candidatesOf(state) : [];
  const findsHost = (slot: Slot): boolean => {
    const item = placementRequest(state, service, slot);
    return hosts.some((host) => filterRefusal(host, item, 'pause') === null);
  };
  const counted = views.flatMap((view): SlotView[] => {
    const { slot, holder } = view;
    const older = view.older.filter(isThere);
    if (isOfBrokenHost(state, service, slot)) return [];
    if (!holder && older.length === 0 && !findsHost(slot)) return [];
    return [older.length < view.older.length ? { ...view, older } : view];
  });
  return counted.some(({ holder }) => holder) ? counted : views;
}

/** A host may put its old task back before the steward has noted the failure (rule D8). */
function whyPutBack(state: State, { slots, generation }: Service): string | undefined {
  const { row, body } =
    slots
      .flatMap((slot) => entriesOf(state.table, 'claim', slot))
      .find(({ row, body }) => row.group === generation && body.reason?.kind === 'put-back') ?? {};
  if (!row || !body?.lastFailure) return undefined;
  return `${taskName(state, row.id)} on ${hostName(state, row.origin)}: ${taskFailureText(state, body.lastFailure)}`;
}

/**
 * Returns how long a task must have been healthy. The steward has watched those of a complete update, but
 * that time was too short for one that has crashed since. For a new service a health check is proof enough,
 * unless it replaces a pruned one (rule C28).
 */
function watchTimeOf(state: State, { service, release }: Part, all: readonly Part[], isUpdating: boolean) {
  const { firstMs, laterMs } = monitorTimesOf(service, state.config.tunables);
  const isSuccessor = release.isNew && all.some((one) => one.release.ends);
  const isComplete = !release.isNew && isRolloutComplete(state.table, service.id, service.generation);
  const completedAt = Math.min(...currentRolloutRows(state, service).flatMap((one) => one.completedAt ?? []));
  const { onFailure, maxFailureRatio } = updatePolicyOf(service);
  const isStrict = isComplete && onFailure !== 'continue' && maxFailureRatio * service.slots.length < 1;
  // Only more time tells whether a crash that another service seems to explain was the release's own.
  function hasCrashed(claim: ClaimEntry): boolean {
    const { at = 0, cleanEnds } = claim.body.lastExit ?? {};
    return (
      !cleanEnds && (at > Math.max(completedAt, release.at ?? 0) || ownCrashesOf(claim, release).length > 0)
    );
  }
  return (claim?: ClaimEntry): Millis => {
    if (isSuccessor || isUpdating) return firstMs;
    if (isStrict && claim && hasCrashed(claim)) return Math.max(firstMs, LATE_CRASH_MS);
    return isComplete || (release.isNew && claim?.body.isChecked) ? 0 : laterMs;
  };
}

function hasOutlasted(
  state: State,
  service: Service,
  view: SlotView,
  watchMs: (claim: ClaimEntry) => Millis,
): boolean {
  const { holder, older } = view;
  if (!holder)
    return storedJobSuccess(state, service) !== undefined || hasSucceededOnce(state, service, view);
  if (holder.body.finished) return true;
  if (!isHealthy(holder.body) || older.length > 0 || isDeployJob(state, service)) return false;
  const leftMs = watchMs(holder) - claimAgeMs(state, holder);
  if (leftMs > 0) scheduleEvaluation(state, service.id, state.now + leftMs);
  // A worker that ends on purpose may never run for a whole period.
  return leftMs <= 0 || Boolean(holder.body.lastExit?.cleanEnds);
}

const hasSucceededOnce = (state: State, service: Service, { slot }: SlotView): boolean =>
  isRunOnceJob(service.spec) && successClaimIn(state, service, slot) !== undefined;

/** True while the task is pulled, started or monitored, or runs as a job. */
function isAtWork(state: State, { service, release }: Part, claim: ClaimEntry, pauseMs: Millis): boolean {
  const { attempts = 0, finished, lastFailure, reason } = claim.body;
  const failures = Math.max(attempts, lastFailure?.times ?? 0);
  if (failures > FREE_ATTEMPTS[release.isNew ? 'isNew' : 'ofUpdate']) return false;
  if (!hasWon(claim.body) || finished || !claimStatus(state, claim).counts) return false;
  if (isHealthy(claim.body)) return isDeployJob(state, service) || claimAgeMs(state, claim) < pauseMs;
  const isBlocked = reason?.kind === 'other-writer' || reason?.kind === 'waits-for';
  return !isBlocked && failedHealthCheckIn(claim.body) === undefined;
}

/**
 * The tasks run, but may still turn visitors away (rule C59). An update has already been held to the ports
 * that worked before it (rule C57).
 */
function fateOfAnswers(state: State, { service, release }: Part): Fate {
  if (updatePolicyOf(service).onFailure === 'continue') return PASSED;
  const { awaited, problems } = releaseOutcomeOf(state, serviceReport(state, service));
  const hasWorked = frontPageProbeResults(state, service).some(
    ({ answer, before }) => answer.flaw === 'server-error' && before && isFrontPageWorking(before),
  );
  const fatal = problems.find((one) =>
    one.kind === 'server-error'
      ? hasWorked && !service.isRollback
      : release.isNew &&
        one.weight === 'fails' &&
        causalRoleOf(one) === 'answers' &&
        one.subject.type === 'service',
  );
  if (fatal) return failed(problemLine(fatal));
  return awaited && (release.isNew || isFrontPageAwaited(state, service)) ? ADVANCES : PASSED;
}

/** Says why the service cannot give up an address that another one is to take over (rule C91). */
function handoverObstacle(state: State, old: Service): string | undefined {
  const kept = specWithDeferredAddresses(old);
  const members = stackServices(state, old.stack ?? '');
  for (const address of old.deferred?.moved ?? []) {
    const owner = members.find((one) => publishedAddresses(specWithWantedAddresses(one)).includes(address));
    // An address that the file only drops has no new owner.
    if (!owner || !answersAt(state, old, kept, address) || answersAt(state, owner, owner.spec, address))
      continue;
    return `${old.name} still answers at ${address}, since no task of ${owner.name} is listening for it`;
  }
  return undefined;
}

/** True if a task serves, unless it is known not to listen on the TCP port behind this address. */
function answersAt(state: State, service: Service, spec: ServiceSpec, address: string): boolean {
  const published = ingressPortsOf(spec).find((one) => one.Protocol !== 'udp' && portKey(one) === address);
  const port =
    published?.TargetPort ?? nonRedirectRoutes(spec).find((route) => routeKey(route) === address)?.port;
  return servingClaims(state, service).some(({ body: { listening, hasNoPorts } }) => {
    if (port === undefined) return true;
    return listening ? listening.includes(port) || listening.length >= MAX_LISTEN_PORTS : !hasNoPorts;
  });
}

const isFrontPageAwaited = (state: State, service: Service): boolean =>
  probedTasks(state, service).some(({ isAwaited }) => isAwaited);
