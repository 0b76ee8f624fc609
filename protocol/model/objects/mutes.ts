/** Reads the mutes of problems and the dismissals of risks. */
import type { State } from '../../base/state.ts';
import { loadObjects } from './store.ts';
import { muteType } from './types/mute.ts';

/** Returns the end time of each mute or dismissal that is still in force, by `KIND:SUBJECT`. */
export const mutesOf = (state: State): Map<string, number> =>
  new Map(
    loadObjects(state, muteType).flatMap(({ name, value }) =>
      value && value.until > state.wall ? [[name, value.until]] : [],
    ),
  );
