/** Reads from the rows which hosts have standby copies of a volume, and what a failover would give up. */

import type { HostId } from '../../base/identity.ts';
import { type Slot, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { isStandbyWaiting } from '../../base/words/older.ts';
import { isLostHost } from '../../membership/verdict/lost.ts';
import { isShuttingDown } from '../../membership/verdict/shutdown.ts';
import {
  hostBody,
  hostName,
  hostState,
  isDrained,
  liveHosts,
  presentHosts,
} from '../../membership/verdict/view.ts';
import { isRemovedHost } from '../../rows/records/merge.ts';
import type { StandbyBody, StandbyPlan, StandbyRecord } from '../../rows/records/standby.ts';
import { bodyByOrigin, entriesOf } from '../../rows/records/table.ts';
import { volumeRowId } from '../../rows/records/volume.ts';
import { formatDuration } from '../../rows/trust/certificate.ts';
import { colocatedSlots } from '../services/groups.ts';
import { failoverCommand } from './failover-name.ts';
import { whyTwoWriters } from './handover.ts';
import { copiesOf, lastFailoverStamp, volumeHome } from './home.ts';
import { latestHomeRow } from './home-row.ts';
import { slotVolumes } from './of-slot.ts';
import { dataRewindsOf } from './rewinds.ts';

export const standbyRow = ({ table }: State, volume: string, host: HostId): StandbyBody | undefined =>
  bodyByOrigin(table, 'standby', volumeRowId(volume), host, host);

/** Returns the standby hosts that the volume's home has chosen. */
export function standbyPlan(state: State, volume: string): StandbyPlan | null {
  const home = volumeHome(state, volume);
  return (home !== null && standbyRow(state, volume, home)?.plan) || null;
}

/** The times of the complete standbys, by host and volume, as their hosts have just reported them. */
export type StandbySyncTimes = ReadonlyMap<HostId, ReadonlyMap<string, Millis>>;

export interface KnownStandby extends StandbyRecord {
  host: HostId;
  /** the time span of the writes that a failover would lose; 0 only for a final standby */
  lostMs: Millis;
  /** it has every write, as far as this host has heard from the primary (rule D40) */
  isFinal: boolean;
}

/**
 * Returns the primary's final mark if that is still valid. A primary that has started again may be writing,
 * although none of its rows arrive. A drained one starts no task (rule D41).
 */
function validMark(state: State, volume: string, primary: HostId): number | undefined {
  const mark = standbyRow(state, volume, primary)?.finalMark;
  if (mark === undefined || isDrained(state, primary)) return mark;
  const heard = state.membership.peers.get(primary)?.heardIncarnation ?? 0;
  const hasStarted = heard > (hostBody(state, primary)?.incarnation ?? 0);
  return isShuttingDown(state, primary) && !hasStarted ? mark : undefined;
}

/** Lists the whole standbys on members of the mesh, the youngest first. */
export function standbysOf(state: State, volume: string): KnownStandby[] {
  const home = volumeHome(state, volume);
  // A standby's row may be from before a removal. No volume fails over by itself from a removed host, or
  // among two hosts.
  const isManual = presentHosts(state).length < 3 || isRemovedHost(state.table, home ?? '');
  const known = entriesOf(state.table, 'standby', volumeRowId(volume)).flatMap(({ row, body: { held } }) => {
    const host = row.origin;
    if (!held || isRemovedHost(state.table, host) || hostState(state, host) === 'left') return [];
    // The row of a standby host that is away tells nothing about the time since.
    const isHeard = liveHosts(state).includes(host);
    const isValid = isHeard && (held.isCurrent || (home !== null && isLostHost(state, home)));
    const lostMs = (isValid ? held.lostMs : null) ?? Math.ceil(Math.abs(state.wall - held.takenAt));
    const mark = held.from === home ? validMark(state, volume, home) : undefined;
    const isFinal = mark !== undefined && mark === held.finalMark;
    return {
      ...held,
      ...(isManual && { waits: null, isDue: false }),
      host,
      isFinal,
      lostMs: isFinal ? 0 : Math.max(1, lostMs),
    };
  });
  return known.sort((a, b) => a.lostMs - b.lostMs || (a.host < b.host ? -1 : 1));
}

/**
 * True for a standby with writes that the volume's last undo or revert has given up: it was not made from the
 * copy that came back (rule F7).
 */
export function hasDiscardedWrites(
  state: State,
  volume: string,
  { from, line, takenAt }: StandbyRecord,
): boolean {
  const home = latestHomeRow(state.table, volume);
  if (home?.fromAside === undefined || takenAt <= (dataRewindsOf(state, volume).at(-1)?.since ?? 0))
    return false;
  const source = copiesOf(state, volume).find(({ row }) => row.group === from)?.body;
  return from !== home.host || source?.takeover !== lastFailoverStamp(state, volume) || line < source.since;
}

/**
 * Returns the standby that a failover should use: the youngest one on a live host, and if possible on one
 * that can start the tasks under the fence.
 */
export function bestStandby(state: State, volume: string): KnownStandby | null {
  const home = volumeHome(state, volume);
  const live = standbysOf(state, volume).filter(
    ({ host }) => host !== home && liveHosts(state).includes(host),
  );
  const fit = live.filter(({ host, fault }) => !isDrained(state, host) && !fault);
  return fit.find(({ host }) => whyTwoWriters(state, [volume], host) === null) ?? fit[0] ?? live[0] ?? null;
}

/**
 * Returns a volume with a standby among those that a task, or a co-located one, has on a host that is to be
 * replaced.
 */
export const volumeToFailOver = (state: State, slot: Slot): string | undefined =>
  colocatedSlots(state, slot)
    .flatMap((one) => {
      const service = state.services.get(slotService(one));
      return service ? slotVolumes(state, service, one) : [];
    })
    .find(({ name }) => bestStandby(state, name) !== null)?.name;

/**
 * Says which writes a failover gives up. A failed primary may only be cut off, so nobody knows its later
 * writes.
 */
export function lostWritesText(state: State, volume: string, lostMs: Millis): string {
  if (lostMs === 0) return 'no writes';
  const home = volumeHome(state, volume);
  const span = lostMs < 300_000 ? `${Math.ceil(lostMs / 1_000)} s` : formatDuration(lostMs + 30_000);
  const before = home !== null && isLostHost(state, home) ? ` before ${hostName(state, home)} was lost` : '';
  return `at most the last ${span} of writes${before}`;
}

/** True if the volume will fail over to this standby automatically. */
export const willAutoFailOver = ({ waits, isDue }: KnownStandby): boolean =>
  isDue ?? isStandbyWaiting(waits ?? '');

/**
 * Names the command that fails over, and what it gives up, unless that could give two writers (rule D30).
 * Null: no live host has a standby.
 */
export function failoverAdvice(state: State, volume: string): string | null {
  const best = bestStandby(state, volume);
  if (!best) return null;
  const standbyHost = hostName(state, best.host);
  const unsafe = whyTwoWriters(state, [volume], best.host);
  if (unsafe !== null) return `${standbyHost} has a standby copy, but ${unsafe}`;
  const command = `\`${failoverCommand(state, volume)}\``;
  const loses = `loses ${lostWritesText(state, volume, best.lostMs)}`;
  if (willAutoFailOver(best))
    return `${standbyHost} will take over by itself, but ${best.waits}: wait, or run ${command}; either way that ${loses}`;
  const { waits } = best;
  const fault = best.fault && best.fault !== waits ? `; but ${best.fault}` : '';
  const auto = waits === null ? '' : `; the automatic failover is waiting, since ${waits}`;
  return `${command} fails over to the standby copy on ${standbyHost}, and ${loses}${fault}${auto}`;
}
