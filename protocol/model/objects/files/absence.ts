/** Finds the versions that no absent host can know of (rule O3). */

import type { State } from '../../../base/state.ts';
import { hlcOfStamp } from '../../../base/time.ts';
import { hostState, membershipView } from '../../../membership/verdict/view.ts';
import { objectHeader } from '../headers.ts';

/** Notes when a host last came or went. Called once a second. */
export function noteHostPresenceChange(state: State): void {
  const hosts = membershipView(state)
    .notAlive.map((host) => `${host} ${hostState(state, host)}`)
    .join();
  if (hosts !== state.absence?.hosts) state.absence = { hosts, since: state.meta.hlc };
}

/**
 * True if this host wrote the version after a host last came or went. Only its own stamps show that exactly.
 */
export const isFileNewToAbsentHosts = ({ table, absence, self }: State, id: string): boolean =>
  absence !== null && hlcOfStamp(id) > absence.since && objectHeader(table, id)?.row.origin === self;
