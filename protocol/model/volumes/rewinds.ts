/**
 * Records the rewinds of a volume: each restore, undo and revert. They tell which periods of its past a
 * person has discarded (rule G12).
 */

import { hashText } from '../../base/random.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { loadObject, saveObject } from '../objects/store.ts';
import { type DataRewind, dataRewindsType, MAX_DATA_REWINDS } from '../objects/types/data-returns.ts';

/** The path of a bind mount is not a valid name for an object. */
const nameOf = (volume: string): string => hashText(volume, 16);

export const dataRewindsOf = (state: State, volume: string): DataRewind[] =>
  loadObject(state, dataRewindsType, nameOf(volume)) ?? [];

/** 0: the volume has never been rewound. */
export const lastRewindAt = (state: State, volume: string): Millis =>
  dataRewindsOf(state, volume).at(-1)?.at ?? 0;

export function recordDataRewind(
  state: State,
  volume: string,
  { since, at, dataAt = since }: DataRewind,
): void {
  const all = [
    ...dataRewindsOf(state, volume),
    { since: Math.ceil(since), at: Math.ceil(at), dataAt: Math.floor(dataAt) },
  ];
  saveObject(state, dataRewindsType, nameOf(volume), all.slice(-MAX_DATA_REWINDS));
}

/** True if the present data does not descend from the data of this moment. */
export function isDiscardedByRewind(returns: readonly DataRewind[], moment: Millis): boolean {
  let reached = Number.POSITIVE_INFINITY;
  for (const { since, at } of returns.toReversed()) {
    // A later rewind has gone back to a time before this one, and so has undone it.
    if (at >= reached) continue;
    if (since < moment && moment < at) return true;
    reached = since;
  }
  return false;
}
