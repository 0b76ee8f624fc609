/** Records and removes invites (rule T10). */
import type { Failure } from '../../../base/contract/errors.ts';
import type { State } from '../../../base/state.ts';
import { tooOldNotes } from '../../../membership/verdict/level.ts';
import type { InviteNote } from '../../../model/objects/types/invite.ts';
import { notFound } from '../../../model/services/find.ts';
import { knownInvites, listInvites } from '../../invites/list.ts';
import { endInvite, recordInvite } from '../../invites/records.ts';

/** An invite to remove is given by its id, or by the details in its text, since older versions did not record their invites. */
export type InviteOrder =
  | { command: 'recordInvite'; invite: InviteNote }
  | { command: 'removeInvites'; invites: (string | InviteNote)[] };

export function executeOnInvites(state: State, order: InviteOrder): object | Failure {
  const warnings = tooOldNotes(state);
  const notes = warnings.length > 0 ? { notes: warnings } : {};
  if (order.command === 'recordInvite') return recordInvite(state, order.invite) ?? notes;
  const known = new Map(knownInvites(state).map(({ invite }) => [invite.id, invite]));
  const ended = new Map<string, InviteNote>();
  for (const given of order.invites) {
    const invite = typeof given === 'string' ? known.get(given) : given;
    if (!invite) return notFound('invite', String(given), listedIds(state));
    ended.set(invite.id, invite);
  }
  for (const invite of ended.values()) endInvite(state, invite);
  return { removed: [...ended.keys()], ...notes };
}

const listedIds = (state: State): string[] => listInvites(state).map(({ id }) => id);
