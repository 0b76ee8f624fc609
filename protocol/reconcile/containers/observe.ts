/** Updates own claims when their containers start, change, end or disappear. */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import { failedCheckIn } from '../../auction/claims/unhealthy.ts';
import { setPhase, type Work } from '../../auction/claims/work.ts';
import { ownClaim, updateClaim } from '../../auction/claims/write.ts';
import { noteFetched } from '../../auction/images/pull.ts';
import { runsToEnd } from '../../auction/jobs/former-runs.ts';
import { containerName } from '../../auction/placement/bid.ts';
import { offerIn } from '../../auction/placement/moves.ts';
import { mayStartIn } from '../../auction/slots/rollout-rows.ts';
import { isFrozen, whyFrozen } from '../../auction/standby/fence.ts';
import type { ObservedContainer, ObservedPort } from '../../base/engine.ts';
import { digestOf, withoutDigest } from '../../base/formats/image-name.ts';
import { MAX_LISTENING } from '../../base/reasons/reason.ts';
import { slotService, splitClaimId } from '../../base/slot.ts';
import { log, type State } from '../../base/state.ts';
import { happened } from '../../membership/verdict/happened.ts';
import { listedAddress } from '../../membership/verdict/view.ts';
import { isOneOff, type Service, sharedPortsOf } from '../../model/services/read.ts';
import { noteCopies } from '../../model/volumes/home.ts';
import { claimedHostname } from '../../network/dns/task-names.ts';
import { giveUpAddress } from '../../network/overlay/address-owners.ts';
import { type ClaimPort, isHealthy, isReleased, NO_CONTAINER, RUN } from '../../rows/records/claim.ts';
import { noteHarmedByCheck } from './early-check.ts';
import { failWork } from './failed.ts';
import { endReason } from './failures.ts';
import { noteHostname } from './hostname.ts';
import { joinedBy } from './joined.ts';
import { isHealthyButClosed, isRollbackStarting, missingPorts } from './listening.ts';
import { serviceOfWork } from './put-back.ts';
import { noteStarted } from './record-anonymous.ts';
import { restartPolicyOf } from './restart-policy.ts';
import { isFormerEnd, noteResumed, startOver } from './resume.ts';
import { failedCheckOf, isStoppedFor, startLimitMs } from './unhealthy.ts';

export function onPullFailed(state: State, image: string, reason: string): void {
  noteFetched(state, image, reason);
  const waiting = [...state.local.work.values()].flatMap((work) => {
    const found = work.phase === 'pulling' ? context(state, work) : undefined;
    if (!found) return [];
    const { spec } = serviceOfWork(state, found.service, work);
    return spec.TaskTemplate.ContainerSpec.Image === image ? { work, entry: found.entry } : [];
  });
  // Images are pulled ahead, so perhaps no task waits for this image. It is pulled again when a task needs
  // it.
  if (waiting.length > 0)
    happened(state, { kind: 'image.failed', detail: withoutDigest(image), cause: reason });
  for (const { work, entry } of waiting)
    failWork(state, work, entry, { kind: 'image-failed', image, text: reason }, 'no start');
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
    return startOver(state, found.service, work, found.entry);
  }
  if (isBlocked) {
    if (work.resumes) work.container = containerName(state, found.service, work.slot);
    work.resumes = undefined;
    setPhase(work, 'waiting', state.now + BLOCKED_MS);
    return updateClaim(state, found.entry, { reason: { kind: 'other-writer', text: reason } });
  }
  if (work.address && reason.includes('Address already in use')) giveUpAddress(state, work.address);
  const kind = work.startedAt === 0 ? 'no start' : 'crash';
  failWork(state, work, found.entry, { kind: 'start-failed', text: reason }, kind);
}

/** Updates the claim that a container was started for. Containers without a claim are dealt with in `sweep.ts`. */
export function onContainer(state: State, container: ObservedContainer): void {
  const work = state.local.work.get(container.claim);
  if (work) dropEndedFormer(state, work);
  const found = work && context(state, work);
  if (!work || !found || work.container !== container.name) return;
  if (container.state === 'created' || isFormerEnd(work, container)) return;
  if (work.phase === 'starting') noteStarted(state, container);
  if (container.isHarmedByCheck) noteHarmedByCheck(state, work);
  noteResumed(state, found.service, work, found.entry);
  const entry = ownClaim(state, work) ?? found.entry;
  if (container.state === 'running') onRunning(state, found.service, work, entry, container);
  else onEnded(state, found.service, work, entry, container);
}

/** Looks again at containers that fail their check or have yet to listen, since time passes and other replicas change without an event of the engine. */
export function reviewChecks(state: State): void {
  if (!state.local.hasInventory) return;
  for (const work of [...state.local.work.values()]) {
    const seen = state.local.containers.get(work.container);
    const found = work.phase === 'up' && seen?.state === 'running' ? context(state, work) : undefined;
    if (!seen || !found || isReleased(found.entry.body)) continue;
    const { body } = found.entry;
    if (
      body.listenedBefore ||
      failedCheckIn(body) ||
      failedCheckOf(state, found.service, work, found.entry, seen)
    )
      onContainer(state, seen);
  }
}

/**
 * Removes an old container from its claim if it has ended before its successor is healthy. Otherwise DNS
 * would answer with it for as long as the successor takes.
 */
export function dropEndedFormer(state: State, work: Work): void {
  const entry = ownClaim(state, work);
  const { containers } = state.local;
  if (!entry || work.replaces === undefined || containers.get(work.replaces)?.state === 'running') return;
  work.replaces = undefined;
  updateClaim(state, entry, {
    run: RUN.started,
    ...NO_CONTAINER,
    reason: { kind: 'address-lost' },
  });
  const successor = containers.get(work.container);
  if (successor) onContainer(state, successor);
}

function context(state: State, work: Work): { service: Service; entry: ClaimEntry } | undefined {
  const entry = ownClaim(state, work);
  const service = state.services.get(slotService(work.slot));
  return entry && service ? { service, entry } : undefined;
}

function onRunning(
  state: State,
  service: Service,
  work: Work,
  entry: ClaimEntry,
  seen: ObservedContainer,
): void {
  if (isFrozen(state, seen)) {
    setPhase(work, 'up');
    const reason = { kind: 'other-writer', text: whyFrozen(state, seen) } as const;
    return updateClaim(state, entry, { run: RUN.started, ran: true, container: seen.name, reason });
  }
  noteVolumes(state, service, work, seen);
  const missing = missingPorts(state, service, entry.body, seen);
  const healthy = !missing && (seen.health === 'healthy' || seen.health === 'none');
  // After a thaw it has the whole time again to become healthy.
  const hasBegun = work.phase !== 'up' || entry.body.reason?.kind === 'other-writer';
  const isFormerServing = work.replaces !== undefined && !healthy;
  if (healthy) Object.assign(work, { replaces: undefined, inherited: undefined });
  if (hasBegun) Object.assign(work, { startedAt: state.now, passedAt: undefined });
  if (seen.health === 'healthy') work.passedAt ??= state.now;
  if (hasBegun) setPhase(work, 'up');
  const wasHealthy = !hasBegun && isHealthy(entry.body) && entry.body.container === seen.name;
  if (!healthy) work.dueAt = Number.POSITIVE_INFINITY;
  else if (!wasHealthy) work.dueAt = state.now + state.config.tunables.steadyMs;
  const failure = failedCheckOf(state, service, work, entry, seen);
  if (!failure) work.replacedAt = undefined;
  else if (isStoppedFor(state, service, work, entry, failure)) return failWork(state, work, entry, failure);
  if (isFormerServing) return;
  const isClosed = healthy && isHealthyButClosed(state, service, seen);
  updateClaim(state, entry, {
    run: healthy ? RUN.healthy : RUN.started,
    ran: true,
    finished: false,
    boot: state.facts.boot,
    engineStart: state.local.engine?.startId ?? entry.body.engineStart,
    container: seen.name,
    containerId: seen.id,
    hostname: claimedHostname(seen.id, seen.hostname),
    // The service that awaits a job may have arrived after the bid.
    ...(work.generation === service.generation && { isJob: runsToEnd(state, service) || undefined }),
    isChecked: seen.health !== 'none' || undefined,
    isNotListening: isRollbackStarting(state, service, work.slot, seen) || isClosed || seen.isNotListening,
    listening: seen.listening?.length ? seen.listening.slice(0, MAX_LISTENING) : undefined,
    hasNoPorts: seen.listening?.length === 0 || undefined,
    probed: seen.probed,
    startLimitMs: healthy || failure ? undefined : startLimitMs(state, service, work, entry.body, seen),
    imageId: seen.image?.id,
    digests: digestOf(entry.body.image) === null ? seen.image?.digests : undefined,
    address: seen.address ?? sharedAddress(state, service, work),
    ports: [...seen.ports.map((port) => claimPort(state, port)), ...entryPorts(service)],
    reason: healthy ? offerIn(entry) : (failure ?? { kind: 'not-healthy-yet', ports: missing }),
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
function noteVolumes(state: State, service: Service, work: Work, seen: ObservedContainer): void {
  noteHostname(state, serviceOfWork(state, service, work), work.slot, seen);
  if (mayStartIn(state, service, work.slot, work.generation))
    noteCopies(state, serviceOfWork(state, service, work), work.slot);
}

/**
 * A port that is bound to another address than the host's own, such as 127.0.0.1, is unreachable for other
 * hosts.
 */
function claimPort(state: State, { address, ...port }: ObservedPort): ClaimPort {
  const isOpen = address === undefined || address === listedAddress(state, state.self)?.address;
  if (isOpen || port.published === 0) return port;
  return {
    ...port,
    published: 0,
    bound: `${address.includes(':') ? `[${address}]` : address}:${port.published}`,
  };
}

/**
 * Returns the ports that are published on every host. Other hosts probe them while this host's agent is down
 * (rule V3).
 */
const entryPorts = ({ spec }: Service): ClaimPort[] =>
  sharedPortsOf(spec).map(({ Protocol = 'tcp', TargetPort, PublishedPort }) => ({
    protocol: Protocol,
    target: TargetPort,
    published: 0,
    entry: PublishedPort || undefined,
  }));

/** The address of the container whose network this one uses. */
const sharedAddress = (state: State, service: Service, { slot }: Work): string | null =>
  joinedBy(state, service, slot)?.find(({ join }) => join.part === 'network')?.container.address ?? null;

function onEnded(
  state: State,
  service: Service,
  work: Work,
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
    if (seen.isHalted)
      return startOver(state, service, work, entry, { reason: { kind: 'other-writer', text } });
    // Many servers exit with 0 at their stop signal, which does not mean that their work is done.
    const wouldFinish = seen.exitCode === 0 && restartPolicyOf(service.spec)?.Condition === 'on-failure';
    const isBlameless = seen.isHarmedByCheck || (seen.isInterrupted && wouldFinish);
    if (isBlameless && work.replaces === undefined) return startOver(state, service, work, entry);
  }
  const reason = endReason(seen, service.spec.TaskTemplate.Resources?.Limits?.MemoryBytes);
  failWork(state, work, entry, reason, seen.exitCode === 0 ? 'ended well' : 'crash');
}

export function onGone(state: State, name: string, claim: string): void {
  const container = state.local.containers.get(name);
  state.local.containers.delete(name);
  state.local.ending.delete(name);
  state.dirty.slots.add(splitClaimId(claim).slot);
  const work = state.local.work.get(claim);
  if (work) dropEndedFormer(state, work);
  const found = work && context(state, work);
  if (!work || !found || work.container !== name || work.phase !== 'up' || found.entry.body.finished) return;
  if (container?.state !== 'exited') failWork(state, work, found.entry, { kind: 'container-removed' });
}
