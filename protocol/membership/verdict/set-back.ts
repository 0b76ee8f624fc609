/**
 * Lets the mesh go on after its clocks were set back. Stamps cannot follow the clocks, or older changes would
 * win over newer ones. So each host records how far its stamps have come, and others accept stamps up to
 * there (rule R18).
 */
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { hlcWall, type Millis } from '../../base/time.ts';
import type { HostBody } from '../../rows/records/host.ts';
import { EARLIEST_VALID_WALL_MS, heardClocks } from './clocks.ts';
import { hostBody, presentHosts } from './view.ts';

type SetBack = HostBody['setBack'];

/** Only operator hosts count, or a worker could raise the stamps of all hosts. */
const operators = (state: State): HostId[] =>
  presentHosts(state).filter((host) => state.gossip.members.get(host)?.role === 'operator');

/**
 * Returns the time up to which a host accepts stamps whatever the clocks show; 0 if no clock was set back.
 */
export function stampsAcceptedUpTo(state: State, host: HostId): Millis {
  const records = operators(state).flatMap((one) => hostBody(state, one)?.setBack ?? []);
  const agreed = records.filter(({ isAgreed }) => isAgreed).map(({ upTo }) => upTo);
  return Math.max(hostBody(state, host)?.setBack?.upTo ?? 0, ...agreed);
}

/**
 * Returns the `setBack` field for this host's record. A value that the clock has passed has no effect, so it
 * is not worth a write to remove it.
 */
export function clockSetBackForRecord(state: State, held: SetBack): SetBack {
  const { maxClockSkewMs } = state.config.tunables;
  const reached = hlcWall(state.meta.hlc);
  if (reached <= state.wall + maxClockSkewMs || !state.local.isReady) return held;
  if (!isClockConfirmed(state)) return undefined;
  // Each command raises the stamps a little.
  const current = held && reached - held.upTo < maxClockSkewMs / 2 ? held : undefined;
  return {
    upTo: current?.upTo ?? reached,
    isAgreed: current?.isAgreed || haveMostReached(state, reached - maxClockSkewMs),
  };
}

/** True if more than half of the clocks that this host knows, its own included, show its time. */
function isClockConfirmed(state: State): boolean {
  const offsets = [0, ...heardClocks(state).map(({ offsetMs }) => offsetMs)];
  const alike = offsets.filter((offsetMs) => Math.abs(offsetMs) <= state.config.tunables.maxClockSkewMs);
  return state.wall >= EARLIEST_VALID_WALL_MS && alike.length * 2 > offsets.length;
}

/** True if more than half of the operator hosts were set back from this time or a later one. */
function haveMostReached(state: State, time: Millis): boolean {
  const all = operators(state);
  const setBack = all.filter(
    (host) => host === state.self || (hostBody(state, host)?.setBack?.upTo ?? 0) >= time,
  );
  return setBack.length * 2 > all.length;
}
