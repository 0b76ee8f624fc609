/** Decides which invites end when hosts are removed (rule T10). */

import type { Failure } from '../../base/contract/errors.ts';
import { failure } from '../../base/failures/errors.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { isRevoked } from '../../membership/verdict/revoked.ts';
import { hostName, sortedNames } from '../../membership/verdict/view.ts';
import { knownInvites } from './list.ts';
import { isInviteValid, revokeInvite } from './records.ts';
import { inviteUsesOfMember } from './uses.ts';

/** With an operator's invite, whoever has the removed machine could take over the mesh. */
export function refuseKeepingInvite(state: State, hosts: HostId[]): Failure | null {
  const operator = hosts.find((host) => inviteUsesOfMember(state, host)[0]?.invite.role !== 'worker');
  if (operator === undefined) return null;
  return failure(
    'BAD_REQUEST',
    `only an invite for workers can be kept, and ${hostName(state, operator)} did not join with one: remove that host without --keep-invite`,
  );
}

/**
 * Revokes the invites that admitted these hosts, which they could use again, and returns a note for each
 * invite that ends or is kept. Call this before their keys are revoked, which ends the invites that they have
 * created.
 */
export function revokeInvitesOfHosts(state: State, removed: HostId[], keepInvite: boolean): string[] {
  const notes: string[] = [];
  for (const { invite, by, hosts } of knownInvites(state)) {
    if (!isInviteValid(state, invite)) continue;
    const joined = removed.filter((host) => inviteUsesOfMember(state, host)[0]?.invite.id === invite.id);
    const isUsed = joined.length > 0;
    if (isUsed && !keepInvite) revokeInvite(state, invite);
    if (isRevoked(state, by)) continue;
    const used = `the invite ${invite.id}, with which ${sortedNames(state, joined).join(', ')} joined,`;
    const hasUsesLeft = invite.uses === undefined || hosts.length < invite.uses;
    if (removed.includes(by))
      notes.push(
        `the invite ${invite.id}, which was created on ${hostName(state, by)}, can no longer be used`,
      );
    else if (isUsed && !keepInvite) notes.push(`${used} can no longer be used`);
    else if (isUsed && hasUsesLeft)
      notes.push(
        `${used} still admits anyone who has it: \`${shoalCommand('invite', 'rm', invite.id)}\` revokes it`,
      );
    else if (isUsed) notes.push(`${used} is used up: create another with \`shoal invite --role worker\``);
  }
  return notes;
}
