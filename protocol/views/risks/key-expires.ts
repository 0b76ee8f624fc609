/** The risk that a user's key is about to expire, or has expired. */
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { knownUsers } from '../../model/objects/users.ts';
import { scheduleNow } from '../../model/schedules/ticks.ts';

/** A key that has been expired for longer than this was meant to end. */
const NOTICE_MS = 14 * 86_400_000;

export const sshKeyExpiryRisk = {
  subjects: (state: State): string[] =>
    knownUsers(state).flatMap(({ name, until }) =>
      until !== null && Math.abs(until - scheduleNow(state)) < NOTICE_MS ? name : [],
    ),
  text: (users: string): string => `the SSH key of ${users} expires within two weeks, or has just expired`,
  fix: ([user = '']: string[]): string => shoalCommand('user', 'update', user, '--expires', '180d'),
};
