/** Takes a host with a new identity into its mesh, and out again if that fails. */

import { ownLimit, surplusText } from '../../../protocol/control/invites/list.ts';
import { type Identity, saveIdentity } from '../../base/keys/keys.ts';
import { delay, settledWithin } from '../../base/waiting.ts';
import { type Core, commandAt } from '../../loop/core.ts';
import { checkMembers } from './check.ts';
import { cutOffText, type Encrypting } from './encryption.ts';
import { type Joining, meetMembers } from './meet.ts';
import { JOIN_MS } from './patience.ts';

/** Timeout for members to confirm that this host has left. */
const WITHDRAW_MS = 5_000;
/** Time for that record to reach the neighbours before the links close. */
const FAREWELL_MS = 500;
/** Time for the certificates of hosts that join through other members at the same moment to arrive. */
const RIVALS_MS = 1_000;

/** Returns lines on members that were not reached. Throws one line if this host cannot work in the mesh. */
export async function getIn(
  member: Joining & Encrypting & { identity: Identity },
  addresses: string[],
  dataDir: string,
  force: boolean,
): Promise<string[]> {
  const deadline = performance.now() + JOIN_MS;
  await meetMembers(member, addresses, deadline);
  // The members know this host now. If its agent ends during the check, it must come back as the same host.
  saveIdentity(dataDir, member.identity);
  const { fault: unreached, notes } = await checkMembers(member, deadline);
  const fault = [unreached, await cutOffText(member)].filter(Boolean).join('; ') || null;
  if (member.loop.read(ownLimit) !== undefined) await delay(RIVALS_MS);
  const surplus = member.loop.read(surplusText);
  if (surplus !== null) throw new Error(surplus);
  if (fault === null) return notes;
  if (force) return [fault, ...notes];
  throw new Error(`${fault}; \`shoal join --force\` joins anyway`);
}

/** Tells the members that know this host that it has left. Otherwise they would list it as failed for ever. */
export async function withdraw({ loop }: Core): Promise<void> {
  if (loop.read((state) => state.gossip.peers.size === 0)) return;
  await settledWithin(commandAt({ loop }, { command: 'leave', force: true, withdrawn: true }), WITHDRAW_MS);
  await delay(FAREWELL_MS);
}
