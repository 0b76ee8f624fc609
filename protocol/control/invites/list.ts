/** Lists the invites, and finds those that have admitted more hosts than they were for. */
import type { InviteInfo } from '../../base/contract/invites.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { isRevoked } from '../../membership/verdict/revoked.ts';
import { isHostJoining } from '../../membership/verdict/unproven.ts';
import { hostName, presentHosts, sortedNames } from '../../membership/verdict/view.ts';
import { loadObjects } from '../../model/objects/store.ts';
import { type InviteRecord, inviteListType } from '../../model/objects/types/invite.ts';
import { isInviteValid } from './records.ts';
import { allInviteUses, hostCountText, type InviteUse, inviteUsesOfMember } from './uses.ts';

interface Known {
  invite: InviteRecord;
  by: HostId;
  hosts: HostId[];
}

/** Returns the invites that their hosts have recorded, and those that the members' certificates name. */
export function knownInvites(state: State): Known[] {
  const found = new Map<string, Known>();
  for (const { name, value } of loadObjects(state, inviteListType))
    for (const invite of value ?? []) found.set(invite.id, { invite, by: name, hosts: [] });
  for (const { invite, by, host } of allInviteUses(state)) {
    const known = found.get(invite.id) ?? { invite, by, hosts: [] };
    known.hosts.push(host);
    found.set(invite.id, known);
  }
  return [...found.values()];
}

export const listInvites = (state: State): InviteInfo[] =>
  knownInvites(state)
    .filter(({ invite, by }) => isInviteValid(state, invite) && !isRevoked(state, by))
    .map(({ invite: { id, role, expiresAt, uses = null, isToken = false }, by, hosts }) => ({
      id,
      role,
      by: hostName(state, by),
      expiresAt,
      uses,
      hosts: sortedNames(state, hosts),
      isToken,
    }))
    .sort((a, b) => a.expiresAt - b.expiresAt || (a.id < b.id ? -1 : 1));

/** Returns one line for each invite that has more hosts in the mesh than it was for. */
export function overusedInviteWarnings(state: State): string[] {
  const members = new Set(presentHosts(state));
  return knownInvites(state).flatMap(({ invite: { id, uses }, hosts }) => {
    const staying = hosts.filter((host) => members.has(host));
    if (uses === undefined || staying.length <= uses) return [];
    return (
      `the invite ${id} was for ${hostCountText(uses)}, but has admitted ${sortedNames(state, staying).join(', ')}: ` +
      'run `shoal host rm --force HOST` for each that is not yours'
    );
  });
}

/** Returns how many hosts this host's own invite may admit, or undefined if it has no limit. */
export const ownInviteUseLimit = (state: State): number | undefined =>
  inviteUsesOfMember(state, state.self)[0]?.invite.uses;

/**
 * Returns one line if this joining host must give way, since other members have let in other hosts by the
 * same invite at the same time. Hosts that work already come first, then the earlier certificates.
 */
export function whyLostInviteRace(state: State): string | null {
  const invite = inviteUsesOfMember(state, state.self)[0]?.invite;
  if (invite?.uses === undefined) return null;
  const rank = ({ host }: InviteUse): number => Number(isHostJoining(state, host));
  const first = allInviteUses(state)
    .filter((use) => use.invite.id === invite.id)
    .sort((a, b) => rank(a) - rank(b) || a.at - b.at || (a.host < b.host ? -1 : 1))
    .slice(0, invite.uses)
    .map(({ host }) => host);
  if (first.includes(state.self)) return null;
  const names = sortedNames(state, first).slice(0, MAX_NAMED).join(', ');
  return `the invite was for ${hostCountText(invite.uses)}, and is used up by ${names}: ask for a new one (shoal invite)`;
}

const MAX_NAMED = 5;
