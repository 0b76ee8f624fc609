/** Lists all invariants. To add one, write its file, named for when it holds, and add a line here. */

import type { Mesh } from '../mesh/mesh.ts';
import { accusedRefutes } from './anytime-accused-refutes.ts';
import { acknowledgedIsOnDisk } from './anytime-acknowledged-is-on-disk.ts';
import { addressIsItsOwn } from './anytime-address-is-its-own.ts';
import { addressKeepsService } from './anytime-address-keeps-service.ts';
import { agentDeathSparesContainers } from './anytime-agent-death-spares-containers.ts';
import { aheadIsAside } from './anytime-ahead-is-aside.ts';
import { bidDelayKept } from './anytime-bid-delay-kept.ts';
import { bidsWait } from './anytime-bids-wait.ts';
import { claimsHaveContainers } from './anytime-claims-have-containers.ts';
import { claimsOfPresentBoot } from './anytime-claims-of-present-boot.ts';
import { clockBounded } from './anytime-clock-bounded.ts';
import { clockTicksOnce } from './anytime-clock-ticks-once.ts';
import { confirmedIsStored } from './anytime-confirmed-is-stored.ts';
import { containersHaveClaims } from './anytime-containers-have-claims.ts';
import { deadEndpointLeaves } from './anytime-dead-endpoint-leaves.ts';
import { deathIsNoticed } from './anytime-death-is-noticed.ts';
import { digestTrue } from './anytime-digest-true.ts';
import { drainedBeforeStop } from './anytime-drained-before-stop.ts';
import { endedRowsVoid } from './anytime-ended-rows-void.ts';
import { epochRepeatsClaims } from './anytime-epoch-repeats-claims.ts';
import { failedHostUnnamed } from './anytime-failed-host-unnamed.ts';
import { filesBeforeStart } from './anytime-files-before-start.ts';
import { foreignUntouched } from './anytime-foreign-untouched.ts';
import { graceKept } from './anytime-grace-kept.ts';
import { hungIsStalled } from './anytime-hung-is-stalled.ts';
import { incarnationNewAtStart } from './anytime-incarnation-new-at-start.ts';
import { incarnationRises } from './anytime-incarnation-rises.ts';
import { indexesTrue } from './anytime-indexes-true.ts';
import { isolatedWaits } from './anytime-isolated-waits.ts';
import { leaseBeforeUse } from './anytime-lease-before-use.ts';
import { leavesWithCause } from './anytime-leaves-with-cause.ts';
import { loadWritesBounded } from './anytime-load-writes-bounded.ts';
import { losingRowsVoid } from './anytime-losing-rows-void.ts';
import { memoryFirst } from './anytime-memory-first.ts';
import { movesHaveCauses } from './anytime-moves-have-causes.ts';
import { nameOfOldest } from './anytime-name-of-oldest.ts';
import { newestRecordsHeld } from './anytime-newest-records-held.ts';
import { noBidAgainstHolder } from './anytime-no-bid-against-holder.ts';
import { noEmptyVolume } from './anytime-no-empty-volume.ts';
import { noFailedStep } from './anytime-no-failed-step.ts';
import { noFalseDeath } from './anytime-no-false-death.ts';
import { noMoveBack } from './anytime-no-move-back.ts';
import { noWriteLost } from './anytime-no-write-lost.ts';
import { oldBootUnnamed } from './anytime-old-boot-unnamed.ts';
import { oneHolderPerSide } from './anytime-one-holder-per-side.ts';
import { oneSlotAtATime } from './anytime-one-slot-at-a-time.ts';
import { oneWriter } from './anytime-one-writer.ts';
import { onlyRemovedCollected } from './anytime-only-removed-collected.ts';
import { persistedBeforeSent } from './anytime-persisted-before-sent.ts';
import { placementAdmitted } from './anytime-placement-admitted.ts';
import { portsLeadToTasks } from './anytime-ports-lead-to-tasks.ts';
import { queuesBounded } from './anytime-queues-bounded.ts';
import { removedLeaves } from './anytime-removed-leaves.ts';
import { removedStaysRemoved } from './anytime-removed-stays-removed.ts';
import { reservationsFit } from './anytime-reservations-fit.ts';
import { restoredWaits } from './anytime-restored-waits.ts';
import { resumeWaits } from './anytime-resume-waits.ts';
import { returnHasRecord } from './anytime-return-has-record.ts';
import { revokedWritesNothing } from './anytime-revoked-writes-nothing.ts';
import { rolloutKeepsReplicas } from './anytime-rollout-keeps-replicas.ts';
import { runBeginsOnce } from './anytime-run-begins-once.ts';
import { runsOncePerHost } from './anytime-runs-once-per-host.ts';
import { scaleChangesModeOnly } from './anytime-scale-changes-mode-only.ts';
import { selfIsMember } from './anytime-self-is-member.ts';
import { sequenceNeverReused } from './anytime-sequence-never-reused.ts';
import { servedUntilReplaced } from './anytime-served-until-replaced.ts';
import { spreadKept } from './anytime-spread-kept.ts';
import { startsInOrder } from './anytime-starts-in-order.ts';
import { storeMatchesMemory } from './anytime-store-matches-memory.ts';
import { strainIsHarmless } from './anytime-strain-is-harmless.ts';
import { verdictHasAccuser } from './anytime-verdict-has-accuser.ts';
import { verdictHasObservers } from './anytime-verdict-has-observers.ts';
import { verdictsSettle } from './anytime-verdicts-settle.ts';
import { versionMeansContent } from './anytime-version-means-content.ts';
import { versionRises } from './anytime-version-rises.ts';
import { waitingExplained } from './anytime-waiting-explained.ts';
import { yieldKeepsOriginal } from './anytime-yield-keeps-original.ts';
import { type Check, createMemory, type Memory, type When } from './check.ts';
import { kept } from './eventually-kept.ts';
import { lastTickRun } from './eventually-last-tick-run.ts';
import { lostSlotsReplaced } from './eventually-lost-slots-replaced.ts';
import { noLeftovers } from './eventually-no-leftovers.ts';
import { nothingPending } from './eventually-nothing-pending.ts';
import { oneEndpoint } from './eventually-one-endpoint.ts';
import { oneHostPerBlock } from './eventually-one-host-per-block.ts';
import { oneLiveHostPerKey } from './eventually-one-live-host-per-key.ts';
import { onePerSlot } from './eventually-one-per-slot.ts';
import { openSlotsExplained } from './eventually-open-slots-explained.ts';
import { runsAsAsked } from './eventually-runs-as-asked.ts';
import { sameAnswers } from './eventually-same-answers.ts';
import { sameDigest } from './eventually-same-digest.ts';
import { sameView } from './eventually-same-view.ts';
import { sameZone } from './eventually-same-zone.ts';
import { singleImageShown } from './eventually-single-image-shown.ts';
import { standbysFollow } from './eventually-standbys-follow.ts';
import { takesPart } from './eventually-takes-part.ts';
import { alertsTold } from './finally-alerts-told.ts';
import { dnsAnswers } from './finally-dns-answers.ts';
import { evenOrRisk } from './finally-even-or-risk.ts';
import { mergeLaws } from './finally-merge-laws.ts';
import { reasonsGiven } from './finally-reasons-given.ts';
import { removedIsGone } from './finally-removed-is-gone.ts';
import { restartEqual } from './finally-restart-equal.ts';
import { sameStatus } from './finally-same-status.ts';
import { stateIsLean } from './finally-state-is-lean.ts';
import { suitedGroupsRun } from './finally-suited-groups-run.ts';
import { type Watcher, watchWith } from './watch.ts';

export const CHECKS: Check[] = [
  acknowledgedIsOnDisk,
  addressIsItsOwn,
  addressKeepsService,
  agentDeathSparesContainers,
  claimsHaveContainers,
  clockBounded,
  confirmedIsStored,
  containersHaveClaims,
  deadEndpointLeaves,
  portsLeadToTasks,
  deathIsNoticed,
  digestTrue,
  failedHostUnnamed,
  filesBeforeStart,
  foreignUntouched,
  incarnationRises,
  indexesTrue,
  leavesWithCause,
  losingRowsVoid,
  movesHaveCauses,
  leaseBeforeUse,
  nameOfOldest,
  noBidAgainstHolder,
  noEmptyVolume,
  noFailedStep,
  noFalseDeath,
  noWriteLost,
  oldBootUnnamed,
  oneHolderPerSide,
  oneWriter,
  persistedBeforeSent,
  placementAdmitted,
  queuesBounded,
  removedLeaves,
  revokedWritesNothing,
  removedStaysRemoved,
  onlyRemovedCollected,
  reservationsFit,
  restoredWaits,
  rolloutKeepsReplicas,
  scaleChangesModeOnly,
  selfIsMember,
  sequenceNeverReused,
  storeMatchesMemory,
  verdictHasAccuser,
  versionRises,
  yieldKeepsOriginal,
  accusedRefutes,
  aheadIsAside,
  bidsWait,
  claimsOfPresentBoot,
  clockTicksOnce,
  drainedBeforeStop,
  endedRowsVoid,
  epochRepeatsClaims,
  graceKept,
  hungIsStalled,
  bidDelayKept,
  incarnationNewAtStart,
  isolatedWaits,
  newestRecordsHeld,
  oneSlotAtATime,
  resumeWaits,
  returnHasRecord,
  runBeginsOnce,
  runsOncePerHost,
  servedUntilReplaced,
  spreadKept,
  memoryFirst,
  loadWritesBounded,
  strainIsHarmless,
  noMoveBack,
  startsInOrder,
  verdictHasObservers,
  verdictsSettle,
  versionMeansContent,
  waitingExplained,
  kept,
  lastTickRun,
  lostSlotsReplaced,
  oneLiveHostPerKey,
  noLeftovers,
  nothingPending,
  oneEndpoint,
  oneHostPerBlock,
  onePerSlot,
  openSlotsExplained,
  sameAnswers,
  sameDigest,
  sameView,
  sameZone,
  singleImageShown,
  standbysFollow,
  takesPart,
  runsAsAsked,
  alertsTold,
  dnsAnswers,
  evenOrRisk,
  mergeLaws,
  reasonsGiven,
  sameStatus,
  removedIsGone,
  restartEqual,
  stateIsLean,
  suitedGroupsRun,
];

/** Tests the `anytime` invariants on a mesh from now on until its end; the run reads `violations`. */
export const watch = (mesh: Mesh): Watcher => watchWith(mesh, CHECKS);

const look = (mesh: Mesh, memory: Memory, when: When): string[] =>
  CHECKS.filter((check) => check.when === when).flatMap((check) =>
    check.look(mesh, memory).map((fault) => `${check.name}: ${fault}`),
  );

/** Tells which `eventually` invariants a mesh does not meet yet. */
export const faults = (mesh: Mesh, memory: Memory = createMemory()): string[] =>
  look(mesh, memory, 'eventually');

/**
 * Returns a function that tells whether a mesh has converged. It starts with the invariant that failed the
 * time before, and stops at the first that fails.
 */
export function createRestWatcher(): (mesh: Mesh) => boolean {
  let checks = CHECKS.filter((check) => check.when === 'eventually');
  return (mesh) => {
    const memory = createMemory();
    const broken = checks.find((check) => check.look(mesh, memory).length > 0);
    if (broken) checks = [broken, ...checks.filter((check) => check !== broken)];
    return broken === undefined;
  };
}

/** Tells which `finally` invariants a mesh breaks at its end. */
export const lastFaults = (mesh: Mesh, memory: Memory = createMemory()): string[] =>
  look(mesh, memory, 'finally');
