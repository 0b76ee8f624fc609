/**
 * One run in two phases. Safety: anything may fail at any time. Liveness: a core of hosts is repaired, the
 * other hosts may stay broken. Then all invariants must come to hold in the core, and all work must end.
 */

import { crashLoopFailures, crashLoopIn } from '../../protocol/auction/candidates/quarantine.ts';
import { claimStatus } from '../../protocol/auction/claims/status.ts';
import { isMeshUnsettled } from '../../protocol/auction/placement/newcomers.ts';
import { type Random, randomFraction } from '../../protocol/base/random.ts';
import { slotService } from '../../protocol/base/slot.ts';
import { hlcWall, type Millis } from '../../protocol/base/time.ts';
import { DISCOVERY_ANNOUNCE_MS } from '../../protocol/membership/verdict/discovery.ts';
import { claimsOfHost } from '../../protocol/membership/verdict/endpoints.ts';
import { LONG_REFUTE_PAUSE_MS } from '../../protocol/membership/verdict/refute.ts';
import { isEverybodyHeard, knownHosts } from '../../protocol/membership/verdict/view.ts';
import { allFileVersions } from '../../protocol/model/objects/files/versions.ts';
import { isOpen } from '../../protocol/model/services/releases/record.ts';
import { hasUnsent } from '../checks/finally-alerts-told.ts';
import { isPlacing } from '../checks/finally-suited-groups-run.ts';
import { createRestWatcher, faults, lastFaults, watch } from '../checks/index.ts';
import type { Watcher } from '../checks/watch.ts';
import { FAULTS } from '../faults/index.ts';
import { measuredRows } from '../mesh/loads.ts';
import { alive, command, type Mesh, runFor, stateOf } from '../mesh/mesh.ts';
import { awaitSteadyCounts, FIRST_DEPLOY } from '../workload/autoscale.ts';
import { OPERATIONS } from '../workload/index.ts';
import { removeRivals } from '../workload/rivals.ts';
import { untilLastTickMs } from '../workload/schedule.ts';
import { dataRows } from '../workload/standbys.ts';
import { fetchStrandedVolumes } from '../workload/stranded-volumes.ts';
import { withoutAmbient } from '../world/guard.ts';
import { at, START_MS, streamOf } from '../world/world.ts';
import { type Action, pick, type Recording, type SimEvent } from './event.ts';
import { healCore } from './heal.ts';
import { meshOf } from './mesh-of.ts';
import { type Plan, type PlanOptions, planOf } from './plan.ts';
import { watchRare } from './rare.ts';
import { isAgentSilent } from './rest.ts';
import { QUIET_MS, restlessness } from './restless.ts';

export interface Outcome {
  plan: Plan;
  /** the run as data: `replay` of it ends with the same digest, and also works with some events left out */
  recording: Recording;
  /** broken invariants, the first one first; empty if all hold */
  faults: string[];
  /** virtual time from the end of the faults until all invariants held */
  settledMs: Millis;
  /** messages that hosts still sent in `QUIET_MS` after that, by type */
  restless: string[];
  digest: number;
  /** rare states reached, by name (see counters.ts) */
  counters: Record<string, number>;
  timeline: string[];
  mesh: Mesh;
}

const MAX_SETTLE_MS = 90_000;
/** The mean number of further events in a run whose hosts differ. */
const UNLIKE_EVENTS = 10;
/** The longest part of a run's faults during which the mesh has two releases. */
const MIXED_SHARE = 0.4;
/** Leaves an autoscaled service time to grow between two commands. */
const SCALING_EVERY_MS = 60_000;
const START_UP_MS = 4_000;
/**
 * Time for acknowledged rows of a host that was cut off to reach the other hosts before operators act again.
 */
const SPREAD_MS = 3_000;
/** Time to notice a frozen host, and to place and start what it ran. */
const FOUND_MS = 10_000;
const LOOK_EVERY_MS = 250;
const LOOK_ENOUGH_EVERY_MS = 1_000;
const STAYS_MS = 5_000;
/**
 * a host that is cut off judges all other hosts and starts their tasks, which takes longer than in the core
 */
const OUTSIDE_MS = 40_000;
/** quarantines end after five minutes, and may begin again */
const LAST_MOVES_MS = 30 * 60_000;
/** Time for a row that was written at the last moment to reach the other hosts. */
const IN_FLIGHT_MS = 1_000;

/**
 * Called with the new mesh before anything happens. It may add looks with `after`, and must change nothing.
 */
export type Watch = (mesh: Mesh) => void;

export const play = (seed: number, options: PlanOptions = {}, onMesh?: Watch): Outcome =>
  run(planOf(seed, options), draw, onMesh);

/** Plays the seed until the first broken invariant. The recording and the faults are not complete then. */
export const playUntilBroken = (seed: number, options: PlanOptions = {}): Outcome =>
  run(planOf(seed, options), draw, undefined, ({ violations }) => violations.length > 0);

/** Plays the seed and returns what happened in it as data. */
export const record = (seed: number, options: PlanOptions = {}, onMesh?: Watch): Recording =>
  play(seed, options, onMesh).recording;

/** Plays exactly the recorded events. The result is the same each time, even if events were left out. */
export function replay(recording: Recording, onMesh?: Watch): Outcome {
  const plant = (session: Session): void => {
    for (const event of recording.events)
      at(session.mesh.world, START_MS + event.atMs, () => happen(session, event));
  };
  return run(recording.options, plant, onMesh);
}

/** A run under way. */
interface Session {
  readonly plan: Plan;
  readonly mesh: Mesh;
  readonly watcher: Watcher;
  readonly events: SimEvent[];
  readonly timeline: string[];
  readonly isEnough: (watcher: Watcher) => boolean;
}

function run(
  plan: Plan,
  plant: (session: Session) => void,
  onMesh?: Watch,
  isEnough: Session['isEnough'] = () => false,
): Outcome {
  return withoutAmbient(() => {
    const mesh = meshOf(plan);
    const session: Session = { plan, mesh, watcher: watch(mesh), events: [], timeline: [], isEnough };
    mesh.net.isCoded = plan.isCoded;
    mesh.net.paths.jitterMs = plan.jitterMs;
    watchRare(mesh);
    onMesh?.(mesh);
    plant(session);
    runFor(mesh, START_UP_MS);
    mesh.net.paths.loss = plan.loss;
    for (let leftMs = plan.chaosMs; leftMs > 0 && !isEnough(session.watcher); leftMs -= LOOK_ENOUGH_EVERY_MS)
      runFor(mesh, Math.min(leftMs, LOOK_ENOUGH_EVERY_MS));
    return conclude(session);
  });
}

function conclude(session: Session): Outcome {
  const { plan, mesh, watcher, timeline } = session;
  if (session.isEnough(watcher)) return outcomeOf(session, 0, [], []);
  healCore(mesh, plan.rest);
  timeline.push(
    `${seconds(mesh)} the faults end${plan.rest.length > 0 ? `; still broken: ${plan.rest.join(', ')}` : ''}`,
  );
  const mendedAt = mesh.world.now;
  runFor(mesh, SPREAD_MS);
  activateAll(mesh);
  const ticksMs = untilLastTickMs(mesh);
  runFor(mesh, ticksMs);
  const settledMs = settle(mesh, mendedAt + ticksMs);
  runFor(mesh, mesh.outside.size > 0 ? OUTSIDE_MS : STAYS_MS);
  const unsteady = awaitSteadyCounts(mesh);
  const before = runQuietly(mesh);
  const look = (): string[] => [...unsteady, ...faults(mesh), ...lastFaults(mesh, watcher.memory)];
  let atEnd = look();
  if (atEnd.length > 0) {
    runFor(mesh, IN_FLIGHT_MS);
    atEnd = look();
  }
  return outcomeOf(session, settledMs, restlessness(mesh, before), atEnd);
}

/** A deploy that has stalled gets its verdict minutes later (rule C24). */
const judgesSoon = (mesh: Mesh): boolean =>
  alive(mesh).some((host) =>
    [...stateOf(host).services.values()].some(({ releases }) => releases.some(isOpen)),
  );

/** Waits for the last moves, and then runs for `QUIET_MS`. Returns the counts of messages before that. */
function runQuietly(mesh: Mesh): Map<string, number> {
  let wasJudging = false;
  for (let ms = 0; ; ms += QUIET_MS) {
    const awaited = [
      endsQuarantineSoon,
      givesUpSoon,
      refutesSoon,
      repairsSoon,
      hasOffers,
      hasUnsent,
      judgesSoon,
    ];
    // The tasks that an undo replaces end a few seconds after its verdict.
    const isAnyDue = wasJudging || awaited.some((isDue) => isDue(mesh));
    wasJudging = judgesSoon(mesh);
    const before = new Map(mesh.net.sent);
    const [files, data, measured] = [filesHeld(mesh), dataRows(mesh), measuredRows(mesh)];
    runFor(mesh, QUIET_MS);
    // Rebalancing is looked at afterwards, since it may begin at any time, as when a crash loop has ended.
    const hasMoved = isRebalancing(mesh) || filesHeld(mesh) < files || dataRows(mesh) !== data;
    if (ms >= LAST_MOVES_MS || !(isAnyDue || hasMoved || measuredRows(mesh) !== measured)) return before;
  }
}

/** Counts the versions of secrets on all hosts. Unneeded ones are removed at intervals (rule D12). */
const filesHeld = (mesh: Mesh): number =>
  alive(mesh).flatMap((host) => allFileVersions(stateOf(host).table)).length;

function outcomeOf(
  { plan, mesh, watcher, events, timeline }: Session,
  settledMs: Millis,
  restless: string[],
  atEnd: string[],
): Outcome {
  const { digest } = mesh.world;
  const recording = { options: plan, events };
  const counters = Object.fromEntries(mesh.world.counters);
  const broken = [...violationsOf(watcher), ...atEnd];
  return { plan, recording, faults: broken, settledMs, restless, digest, counters, timeline, mesh };
}

const violationsOf = ({ violations }: Watcher): string[] =>
  violations.map(
    ({ at: when, check, text }) => `${check}: at ${((when - START_MS) / 1000).toFixed(3)} s ${text}`,
  );

const seconds = (mesh: Mesh): string => ((mesh.world.now - START_MS) / 1000).toFixed(3);

function happen(session: Session, event: Omit<SimEvent, 'atMs'>): void {
  const action = actionOf(event.what);
  if (!action) throw new Error(`no fault and no operation is called ${event.what}`);
  const { mesh, events, timeline } = session;
  events.push({ atMs: mesh.world.now - START_MS, what: event.what, args: event.args });
  timeline.push(`${seconds(mesh)} ${event.what}: ${action.act(mesh, event.args)}`);
}

const actionOf = (what: string): Action | undefined => OPERATIONS[what] ?? FAULTS[what];

/** Draws faults and commands until the safety phase ends. */
function draw(session: Session): void {
  const { plan, mesh } = session;
  const from = START_MS + START_UP_MS;
  // A service needs most of a run to grow.
  if (plan.scaling?.length) at(mesh.world, from, () => happen(session, FIRST_DEPLOY));
  // Among many operations a target would be added too late to hear of most faults.
  if (plan.operations.includes('notify'))
    at(mesh.world, from, () => happen(session, { what: 'notify', args: { host: 'h1', number: 0, ms: 0 } }));
  // Upgraded hosts refuse deploys while a member is older, so the upgrade ends long before the faults do.
  for (const host of plan.older)
    at(mesh.world, from + Math.round(plan.chaosMs * MIXED_SHARE), () =>
      happen(session, { what: 'upgrade', args: { host } }),
    );
  for (const [stream, kinds, everyMs] of [
    ['workload', plan.operations, plan.commandEveryMs],
    ['faults', plan.faults, plan.faultEveryMs],
    ['unlike', plan.unlike ?? [], plan.chaosMs / UNLIKE_EVENTS],
    ['scaling', plan.scaling ?? [], SCALING_EVERY_MS],
  ] as const) {
    if (kinds.length > 0) drawNext(session, streamOf(mesh.world, stream), kinds, everyMs, from);
  }
}

function drawNext(session: Session, random: Random, kinds: string[], everyMs: Millis, from: Millis): void {
  const { mesh, plan } = session;
  const due = from + Math.max(1, Math.round(-Math.log(1 - randomFraction(random)) * everyMs));
  const endAt = START_MS + START_UP_MS + plan.chaosMs;
  if (due >= endAt) return;
  at(mesh.world, due, () => {
    for (const { afterMs, what, args } of actionOf(pick(random, kinds))?.draw(mesh, random) ?? []) {
      if (afterMs === 0) happen(session, { what, args });
      else if (due + afterMs < endAt) at(mesh.world, due + afterMs, () => happen(session, { what, args }));
    }
    drawNext(session, random, kinds, everyMs, due);
  });
}

/** Activates all hosts. If all stayed drained, nothing would run, and there would be nothing to check. */
function activateAll(mesh: Mesh): void {
  const [host] = alive(mesh);
  if (!host) return;
  for (const other of mesh.hosts.filter(({ isGone }) => !isGone))
    command(mesh, host, { command: 'setAvailability', host: other.name, availability: 'active' });
}

function settle(mesh: Mesh, from: Millis): Millis {
  runFor(mesh, LOOK_EVERY_MS);
  const limitMs = MAX_SETTLE_MS + longestPauseMs(mesh) + longestAsideMs(mesh) + longestSeekMs(mesh);
  const isAtRest = createRestWatcher();
  const leastMs = believedMs(mesh);
  // `isAtRest` comes last, since it costs most when every invariant holds.
  const isWaiting = (): boolean =>
    mesh.world.now - from < leastMs || longestAsideMs(mesh) > 0 || isPlacing(mesh) || !isAtRest(mesh);
  while (isWaiting() && mesh.world.now - from < limitMs) {
    removeRivals(mesh);
    fetchStrandedVolumes(mesh);
    runFor(mesh, LOOK_EVERY_MS);
  }
  return mesh.world.now - from;
}

/**
 * How long other hosts trust claims without a TCP port while the holder's agent does not answer. Only then do
 * these tasks move (rule V3).
 */
const believedMs = ({ outside }: Mesh): Millis =>
  Math.max(
    0,
    ...[...outside].map(([host, how]) =>
      isAgentSilent(how) ? host.config.tunables.agentDownAfterMs + FOUND_MS : 0,
    ),
  );

/** The longest pause before a task that failed repeatedly is tried again. */
function longestPauseMs(mesh: Mesh): Millis {
  const all = alive(mesh).flatMap((host) => {
    const { local, now } = stateOf(host);
    return [...local.failures.values()].map(({ retryAt }) => retryAt - now);
  });
  return Math.max(0, ...all);
}

/**
 * True if a host is about to withdraw its note of a crash loop, which is minutes old by then. Messages must
 * not be counted at that moment.
 */
function endsQuarantineSoon(mesh: Mesh): boolean {
  return alive(mesh).some((host) => {
    const state = stateOf(host);
    const then = { ...state, now: state.now + 2 * QUIET_MS };
    return claimsOfHost(state, state.self).some((claim) => {
      const service = state.services.get(slotService(claim.row.id));
      return service && crashLoopIn(state, claim) !== undefined && !crashLoopFailures(then, service);
    });
  });
}

/**
 * True if a claim without a TCP port is about to expire: with a hung engine or agent it is believed for a
 * minute (rule V3).
 */
const givesUpSoon = (mesh: Mesh): boolean =>
  alive(mesh).some((host) => {
    const state = stateOf(host);
    return knownHosts(state)
      .flatMap((other) => claimsOfHost(state, other))
      .map((claim) => claimStatus(state, claim).opensAt - state.now)
      .some((inMs) => inMs > -QUIET_MS && inMs < 2 * QUIET_MS);
  });

/** True if the last rows have just made digests differ, which may still start a repair (rule R6). */
const repairsSoon = (mesh: Mesh): boolean =>
  alive(mesh).some((host) => {
    const { gossip, now, config } = stateOf(host);
    const since = now - config.tunables.repairAfterMs;
    return [...gossip.peers.values()].some(({ differsSince }) => (differsSince ?? since) > since);
  });

/** True if a host is about to refute an accusation after its backoff (rule V15). */
const refutesSoon = (mesh: Mesh): boolean =>
  alive(mesh).some((host) => {
    const { now, membership } = stateOf(host);
    const inMs = membership.lastRefutedAt + LONG_REFUTE_PAUSE_MS - now;
    return membership.accusedAt !== null && inMs > 0 && inMs < 2 * QUIET_MS;
  });

/** True if a host offers a task. It hands the task over or takes the offer back within seconds (rule C41). */
const hasOffers = (mesh: Mesh): boolean =>
  alive(mesh).some((host) => stateOf(host).local.rebalancing.offers.size > 0);

/** True if tasks are being rebalanced to a new host, have just moved, or are about to move (rule C42). */
const isRebalancing = (mesh: Mesh): boolean =>
  hasOffers(mesh) ||
  alive(mesh).some((host) => {
    const state = stateOf(host);
    const { now, local, config } = state;
    const { arrivals } = local.rebalancing;
    const isNear = (from: Millis): boolean =>
      from > now - QUIET_MS - config.tunables.drainMs && from < now + 2 * config.tunables.rebalanceAfterMs;
    const isHeldUp = isEverybodyHeard(state) && isMeshUnsettled({ ...state, now: now - QUIET_MS });
    return [...arrivals.newcomers.values()].some(({ from }) => isHeldUp || isNear(from));
  });

/**
 * Time for two hosts with one key to find each other by multicast. The other hosts may be connected to only
 * one of them, so neither misses a peer.
 */
const longestSeekMs = ({ twins }: Mesh): Millis => (twins.size > 0 ? DISCOVERY_ANNOUNCE_MS : 0);

/** How long it takes until all rows that a fast clock stamped ahead are read. */
function longestAsideMs(mesh: Mesh): Millis {
  const waits = alive(mesh).flatMap((host) => {
    const { table, wall, config } = stateOf(host);
    return [...table.aside.values()].map(
      (row) => hlcWall(row.hlc) - wall - config.tunables.maxClockSkewMs + LOOK_EVERY_MS,
    );
  });
  return Math.max(0, ...waits);
}
