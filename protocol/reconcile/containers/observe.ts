/** Updates own claims when their containers start, change, end or disappear. */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import { failedHealthCheckIn } from '../../auction/claims/unhealthy.ts';
import { type ClaimWork, setClaimWorkPhase } from '../../auction/claims/work.ts';
import { ownClaim, updateClaim } from '../../auction/claims/write.ts';
import { notePullEnded } from '../../auction/images/pull.ts';
import { isDeployJob } from '../../auction/jobs/former-runs.ts';
import { newContainerName } from '../../auction/placement/bid.ts';
import { moveOfferIn } from '../../auction/placement/moves.ts';
import { mayStartGeneration, serviceAtGeneration } from '../../auction/slots/rollout-rows.ts';
import { isFrozen, whyFrozen } from '../../auction/standby/fence.ts';
import type { ObservedContainer, ObservedPort } from '../../base/engine.ts';
import { digestOf, withoutDigest } from '../../base/formats/image-name.ts';
import { MAX_LISTEN_PORTS } from '../../base/reasons/reason.ts';
import { slotService, splitClaimId } from '../../base/slot.ts';
import { log, type State } from '../../base/state.ts';
import { emitEvent } from '../../membership/verdict/mesh-event.ts';
import { displayedAddress } from '../../membership/verdict/view.ts';
import { isAddressInHostBlock } from '../../model/leases.ts';
import { containerJoins } from '../../model/services/options/joins.ts';
import { ingressPortsOf, isOneOff, type Service } from '../../model/services/read.ts';
import { recordCopiesInUse } from '../../model/volumes/home.ts';
import { claimedHostname } from '../../network/dns/task-names.ts';
import { avoidContainerIp } from '../../network/overlay/address-owners.ts';
import { hostOpensPort } from '../../network/overlay/port-hosts.ts';
import {
  CLAIM_PHASE,
  CLAIM_WITHOUT_CONTAINER,
  type ClaimPort,
  isHealthy,
  isReleased,
} from '../../rows/records/claim.ts';
import { disableEarlyHealthCheck } from './early-check.ts';
import { handleTaskEnd } from './failed.ts';
import { endReason } from './failures.ts';
import { storeVolumeHostname } from './hostname.ts';
import { joinedContainers } from './joined.ts';
import { isHealthyButNotListening, isRollbackNotListening, portsNotYetListening } from './listening.ts';
import { serviceForTask } from './put-back.ts';
import { recheckOldContainer } from './recheck.ts';
import { forgetSeededVolumes, noteAnonymousAtStart } from './record-anonymous.ts';
import { restartPolicyOf } from './restart-policy.ts';
import { isStaleExitReport, noteTaskResumed, restartWithoutFailure } from './resume.ts';
import { presentContainerRecord } from './revival.ts';
import { detectFailedCheck, mustStopUnhealthy, startupDeadlineMs } from './unhealthy.ts';

export function onPullFailed(state: State, image: string, reason: string): void {
  notePullEnded(state, image, reason);
  const waiting = [...state.local.work.values()].flatMap((work) => {
    const found = work.phase === 'pulling' ? context(state, work) : undefined;
    if (!found) return [];
    const { spec } = serviceForTask(state, found.service, work);
    return spec.TaskTemplate.ContainerSpec.Image === image ? { work, entry: found.entry } : [];
  });
  // Images are pulled ahead, so perhaps no task waits for this image. It is pulled again when a task needs
  // it.
  if (waiting.length > 0)
    emitEvent(state, { kind: 'image.failed', detail: withoutDigest(image), cause: reason });
  for (const { work, entry } of waiting)
    handleTaskEnd(state, work, entry, { kind: 'image-failed', image, text: reason }, 'no start');
}

/** Pause before a task asks the engine again for the other writers of its volumes. */
const BLOCKED_MS = 1_000;

export function onStartFailed(state: State, claim: string, reason: string, isBlocked = false): void {
  const work = state.local.work.get(claim);
  const found = work && context(state, work);
  if (!work || !found || work.phase !== 'starting') return;
  if (work.resumes && !isBlocked) {
    log(state, 'warn', `${work.container} cannot start again, so its task gets a new container: ${reason}`);
    work.unfit = work.container;
    return restartWithoutFailure(state, found.service, work, found.entry);
  }
  if (isBlocked) {
    if (work.resumes) work.container = newContainerName(state, found.service, work.slot);
    work.resumes = undefined;
    setClaimWorkPhase(work, 'waiting', state.now + BLOCKED_MS);
    return updateClaim(state, found.entry, { reason: { kind: 'other-writer', text: reason } });
  }
  if (work.address && reason.includes('Address already in use')) avoidContainerIp(state, work.address);
  const kind = work.startedAt === 0 ? 'no start' : 'crash';
  handleTaskEnd(state, work, found.entry, { kind: 'start-failed', text: reason }, kind);
}

/**
 * Updates the claim that a container was started for. Containers without a claim are dealt with in
 * `sweep.ts`.
 */
export function onContainerChanged(state: State, container: ObservedContainer): void {
  const work = state.local.work.get(container.claim);
  if (work) dropEndedOldContainer(state, work);
  const found = work && context(state, work);
  if (!work || !found || work.container !== container.name) return;
  if (container.state === 'created' || isStaleExitReport(work, container)) return;
  if (work.phase === 'starting') noteAnonymousAtStart(state, container);
  if (container.isHarmedByCheck) disableEarlyHealthCheck(state, work);
  noteTaskResumed(state, found.service, work, found.entry);
  const entry = ownClaim(state, work) ?? found.entry;
  if (container.state === 'running') onRunning(state, found.service, work, entry, container);
  else onEnded(state, found.service, work, entry, container);
}

/**
 * Looks again at containers that fail their check or have yet to listen, since time passes and other replicas
 * change without an event of the engine.
 */
export function reviewHealthChecks(state: State): void {
  if (!state.local.hasInventory) return;
  for (const work of [...state.local.work.values()]) {
    const seen = state.local.containers.get(work.container);
    const found = work.phase === 'up' && seen?.state === 'running' ? context(state, work) : undefined;
    if (!seen || !found || isReleased(found.entry.body)) continue;
    if (recheckOldContainer(state, found.service, work, found.entry)) continue;
    const { body } = found.entry;
    if (
      body.listenedBefore ||
      failedHealthCheckIn(body) ||
      detectFailedCheck(state, found.service, work, found.entry, seen)
    )
      onContainerChanged(state, seen);
  }
}

/**
 * Removes an old container from its claim if it has ended before its successor is healthy. Otherwise DNS
 * would answer with it for as long as the successor takes.
 */
export function dropEndedOldContainer(state: State, work: ClaimWork): void {
  const entry = ownClaim(state, work);
  const { containers } = state.local;
  if (!entry || work.replaces === undefined || containers.get(work.replaces)?.state === 'running') return;
  work.replaces = undefined;
  updateClaim(state, entry, {
    run: CLAIM_PHASE.started,
    ...CLAIM_WITHOUT_CONTAINER,
    reason: { kind: 'address-lost' },
  });
  const successor = containers.get(work.container);
  if (successor) onContainerChanged(state, successor);
}

function context(state: State, work: ClaimWork): { service: Service; entry: ClaimEntry } | undefined {
  const entry = ownClaim(state, work);
  const service = state.services.get(slotService(work.slot));
  return entry && service ? { service, entry } : undefined;
}

function onRunning(
  state: State,
  service: Service,
  work: ClaimWork,
  entry: ClaimEntry,
  seen: ObservedContainer,
): void {
  if (isFrozen(state, seen)) {
    setClaimWorkPhase(work, 'up');
    const reason = { kind: 'other-writer', text: whyFrozen(state, seen) } as const;
    return updateClaim(state, entry, { run: CLAIM_PHASE.started, ran: true, container: seen.name, reason });
  }
  noteVolumes(state, service, work, seen);
  const missing = portsNotYetListening(state, service, entry.body, seen);
  const healthy = !missing && (seen.health === 'healthy' || seen.health === 'none');
  // After a thaw it has the whole time again to become healthy.
  const hasBegun = work.phase !== 'up' || entry.body.reason?.kind === 'other-writer';
  const isFormerServing = work.replaces !== undefined && !healthy;
  if (healthy) Object.assign(work, { replaces: undefined, inherited: undefined });
  if (hasBegun) Object.assign(work, { startedAt: state.now, passedAt: undefined });
  if (seen.health === 'healthy') work.passedAt ??= state.now;
  if (hasBegun) setClaimWorkPhase(work, 'up');
  const wasHealthy = !hasBegun && isHealthy(entry.body) && entry.body.container === seen.name;
  if (!healthy) work.dueAt = Number.POSITIVE_INFINITY;
  else if (!wasHealthy) work.dueAt = state.now + state.config.tunables.steadyMs;
  if (work.revival?.served && seen.listening?.length) work.revival.served = [];
  const failure = detectFailedCheck(state, service, work, entry, seen);
  if (!failure) work.replacedAt = undefined;
  else if (mustStopUnhealthy(state, service, work, entry, failure))
    return handleTaskEnd(state, work, entry, failure);
  if (isFormerServing) return;
  const isClosed = healthy && isHealthyButNotListening(state, service, seen);
  updateClaim(state, entry, {
    run: healthy ? CLAIM_PHASE.healthy : CLAIM_PHASE.started,
    ran: true,
    finished: false,
    boot: state.facts.boot,
    engineStart: state.local.engine?.startId ?? entry.body.engineStart,
    container: seen.name,
    containerId: seen.id,
    hostname: claimedHostname(seen.id, seen.hostname),
    // The service that awaits a job may have arrived after the bid.
    ...(work.generation === service.generation && { isJob: isDeployJob(state, service) || undefined }),
    isChecked: seen.health !== 'none' || undefined,
    isNotListening:
      isRollbackNotListening(state, service, work.slot, seen) || isClosed || seen.isNotListening,
    listening: seen.listening?.length ? seen.listening.slice(0, MAX_LISTEN_PORTS) : undefined,
    hasNoPorts: seen.listening?.length === 0 || undefined,
    probed: seen.probed,
    startLimitMs: healthy || failure ? undefined : startupDeadlineMs(state, service, work, entry.body, seen),
    imageId: seen.image?.id,
    digests: digestOf(entry.body.image) === null ? seen.image?.digests : undefined,
    address: seen.address ?? sharedAddress(state, service, entry, seen),
    ports: [...seen.ports.map((port) => claimPort(state, port)), ...entryPorts(state, service)],
    reason: healthy ? moveOfferIn(entry) : (failure ?? { kind: 'not-healthy-yet', ports: missing }),
    ...(healthy && { lastFailure: undefined, listenedBefore: undefined }),
    // An update reads from this field that its new task has failed.
    ...(failure && { lastFailure: { host: state.self, times: 1, reason: failure } }),
    why: work.reasons ?? entry.body.why,
  });
}

/**
 * Notes that this host has the volumes of a container. Skips containers of older versions: they may lack some
 * of the present volumes, which could not be created any more once noted (rule D2).
 */
function noteVolumes(state: State, service: Service, work: ClaimWork, seen: ObservedContainer): void {
  const isPresent = work.generation === service.generation;
  const version = isPresent ? service : serviceAtGeneration(state, service, work.generation);
  storeVolumeHostname(state, version, work.slot, seen);
  if (mayStartGeneration(state, service, work.slot, work.generation))
    recordCopiesInUse(state, serviceForTask(state, service, work), work.slot);
}

/**
 * A port that is bound to another address than the host's own, such as 127.0.0.1, is unreachable for other
 * hosts.
 */
function claimPort(state: State, { address, ...port }: ObservedPort): ClaimPort {
  const isOpen = address === undefined || address === displayedAddress(state, state.self)?.address;
  if (isOpen || port.published === 0) return port;
  return {
    ...port,
    published: 0,
    bound: `${address.includes(':') ? `[${address}]` : address}:${port.published}`,
  };
}

/**
 * Returns the published ports that this host opens to others, which probe them while its agent is down
 * (rule V3).
 */
const entryPorts = (state: State, { spec }: Service): ClaimPort[] =>
  ingressPortsOf(spec)
    .filter((port) => hostOpensPort(state, state.self, spec, port))
    .map(({ Protocol = 'tcp', TargetPort, PublishedPort }) => ({
      protocol: Protocol,
      target: TargetPort,
      published: 0,
      entry: PublishedPort || undefined,
    }));

/**
 * The address of the container whose network this one uses. While that container is down, the claim keeps its
 * overlay address, which rule L8 reserves. Without one, the name would lead to other services at the host's
 * ports (rule P4).
 */
function sharedAddress(
  state: State,
  service: Service,
  { row, body }: ClaimEntry,
  seen: ObservedContainer,
): string | null {
  if (!containerJoins(service.spec).some(({ part }) => part === 'network')) return null;
  const joined = joinedContainers(state, service, row.id)?.find(({ join }) => join.part === 'network');
  if (joined) return joined.container.address ?? null;
  const isKept = body.containerId === seen.id && isAddressInHostBlock(state, state.self, body.address);
  return isKept ? body.address : null;
}

function onEnded(
  state: State,
  service: Service,
  work: ClaimWork,
  entry: ClaimEntry,
  seen: ObservedContainer,
): void {
  // The task has finished, and its end was dealt with.
  if (entry.body.finished) return;
  // The container may have ended before it was seen running.
  noteVolumes(state, service, work, seen);
  // A command of `shoal run` or a scheduled task is never begun twice (rules D13, J1).
  if (!isOneOff(service) && !service.schedule) {
    const text = 'was stopped so that its volume could be copied';
    const kept = presentContainerRecord(state, work, entry);
    // A move may yet be cancelled. If the data is replaced, the container's own files go with the old data.
    if (seen.isHalted)
      return restartWithoutFailure(state, service, work, entry, {
        reason: { kind: 'other-writer', text },
        kept: seen.isHaltedForMove && kept,
      });
    // Many servers exit with 0 at their stop signal, which does not mean that their work is done.
    const wouldFinish = seen.exitCode === 0 && restartPolicyOf(service.spec)?.Condition === 'on-failure';
    const isBlameless = seen.isHarmedByCheck || (seen.isInterrupted && wouldFinish);
    // A first start that the check has cut short may have left the container half set up.
    const isSpoilt = seen.isHarmedByCheck && entry.body.restarted?.container !== seen.name;
    if (isBlameless && work.replaces === undefined)
      return restartWithoutFailure(state, service, work, entry, isSpoilt ? {} : { kept });
  }
  const reason = endReason(seen, service.spec.TaskTemplate.Resources?.Limits?.MemoryBytes);
  handleTaskEnd(state, work, entry, reason, seen.exitCode === 0 ? 'ended well' : 'crash');
}

export function onContainerGone(state: State, name: string, claim: string): void {
  const container = state.local.containers.get(name);
  state.local.containers.delete(name);
  if (container && state.local.ending.get(name)?.asked) forgetSeededVolumes(state, container);
  state.local.ending.delete(name);
  state.dirty.slots.add(splitClaimId(claim).slot);
  const work = state.local.work.get(claim);
  if (work) dropEndedOldContainer(state, work);
  const found = work && context(state, work);
  if (!work || !found || work.container !== name || work.phase !== 'up' || found.entry.body.finished) return;
  if (container?.state !== 'exited') handleTaskEnd(state, work, found.entry, { kind: 'container-removed' });
}
