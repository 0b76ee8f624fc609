/** Reads the pauses of alert targets. */
import type { State } from '../../base/state.ts';
import { loadObject } from './store.ts';
import { alertPauseType } from './types/alert-pause.ts';

/** Returns the end of the target's latest pause, also if that is past; 0 if it has had none. */
export const alertPauseEndOf = (state: State, name: string): number =>
  loadObject(state, alertPauseType, name)?.until ?? 0;

/** Returns null unless the target is paused now. */
export function alertsPausedUntil(state: State, name: string): number | null {
  const end = alertPauseEndOf(state, name);
  return end > state.wall ? end : null;
}
