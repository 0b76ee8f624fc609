/**
 * The standby host's part: decides which syncs may change a standby and when it is no longer needed, and
 * reports its age.
 */

import type { LocalStandby } from '../../base/contract/standby.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { MAX_DATE_MS, type Millis } from '../../base/time.ts';
import { clockOffset, heardClocks } from '../../membership/verdict/clocks.ts';
import { isLostHost } from '../../membership/verdict/lost.ts';
import { hostName, hostState, liveHosts } from '../../membership/verdict/view.ts';
import { copiesOf, volumeHome } from '../../model/volumes/home.ts';
import { latestHomeRow } from '../../model/volumes/home-row.ts';
import { standbyPlan, standbyRow, standbysOf } from '../../model/volumes/standbys.ts';
import type { StandbyRecord } from '../../rows/records/standby.ts';
import { pullStandbyImages } from './images.ts';
import { isTaskHealthyOn, primaryCopyOf, standbyLateAfterMs, volumeLineage, volumeSetOf } from './sets.ts';
import { writeStandbyRow } from './write.ts';

/** Two measurements of the lost time that differ by less count as equal. */
const SAME_LOSS_MS = 2_000;

const isPlanned = (state: State, volume: string, host = state.self): boolean =>
  standbyPlan(state, volume)?.keepers.includes(host) === true;

/**
 * True if the data in use has all that this standby has: it is the same copy, or was moved from it (rule F6).
 */
function isCovered(state: State, { volume, from, line, newFolder }: LocalStandby): boolean {
  const source = primaryCopyOf(state, volume);
  // An empty folder may only mean that its disk is not mounted yet, so the standby stays. The agent refuses
  // syncs from it.
  if (source?.host === from) return source.since <= line && newFolder !== 'filled';
  if (newFolder) return false;
  const left = copiesOf(state, volume).find(({ row }) => row.group === from);
  const isMoved = source !== null && latestHomeRow(state.table, volume)?.movedFrom === from;
  return isMoved && left !== undefined && left.body.since <= line;
}

/** True for a standby that an earlier failover has outdated, or whose data an undo has given up (rule F6). */
export function isStandbySuperseded(state: State, volume: string, host: HostId): boolean {
  const held = standbyRow(state, volume, host)?.held;
  if (!held || isCovered(state, { volume, ...held })) return false;
  const isUndone = latestHomeRow(state.table, volume)?.fromAside !== undefined;
  // Until the undo is carried out, this may be the only copy that is within reach.
  if (primaryCopyOf(state, volume) === null) return isUndone && liveHosts(state).includes(held.from);
  return isUndone || isPlanned(state, volume, host);
}

/** True if tasks work with the data, and it has the copies that it should have without this host's. */
function isSurplus(state: State, volume: string, primary: HostId): boolean {
  const { users, settings } = volumeSetOf(state, volume);
  if (!users.some(({ slot }) => isTaskHealthyOn(state, slot, primary))) return false;
  const standbyHosts = standbyPlan(state, volume)?.keepers ?? [];
  const current = standbysOf(state, volume).filter(
    ({ host, from, isCurrent }) => isCurrent && from === primary && liveHosts(state).includes(host),
  );
  return (
    !settings ||
    (standbyHosts.length > 0 && standbyHosts.every((one) => current.some(({ host }) => host === one)))
  );
}

/**
 * Decides whether a standby becomes a volume, since it may be the last copy of its data, or is deleted. Null:
 * it stays.
 */
export function standbyDisposal(state: State, held: LocalStandby): 'keep' | 'discard' | null {
  const { volume } = held;
  if (volumeHome(state, volume) === null) return latestHomeRow(state.table, volume) ? 'keep' : null;
  const source = primaryCopyOf(state, volume);
  if (!source) return null;
  if (isPlanned(state, volume)) return isCovered(state, held) ? null : 'keep';
  if (!isSurplus(state, volume, source.host)) return null;
  return isCovered(state, held) && !held.newFolder ? 'discard' : 'keep';
}

/** True if syncs of the volume's home may change what this host has. */
function isOpen(state: State, volume: string): boolean {
  const { held, actions } = state.standbys;
  const copy = held?.get(volume);
  const isBusy = [...actions.values()].some(
    (action) => (action.do === 'keep' || action.do === 'discard') && action.volume === volume,
  );
  return held !== null && !isBusy && isPlanned(state, volume) && (!copy || isCovered(state, copy));
}

/**
 * Returns why this host takes no sync with these volumes, or null. Ask before a sync, and again before it
 * replaces the standby.
 */
export function whySyncRefused(
  state: State,
  from: HostId,
  volumes: readonly string[],
  line: number,
): string | null {
  const [here, there] = [hostName(state, state.self), hostName(state, from)];
  const foreign = volumes.find((volume) => primaryCopyOf(state, volume)?.host !== from);
  if (foreign !== undefined) return `${there} does not have the data of ${foreign}, as far as ${here} knows`;
  const isReady = line === volumeLineage(state, volumes) && volumes.every((volume) => isOpen(state, volume));
  return isReady ? null : `${here} is not ready to keep a standby of ${volumes.join(', ')}`;
}

/** Returns the age of a copy by the clock that has dated it, if this host hears that clock. */
export function standbyAgeMs(
  state: State,
  { from, takenAt }: Pick<LocalStandby, 'from' | 'takenAt'>,
): Millis {
  const peer = state.membership.peers.get(from);
  const ageMs = Math.abs(state.wall + ((peer && clockOffset(state, peer)) ?? 0) - takenAt);
  if (peer?.state !== 'alive' || heardClocks(state).some(({ host }) => host === from)) return ageMs;
  // The primary is no neighbour any more, so its clock may have been corrected since it was last heard.
  return Math.min(ageMs, Math.abs(state.wall - takenAt));
}

/**
 * Returns the time from the copy to the loss of its primary. While this host was cut off, the primary may
 * have served on (rule F7).
 */
function lossOf(
  state: State,
  copy: LocalStandby,
  primary: HostId,
  before: StandbyRecord | null,
): Millis | null {
  const earlier = before?.takenAt === copy.takenAt && !before.isCurrent ? before.lostMs : null;
  const peer = state.membership.peers.get(primary);
  if (!peer || hostState(state, primary) !== 'failed') return earlier ?? Math.ceil(standbyAgeMs(state, copy));
  const lostAt = Math.max(peer.stateSince, state.standbys.majority.since ?? peer.stateSince);
  const lostMs = Math.ceil(Math.max(0, standbyAgeMs(state, copy) - (state.now - lostAt)));
  return earlier !== null && Math.abs(earlier - lostMs) < SAME_LOSS_MS ? earlier : lostMs;
}

/** Describes a standby so that its row stays the same while syncs come in time (rule F3). */
function describe(
  state: State,
  copy: LocalStandby,
  before: StandbyRecord | null,
): Omit<StandbyRecord, 'fault'> {
  const { volume, from, line, takenAt, finalMark } = copy;
  const exact = {
    from,
    line,
    takenAt,
    finalMark,
    isCurrent: false,
    lostMs: null,
    waits: null,
    isDue: undefined,
  };
  const home = volumeHome(state, volume);
  if (home !== null && isLostHost(state, home))
    return {
      ...exact,
      lostMs: lossOf(state, copy, home, before),
      ...state.standbys.refusals.get(volume),
    };
  const plan = standbyPlan(state, volume);
  const isFollowed = plan?.keepers.includes(state.self) && from === home && isCovered(state, copy);
  if (!plan || !isFollowed || standbyAgeMs(state, copy) >= standbyLateAfterMs(plan.everyMs)) return exact;
  const isSame =
    before?.isCurrent && before.from === from && before.line === line && before.finalMark === finalMark;
  return {
    ...exact,
    takenAt: isSame ? before.takenAt : takenAt,
    isCurrent: true,
    lostMs: standbyLateAfterMs(plan.everyMs),
  };
}

/** Writes what this host keeps of a volume, and whether it is ready for syncs. */
export function reportStandby(state: State, volume: string): void {
  const { held } = state.standbys;
  const own = standbyRow(state, volume, state.self);
  const before = own?.held ?? null;
  // Until the agent has listed its copies, use the row's own data. Otherwise the row could stay current for
  // ever.
  const copy = held ? held.get(volume) : before && { volume, ...before };
  const accepts = isOpen(state, volume) ? (primaryCopyOf(state, volume)?.since ?? null) : null;
  const fault = accepts !== null || copy ? pullStandbyImages(state, volume) : undefined;
  writeStandbyRow(state, volume, {
    accepts,
    held: copy ? { ...describe(state, copy, before), fault } : null,
  });
}

/** Records the agent's list of all complete standbys on this host. */
export function noteStoredStandbys(state: State, copies: readonly LocalStandby[]): void {
  const time = (ms: number): number => Math.min(MAX_DATE_MS, Math.max(0, Math.floor(ms)));
  const isLost = [...(state.standbys.held?.keys() ?? [])].some(
    (one) => !copies.some(({ volume }) => volume === one),
  );
  // Docker's prune, which deletes standbys, deletes their images too.
  if (isLost) state.standbys.pulls.clear();
  state.standbys.held = new Map(
    copies.map((copy) => [copy.volume, { ...copy, line: time(copy.line), takenAt: time(copy.takenAt) }]),
  );
}
