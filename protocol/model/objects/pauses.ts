/** Reads the pauses of alert targets. */
import type { State } from '../../base/state.ts';
import { read } from './store.ts';
import { alertPause } from './types/alert-pause.ts';

/** Returns the end of the target's latest pause, also if that is past; 0 if it has had none. */
export const pauseEndOf = (state: State, name: string): number => read(state, alertPause, name)?.until ?? 0;

/** Returns null unless the target is paused now. */
export function pausedUntil(state: State, name: string): number | null {
  const end = pauseEndOf(state, name);
  return end > state.wall ? end : null;
}
