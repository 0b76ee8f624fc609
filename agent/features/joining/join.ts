/** Takes a host with a new identity into its mesh, and out again if that fails. */

import { ownInviteUseLimit, whyLostInviteRace } from '../../../protocol/control/invites/list.ts';
import { isInviteRevoked } from '../../../protocol/control/invites/records.ts';
import { inviteUsesOfMember } from '../../../protocol/control/invites/uses.ts';
import {
  secondNatSiteError,
  unreachableHostAdvice,
} from '../../../protocol/membership/verdict/behind-nat.ts';
import { siteOf } from '../../../protocol/membership/verdict/sites.ts';
import { type Identity, saveIdentity } from '../../base/keys/keys.ts';
import type { Settings } from '../../base/settings.ts';
import { delay, settledWithin, until } from '../../base/waiting.ts';
import { resolveSeeds } from '../../drivers/mesh/seeds.ts';
import { type Core, submitCommand } from '../../loop/core.ts';
import { canBeDialledBack, type DialBackContext } from './call-back.ts';
import { checkMemberLinks } from './check.ts';
import { type EncryptionContext, encryptForSite, whyCannotJoinEncrypted } from './encryption.ts';
import { isPendingIdentity } from './invite-file.ts';
import { contactMembers, InviteRefused, type JoinContext, reconnectToMembers } from './meet.ts';
import { JOIN_TIMEOUT_MS } from './timeouts.ts';

/** Timeout for members to confirm that this host has left. */
const WITHDRAW_MS = 5_000;
/** Time for the record that this host has left to reach the neighbours, before the links close. */
const FAREWELL_MS = 500;
/** Time for the certificates of hosts that join through other members at the same moment to arrive. */
const RIVALS_MS = 1_000;
/** Timeout for the members' rows, which tell their sites. */
const ROWS_MS = 5_000;
const LOOK_MS = 20;
const CALL_BACK_TRIES = 3;
const CALL_BACK_PAUSE_MS = 300;

/**
 * Returns notes on members that were not reached. Throws a one-line error if this host cannot work in the
 * mesh.
 */
export async function performJoin(
  member: JoinContext & EncryptionContext & DialBackContext & { identity: Identity },
  addresses: string[],
  { dataDir, seeds }: Pick<Settings, 'dataDir' | 'seeds'>,
  force: boolean,
): Promise<string[]> {
  const deadline = performance.now() + JOIN_TIMEOUT_MS;
  await contactMembers(member, addresses, await resolveSeeds(seeds), deadline);
  // The members know this host now. If its agent ends during the check, it must come back as the same host.
  // An unattended join keeps its key anyway, and must repeat the checks then (rule T15).
  const isRetried = isPendingIdentity(dataDir, member.identity);
  if (!isRetried) saveIdentity(dataDir, member.identity);
  await until(() => member.loop.read(({ gossip }) => gossip.synced), { everyMs: LOOK_MS, forMs: ROWS_MS });
  checkRevoked(member);
  checkSite(member, force);
  const natNotes = await findNat(member);
  const { fault: unreached, notes } = await checkMemberLinks(member, deadline);
  // More rows may have come, and this host may have given up its public address.
  checkSite(member, force, natNotes);
  const fault = [unreached, await whyCannotJoinEncrypted(member)].filter(Boolean).join('; ') || null;
  if (member.loop.read(ownInviteUseLimit) !== undefined) await delay(RIVALS_MS);
  checkRevoked(member);
  const surplus = member.loop.read(whyLostInviteRace);
  if (surplus !== null) throw new InviteRefused(surplus);
  if (fault !== null && !force) throw new Error(`${fault}; \`shoal join --force\` joins anyway`);
  await encryptForSite(member);
  if (isRetried) saveIdentity(dataDir, member.identity);
  return [...(fault === null ? [] : [fault]), ...notes, ...natNotes];
}

/** Members that know this host's key from an earlier attempt may not check its invite again (rule T15). */
function checkRevoked({ loop }: Core): void {
  const [use] = loop.read((state) => inviteUsesOfMember(state, state.self));
  if (use && loop.read((state) => isInviteRevoked(state, use.invite)))
    throw new InviteRefused('the invite was revoked: ask for a new one (shoal invite)');
}

/** Throws a one-line error if the mesh cannot have a host at this site (rules T13, T14). */
function checkSite({ loop }: Core, force: boolean, findings: string[] = []): void {
  const hasSite = loop.read((state) => siteOf(state, state.self)) !== '';
  if (force && !hasSite) return;
  const fault = loop.read(secondNatSiteError);
  if (fault !== null) throw new Error([...findings, fault].join('; '));
}

/** Returns a line if no member can connect to this host, although they have to. */
async function findNat(member: DialBackContext): Promise<string[]> {
  const { loop, address } = member;
  let isReached: boolean | undefined;
  // A member can answer once it has this host's record.
  for (let tries = 0; isReached === undefined && tries < CALL_BACK_TRIES; tries++) {
    await delay(tries * CALL_BACK_PAUSE_MS);
    isReached = await canBeDialledBack(member);
  }
  if (isReached !== false) return [];
  const { publicAddress, port } = loop.read(({ facts }) => facts);
  if (publicAddress && loop.read((state) => siteOf(state, state.self))) {
    address.forgetPublic();
    await until(() => loop.read(({ facts }) => !facts.publicAddress), { everyMs: LOOK_MS, forMs: ROWS_MS });
    return [
      `no host can connect to ${publicAddress}:${port}, so that does not count as this host's public address`,
    ];
  }
  loop.post({ kind: 'reach', facts: { noCallBack: true } });
  const advice = loop.read((state) => unreachableHostAdvice(state, state.self));
  return [`other hosts cannot connect to this host, so it works only in part: ${advice}`];
}

/**
 * Tells the members that know this host that it has left. Otherwise they would list it as failed for ever.
 */
export async function withdrawJoin(member: JoinContext, addresses: string[]): Promise<void> {
  const { loop } = member;
  await reconnectToMembers(member, addresses);
  if (loop.read((state) => state.gossip.peers.size === 0)) return;
  await settledWithin(
    submitCommand({ loop }, { command: 'leave', force: true, withdrawn: true }),
    WITHDRAW_MS,
  );
  await delay(FAREWELL_MS);
}
