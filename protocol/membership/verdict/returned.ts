/**
 * Finds accusations that may only tell of a partition that has healed: their writers have just come back from
 * a failure, and the accused host has not answered yet (rule V39).
 */
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import type { VoteBody } from '../../rows/records/alert.ts';
import { currentObservers } from './observers.ts';
import { dialAddressOf } from './reachability.ts';
import type { PeerState } from './state.ts';

/** Time that even overloaded hosts need at most to exchange accusations and answers after a heal. */
const LATELY_MS = 60_000;

type Votes = ReadonlyMap<HostId, VoteBody>;

const isLately = ({ now }: State, at: Millis | undefined): boolean =>
  at !== undefined && now - at < LATELY_MS;

const missingObservers = (state: State, host: HostId, votes: Votes): HostId[] =>
  currentObservers(state, host).filter((by) => votes.get(by)?.says === 'unreachable');

/** Returns the observers that have lately come back, and accuse the host as unreachable. */
export const returnedAccusers = (state: State, host: HostId, votes: Votes): HostId[] =>
  missingObservers(state, host, votes).filter((by) =>
    isLately(state, state.membership.peers.get(by)?.returnedAt),
  );

/**
 * True if the accusations need not wait for this host's own watch: an observer that was never away agrees,
 * the host has failed already, it has itself come back or refuted lately, or no way leads to it from here.
 */
export const isAccusedInEarnest = (state: State, host: HostId, peer: PeerState, votes: Votes): boolean =>
  peer.failedIncarnation !== null ||
  isLately(state, Math.max(peer.returnedAt, peer.renewedAt)) ||
  dialAddressOf(state, host) === undefined ||
  missingObservers(state, host, votes).length > returnedAccusers(state, host, votes).length;
