/** Holds back the message that a host is back, until the other hosts can know that its incident is over (rule U6). */
import type { State } from '../../../base/state.ts';
import { neighboursOf } from '../../../membership/verdict/observers.ts';
import { isHeard } from '../../../membership/verdict/verdict.ts';
import { liveHosts } from '../../../membership/verdict/view.ts';
import { seesLiveMajority } from '../../../model/volumes/fenced.ts';
import { needsMajorityToResolve } from './delays.ts';
import type { Incident, JournalMessage } from './journal.ts';

/** Time for the journal to reach the neighbours. */
const SPREAD_MS = 500;

/** True if this host may have been cut off when the message was written. The others would then keep the incident open, and send nothing more. */
export function isRecoveryInDoubt(state: State, incidents: Incident[], told: JournalMessage): boolean {
  if (told.state !== 'resolved') return false;
  // A message may outlast its incident.
  const incident = incidents.find(({ id }) => id === told.incident);
  if (!told.troubles.some((problem) => needsMajorityToResolve(state, incident, problem))) return false;
  // Use the absolute difference, since the writer's clock may be ahead.
  const sinceSpreadMs = Math.abs(state.wall - told.at) - SPREAD_MS;
  const neighbours = neighboursOf(state).observed.filter((host) => liveHosts(state).includes(host));
  const unheard = neighbours.filter(
    (host) => !isHeard(state, state.membership.peers.get(host), sinceSpreadMs),
  );
  return unheard.length * 2 > neighbours.length || !seesLiveMajority(state);
}
