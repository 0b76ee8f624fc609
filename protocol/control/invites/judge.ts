/** Decides whether a host that shows a valid chain of certificates may connect (rules T6, T10, T11). */

import { CURRENT_SHOAL_RELEASE } from '../../base/formats/releases.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { sameBytes } from '../../base/wire/same.ts';
import { meshLevel, RELEASE_LEVEL } from '../../membership/verdict/level.ts';
import { hostBody, hostName } from '../../membership/verdict/view.ts';
import { loadObjects } from '../../model/objects/store.ts';
import { type InviteRecord, inviteListType } from '../../model/objects/types/invite.ts';
import { hasServiceOrObjectRows } from '../../model/services/rows.ts';
import { decodeChain, formatDuration, type MeshCertificate } from '../../rows/trust/certificate.ts';
import { keyId } from '../../rows/trust/crypto.ts';
import { isAdmissionFor } from './admission.ts';
import { isInviteRevoked } from './records.ts';
import { allInviteUses, hostCountText, type InviteUse, inviteUsesIn } from './uses.ts';

/** Begins each refusal of a host's own invite. A joining host tries no other member after such a refusal. */
export const INVITE_REFUSAL_PREFIX = 'its invite ';

interface Evidence {
  /** the admissions that the host shows */
  admissions?: readonly Uint8Array[];
  /** uses by hosts that were let in here, and whose certificates may still be on their way */
  admitted?: readonly InviteUse[];
  /** the level of the host's release */
  level?: number;
  /** true if this host has dialled the other at an address of its own invite, or at a seed */
  isNamed?: boolean;
}

/** Returns one line on why the chain's host may not connect, or null. `wall` is this host's clock. */
export function whyNotAdmitted(
  state: State,
  chain: readonly MeshCertificate[],
  wall: Millis,
  { admissions = [], admitted = [], level = RELEASE_LEVEL, isNamed = false }: Evidence = {},
): string | null {
  const { crypto, gossip, identity } = state;
  const [leaf, first, ownFirst] = [chain[0], chain.at(-1), decodeChain(identity.chain).at(-1)];
  if (!leaf || !first || !ownFirst) return 'it presented no certificate';
  const host = keyId(leaf.subject, crypto.hash);
  // A failed join has given its use of the invite back, so its host is a stranger again.
  if (gossip.members.has(host) && !hostBody(state, host)?.withdrawn) return null;
  if (first.kind !== ownFirst.kind || !sameBytes(first.subject, ownFirst.subject))
    return 'its certificate does not chain to the first host of this mesh: join with an invite';
  const canCheck = canCheckInvite(state, chain);
  const isSource = !canCheck && ((isNamed && !canJudgeJoins(state)) || isVouchedFor(state, host, admissions));
  // An admission replaces the invite. Otherwise a host that was away would refuse all hosts that have joined
  // meanwhile.
  const hasAdmission = isSource || admissions.some((admission) => isAdmissionFor(state, host, admission));
  // As a member, that host would stop all deploys (rule K6).
  if (!hasAdmission && level < meshLevel(state))
    return `${INVITE_REFUSAL_PREFIX}is for a mesh with a newer release of shoal: install ${CURRENT_SHOAL_RELEASE} on this host, and join again`;
  const uses = inviteUsesIn(chain, crypto.hash);
  const fault = faultOfChain(state, uses, wall, allInviteUses(state, admitted), hasAdmission);
  if (fault !== null || canCheck || hasAdmission) return fault;
  const name = hostName(state, state.self).slice(0, 64);
  return `${name} cannot check this invite before it has synced with another member: try again, give its agent a --seed that leads to a member, or create a new invite on ${name}`;
}

/** Lists the hosts in this host's chain of certificates, from its inviter to the first host. */
const ownInviters = ({ identity, crypto }: State): HostId[] =>
  decodeChain(identity.chain)
    .filter(({ kind }, place) => kind === 'host' && place > 0)
    .map(({ subject }) => keyId(subject, crypto.hash));

/** Recognizes the members from which an empty store may be filled, by this host's certificates alone. */
function isVouchedFor(state: State, host: HostId, admissions: readonly Uint8Array[]): boolean {
  const inviters = ownInviters(state);
  return inviters.includes(host) || admissions.some((one) => isAdmissionFor(state, host, one, inviters));
}

/**
 * True if this host would know of the invite's uses and of its removal: it has the other members' rows, or
 * the invite is younger than its store. So a host that is alone admits hosts by its new invites.
 */
export function canCheckInvite(state: State, chain: readonly MeshCertificate[]): boolean {
  const { hasPast, synced, members } = state.gossip;
  const knowsOthers = members.keys().some((host) => host !== state.self);
  if ((hasPast || synced) && knowsOthers && canJudgeJoins(state)) return true;
  const recorded = loadObjects(state, inviteListType).flatMap(({ value }) => value ?? []);
  return inviteUsesIn(chain, state.crypto.hash).some(({ invite }) =>
    recorded.some(({ id }) => id === invite.id),
  );
}

/**
 * The whole chain counts, since the holder of an old invite could make up a host and let that host sign a new
 * invite.
 */
function faultOfChain(
  state: State,
  own: InviteUse[],
  wall: Millis,
  spent: InviteUse[],
  hasAdmission: boolean,
): string | null {
  for (const [place, { host, invite }] of own.entries()) {
    if (spent.some((use) => use.host === host)) return null;
    // A host can get an admission and leave without a trace, so the removal of an invite must end its
    // admissions too.
    if (hasAdmission && !isInviteRevoked(state, invite)) continue;
    const used = spent.filter((use) => use.invite.id === invite.id).length;
    const fault = faultOf(state, invite, wall, used);
    if (fault === null) continue;
    return place === 0
      ? `${INVITE_REFUSAL_PREFIX}${fault}: ask for a new one (shoal invite)`
      : `the host that invited it is not a member here, and that host's invite ${fault}: create the invite on another host`;
  }
  return null;
}

function faultOf(state: State, invite: InviteRecord, wall: Millis, used: number): string | null {
  const { expiresAt, uses } = invite;
  if (isInviteRevoked(state, invite)) return 'was revoked';
  if (wall > expiresAt)
    return `expired ${formatDuration(wall - expiresAt)} ago, by the clock of ${hostName(state, state.self).slice(0, 64)}`;
  return uses !== undefined && used >= uses ? `was for ${hostCountText(uses)}, and is used up` : null;
}

/** False while this host's store is new or lost, and lacks the members. */
export function canJudgeJoins(state: State): boolean {
  const { gossip, self, table } = state;
  const inviters = ownInviters(state);
  if (inviters.length > 0) return inviters.some((host) => gossip.members.has(host));
  // The first host has no inviter to look for. But each invite that it has created has left a row.
  return [...gossip.members.keys()].some((host) => host !== self) || hasServiceOrObjectRows(table);
}
