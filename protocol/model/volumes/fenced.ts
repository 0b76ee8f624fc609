/** Tells whether the fence of a volume would keep its primary from writing beside the new one after a failover by hand (rules D29, D30). */

import { FENCED_LABEL } from '../../base/formats/labels.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { hasTooOldHost } from '../../membership/verdict/level.ts';
import { hostName, hostState, liveHosts, presentHosts } from '../../membership/verdict/view.ts';
import { isRemovedHost } from '../../rows/records/merge.ts';
import { ownerBody } from '../../rows/records/table.ts';
import { volumeId } from '../../rows/records/volume.ts';
import { homeOf } from './home.ts';
import { isLostHome } from './lost.ts';
import { usersOf } from './of-slot.ts';

/** Returns the hosts for which the volume's primary has promised to pause. */
export function heirsAtHome(state: State, volume: string): HostId[] {
  const primary = homeOf(state, volume) ?? '';
  const heirs =
    ownerBody(state.table, 'standby', volumeId(volume), primary, primary)?.plan?.fence?.heirs ?? [];
  return heirs.filter((host) => !isRemovedHost(state.table, host));
}

export const seesMajority = (state: State): boolean =>
  2 * liveHosts(state).length > presentHosts(state).length;

/** True if the volume has a fence against this host, or is to get one: a new primary names its heirs only after a while. */
export function isFencedAgainst(state: State, volume: string, host: HostId): boolean {
  if ((homeOf(state, volume) ?? host) === host) return false;
  if (heirsAtHome(state, volume).length > 0) return true;
  if (presentHosts(state).length < 3 || hasTooOldHost(state)) return false;
  const isAsked = usersOf(state, volume).some(({ spec }) => spec.Labels?.[FENCED_LABEL] !== undefined);
  return isAsked && state.gossip.members.get(host)?.role === 'operator';
}

/** Returns why the primary of a fenced volume may go on writing after a failover to this host. Null: it cannot, or there is no fence. */
export function whyFenceFails(state: State, volume: string, host: HostId): string | null {
  const primary = homeOf(state, volume);
  if (primary === null || !isFencedAgainst(state, volume, host)) return null;
  const mayWrite = `${hostName(state, primary)} may still be writing, since`;
  if (!seesMajority(state))
    return `${mayWrite} ${hostName(state, state.self)} cannot reach a majority of the hosts`;
  // A live primary learns of the failover, and stops.
  if (liveHosts(state).includes(primary)) return null;
  const isLost =
    ['failed', 'left'].includes(hostState(state, primary)) || isRemovedHost(state.table, primary);
  if (!isLost) return `${mayWrite} its agent does not answer, and nothing else pauses its tasks`;
  if (heirsAtHome(state, volume).includes(host)) return null;
  return `${mayWrite} it has not confirmed that it will pause its tasks for ${hostName(state, host)}`;
}

/** Returns why `host` may not get older data of a fenced volume: beyond a partition, the primary keeps its lease and never hears of it. */
export function whySecondWriter(state: State, volume: string, host: HostId): string | null {
  const primary = homeOf(state, volume);
  if (primary === null || isLostHome(primary) || seesMajority(state)) return null;
  if (liveHosts(state).includes(primary) || !presentHosts(state).includes(primary)) return null;
  const why = whyFenceFails(state, volume, host);
  const removal = `\`shoal host rm ${hostName(state, primary)}\``;
  return (
    why &&
    `${volume} is fenced, and ${why}: reconnect the hosts, or run ${removal} if that host is gone for good`
  );
}
