/**
 * Lists the users that have not been removed. A removal also ends the older objects of that name which the
 * removing host did not know (rule A6).
 */
import type { State } from '../../base/state.ts';
import type { Hlc } from '../../base/time.ts';
import { loadObjects, objectsNamed } from './store.ts';
import { meshUserType, removedUserType, type StoredUser } from './types/user.ts';

export type KnownUser = StoredUser & { name: string; stamp: Hlc };

/** The newest comes first. Expired users are listed too. */
export const knownUsers = (state: State): KnownUser[] =>
  loadObjects(state, meshUserType).flatMap(({ name, stamp, value }) =>
    value && stamp > (objectsNamed(state, removedUserType, name)[0]?.stamp ?? 0)
      ? { ...value, name, stamp }
      : [],
  );
