/** Tells against which hosts a volume is fenced (rules D29, D30). */

import { FENCED_LABEL } from '../../base/formats/labels.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { hasTooOldHost } from '../../membership/verdict/level.ts';
import { liveHosts, presentHosts } from '../../membership/verdict/view.ts';
import { isRemovedHost } from '../../rows/records/merge.ts';
import { ownerBody } from '../../rows/records/table.ts';
import { volumeId } from '../../rows/records/volume.ts';
import { homeOf } from './home.ts';
import { usersOf } from './of-slot.ts';

/** Returns the successors of the volume's primary: the hosts in whose favour it has promised to pause its tasks. */
export function heirsAtHome(state: State, volume: string): HostId[] {
  const primary = homeOf(state, volume) ?? '';
  const heirs =
    ownerBody(state.table, 'standby', volumeId(volume), primary, primary)?.plan?.fence?.heirs ?? [];
  return heirs.filter((host) => !isRemovedHost(state.table, host));
}

export const seesMajority = (state: State): boolean =>
  2 * liveHosts(state).length > presentHosts(state).length;

/** True if the volume has a fence against this host, or is to get one: a new primary names its successors only after a while. */
export function isFencedAgainst(state: State, volume: string, host: HostId): boolean {
  if ((homeOf(state, volume) ?? host) === host) return false;
  if (heirsAtHome(state, volume).length > 0) return true;
  if (presentHosts(state).length < 3 || hasTooOldHost(state)) return false;
  const isAsked = usersOf(state, volume).some(({ spec }) => spec.Labels?.[FENCED_LABEL] !== undefined);
  return isAsked && state.gossip.members.get(host)?.role === 'operator';
}
