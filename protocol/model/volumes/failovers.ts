/** Groups the failovers of volumes into those of stacks (rules D27, D28). */
import type { State } from '../../base/state.ts';
import { secondText } from '../../base/words/volume-info.ts';
import { allAside, openVolumeFailovers, type Taken } from './aside.ts';
import { failoverNameOf } from './failover-name.ts';
import { lastFailover } from './home.ts';

/** The open failovers of one stack's volumes from one host. */
export interface Failover {
  id: string;
  stack: string;
  from: string;
  takeovers: Taken[];
}

export const stackOfFailover = (state: State, { stack, volume }: Taken): string =>
  stack ?? failoverNameOf(state, volume);

export function openFailovers(state: State): Failover[] {
  const all = new Map<string, Failover>();
  for (const taken of openVolumeFailovers(state)) {
    const stack = stackOfFailover(state, taken);
    const id = `${stack}/${taken.fromId}`;
    const failover = all.get(id) ?? { id, stack, from: taken.from, takeovers: [] };
    failover.takeovers.push(taken);
    all.set(id, failover);
  }
  return [...all.values()];
}

/** Only the last failover of a volume can be undone, and an undo cannot: a repeated command must not swap the data again. */
export const isUndoable = (state: State, { volume, stamp, isUndo }: Taken): boolean =>
  !isUndo && stamp === lastFailover(state, volume);

/** Returns the moment of the oldest data that these failovers have brought, or null if that is not known. */
export function oldestData(volumeFailovers: readonly Taken[]): number | null {
  const known = volumeFailovers.flatMap(({ since }) => since ?? []);
  return known.length === volumeFailovers.length ? Math.min(...known) : null;
}

/** Warns if a standby taken at `since` may have the data that a restore between `since` and `until` has replaced. */
export function lostRestoreWarnings(
  state: State,
  copies: readonly { volume: string; since: number; until: number }[],
): string[] {
  const lost = allAside(state)
    .filter(({ kind }) => kind === 'restore')
    .filter(({ of, at }) =>
      copies.some(({ volume, since, until }) => volume === of && since < at && at <= until),
    );
  if (lost.length === 0) return [];
  const last = secondText(Math.max(...lost.map(({ at }) => at)));
  return [
    `the standby copy may still have the data that the restore of ${last} replaced, so check the data after the failover, and restore again if so`,
  ];
}

/** Describes the lost writes of these failovers: one span for each gap, the oldest first, rounded outwards to whole seconds. */
export function lostWritesText(volumeFailovers: readonly Taken[]): string {
  const gaps: { since: number | null; end: number }[] = [];
  for (const { since, until, aside } of volumeFailovers.toSorted(
    (a, b) => (a.since ?? -1) - (b.since ?? -1),
  )) {
    const end = Math.max(since ?? 0, aside?.at ?? until ?? 0) + 999;
    const last = gaps.at(-1);
    if (last && (since ?? 0) <= last.end) last.end = Math.max(last.end, end);
    else gaps.push({ since, end });
  }
  const startText = (since: number | null) => (since === null ? 'its last standby copy' : secondText(since));
  return gaps
    .map(({ since, end }) => `the writes from ${startText(since)} to ${secondText(end)}`)
    .join(' and ');
}
