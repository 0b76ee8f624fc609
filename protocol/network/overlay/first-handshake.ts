/** Tells whether the tunnel of a new host in an encrypted mesh has worked once (rule X10). */

import type { State } from '../../base/state.ts';
import { blockLeasesOf } from '../../model/leases.ts';
import type { LeaseBody } from '../../rows/records/lease.ts';
import { isMeshEncryptionOn } from './encrypted.ts';

/**
 * Returns what this host's lease should say. A handshake with another new host does not count, since both
 * may be behind one firewall.
 */
export function isStillUntried(state: State, own: LeaseBody | undefined): true | undefined {
  if ((own?.settled && !own.isUntried) || !isMeshEncryptionOn(state)) return undefined;
  const tried = [...blockLeasesOf(state).of.values()].filter(
    ({ host, isUntried }) => host !== state.self && !isUntried,
  );
  const hasGreeted = tried.some(({ block }) => state.network.up?.greeted?.includes(block));
  return tried.length === 0 || hasGreeted ? undefined : true;
}
