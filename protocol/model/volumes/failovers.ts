/** Groups the failovers of volumes into those of stacks (rules D27, D28). */
import type { State } from '../../base/state.ts';
import { formatUtc } from '../../base/words/volume-info.ts';
import { type FailoverWithAside, openVolumeFailovers, setAsideVolumes } from './aside.ts';
import { failoverArgOfVolume } from './failover-name.ts';
import { lastFailoverStamp } from './home.ts';

/** The open failovers of one stack's volumes from one host. */
export interface StackFailover {
  id: string;
  stack: string;
  from: string;
  takeovers: FailoverWithAside[];
}

export const stackOfFailover = (state: State, { stack, volume }: FailoverWithAside): string =>
  stack ?? failoverArgOfVolume(state, volume);

export function openStackFailovers(state: State): StackFailover[] {
  const all = new Map<string, StackFailover>();
  for (const taken of openVolumeFailovers(state)) {
    const stack = stackOfFailover(state, taken);
    const id = `${stack}/${taken.fromId}`;
    const failover = all.get(id) ?? { id, stack, from: taken.from, takeovers: [] };
    failover.takeovers.push(taken);
    all.set(id, failover);
  }
  return [...all.values()];
}

/**
 * Only the last failover of a volume can be undone, and an undo cannot: a repeated command must not swap the
 * data again.
 */
export const isFailoverUndoable = (state: State, { volume, stamp, isUndo }: FailoverWithAside): boolean =>
  !isUndo && stamp === lastFailoverStamp(state, volume);

/** Returns the moment of the oldest data that these failovers have brought, or null if that is not known. */
export function oldestFailoverDataAt(volumeFailovers: readonly FailoverWithAside[]): number | null {
  const known = volumeFailovers.flatMap(({ since }) => since ?? []);
  return known.length === volumeFailovers.length ? Math.min(...known) : null;
}

/**
 * Warns if a standby taken at `since` may have the data that a restore between `since` and `until` has
 * replaced.
 */
export function undoneRestoreWarnings(
  state: State,
  copies: readonly { volume: string; since: number; until: number }[],
): string[] {
  const lost = setAsideVolumes(state)
    .filter(({ kind }) => kind === 'restore')
    .filter(({ of, at }) =>
      copies.some(({ volume, since, until }) => volume === of && since < at && at <= until),
    );
  if (lost.length === 0) return [];
  const last = formatUtc(Math.max(...lost.map(({ at }) => at)));
  return [
    `the standby copy may still have the data that the restore of ${last} replaced, so check the data after the failover, and restore again if so`,
  ];
}

/**
 * Describes the lost writes of these failovers: one span for each gap, the oldest first, rounded outwards to
 * whole seconds.
 */
export function describeLostWrites(volumeFailovers: readonly FailoverWithAside[]): string {
  const gaps: { since: number | null; end: number }[] = [];
  for (const { since, until, aside } of volumeFailovers.toSorted(
    (a, b) => (a.since ?? -1) - (b.since ?? -1),
  )) {
    const end = Math.max(since ?? 0, aside?.at ?? until ?? 0) + 999;
    const last = gaps.at(-1);
    if (last && (since ?? 0) <= last.end) last.end = Math.max(last.end, end);
    else gaps.push({ since, end });
  }
  const startText = (since: number | null) => (since === null ? 'its last standby copy' : formatUtc(since));
  return gaps
    .map(({ since, end }) => `the writes from ${startText(since)} to ${formatUtc(end)}`)
    .join(' and ');
}
