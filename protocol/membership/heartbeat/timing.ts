/**
 * The adaptive failure detector, which learns after what silence to report each link, and the times of the
 * heartbeat machine.
 */
import type { Tunables } from '../../base/config.ts';
import type { Millis } from '../../base/time.ts';

export type HeartbeatTunables = Pick<Tunables, 'heartbeatMs' | 'silenceFloorMs' | 'silenceCeilingMs'>;

/** shortest time between two ticks */
export const HEARTBEAT_TICK_MS = 100;
/** a tick this much later than planned means that this host was frozen, not that its peers were silent */
export const STALL_THRESHOLD_MS = 500;
/**
 * a watched peer that is later than this many periods gets a feeler before it counts as silent; so a lost
 * datagram costs a round trip and no false accusation
 */
export const LATE_AFTER_BEATS = 1.3;
/** time between such feelers: four or five fit in before the shortest silence that is reported */
export const LATE_PEER_FEELER_MS = 200;
/** a peer gets at most one answer in this time, whatever it sends */
export const FEELER_ANSWER_PAUSE_MS = 100;
/** authentic datagrams of one peer that are read in a second; an honest peer sends below 20 */
export const MAX_DATAGRAMS_PER_SECOND = 40;
/** a `silent` report and a report of failing sends are repeated after this time */
export const SILENT_REPORT_REPEAT_MS = 1_000;
/** time between two reports about a host that sends nothing new */
export const HEARD_REPORT_PAUSE_MS = 500;
/** feelers that are sent to failed hosts in one tick, so that many failed hosts cause no burst */
export const FEELERS_PER_TICK = 5;
/**
 * Time between two feelers to a failed host. It grows with the time since the failure, as most hosts return
 * soon or never.
 */
export function feelerIntervalMs(failedForMs: Millis): Millis {
  if (failedForMs < 10 * 60_000) return 2_000;
  return failedForMs < 24 * 3_600_000 ? 30_000 : 5 * 60_000;
}

/** Times between the regular heartbeats of one link, as exponentially weighted mean and variance. */
export interface ArrivalStats {
  lastAt: Millis | undefined;
  meanMs: Millis;
  /** ms squared */
  variance: number;
}

/**
 * weight of a new sample: about the last half minute counts, so a link that loses packets is remembered as
 * lossy
 */
const GAIN = 1 / 32;

export const createArrivalStats = (tunables: HeartbeatTunables): ArrivalStats => ({
  lastAt: undefined,
  meanMs: tunables.heartbeatMs,
  variance: 0,
});

/**
 * Learns from the time since the last heartbeat. A gap above the ceiling was an outage, and one near zero
 * means that datagrams had waited during a freeze. Neither shows how regular the link is.
 */
export function updateArrivalStats(arrivals: ArrivalStats, at: Millis, tunables: HeartbeatTunables): void {
  const gapMs = arrivals.lastAt === undefined ? undefined : at - arrivals.lastAt;
  arrivals.lastAt = at;
  if (gapMs === undefined || gapMs > tunables.silenceCeilingMs || gapMs < tunables.heartbeatMs / 10) return;
  const difference = gapMs - arrivals.meanMs;
  arrivals.meanMs += GAIN * difference;
  arrivals.variance = (1 - GAIN) * (arrivals.variance + GAIN * difference * difference);
}

/** The silence after which a peer is reported: the mean and four deviations, within floor and ceiling. */
export function silenceThresholdMs(arrivals: ArrivalStats, tunables: HeartbeatTunables): Millis {
  const learnt = arrivals.meanMs + 4 * Math.sqrt(arrivals.variance);
  return Math.min(tunables.silenceCeilingMs, Math.max(tunables.silenceFloorMs, learnt));
}
