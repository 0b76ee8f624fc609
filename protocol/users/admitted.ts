/** Tells whom this host admits now (rule A6). */
import { type KnownUser, knownUsers } from '../objects/users.ts';
import { jobTime } from '../schedules/ticks.ts';
import type { State } from '../state.ts';

export const admittedUsers = (state: State): KnownUser[] =>
  state.identity.role === 'operator'
    ? knownUsers(state).filter(({ until }) => until === null || jobTime(state) < until)
    : [];
