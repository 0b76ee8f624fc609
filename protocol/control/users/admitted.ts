/** Tells whom this host admits now (rule A6). */

import type { State } from '../../base/state.ts';
import { type KnownUser, knownUsers } from '../../model/objects/users.ts';
import { scheduleNow } from '../../model/schedules/ticks.ts';

export const usersAllowedNow = (state: State): KnownUser[] =>
  state.identity.role === 'operator'
    ? knownUsers(state).filter(({ until }) => until === null || scheduleNow(state) < until)
    : [];
