/** Derives events from the rows of invites, so every host reports them, even when the host that created the invite is gone. */

import type { State } from '../../base/state.ts';
import { hlcWall } from '../../base/time.ts';
import { happened } from '../../membership/verdict/happened.ts';
import { headerOf } from '../../model/objects/headers.ts';
import { open } from '../../model/objects/store.ts';
import { type InviteNote, madeInvites, removedInvite } from '../../model/objects/types/invite.ts';
import type { Row } from '../../rows/records/row.ts';
import { spanText } from '../../rows/trust/certificate.ts';

export function tellInvite(state: State, row: Row): void {
  const header = headerOf(state.table, row.id);
  if (header?.row !== row) return;
  const about = { host: null, by: row.origin, shared: { id: `invite/${row.id}/${row.hlc}`, stamp: row.hlc } };
  if (header.type === removedInvite.type)
    happened(state, { kind: 'invite.removed', detail: header.name, ...about });
  // A host writes its list only to add an invite.
  const made = header.type === madeInvites.type && open(state, madeInvites, header)?.at(-1);
  if (made) happened(state, { kind: 'invite.made', detail: made.id, change: describe(made, row), ...about });
}

function describe({ id, role, uses, expiresAt, isToken }: InviteNote, { hlc }: Row): string {
  const hosts = `${uses ?? 'any number of'} ${role} ${uses === 1 ? 'host' : 'hosts'}`;
  return `${id} (${isToken ? 'a join token for ' : ''}${hosts}, ${spanText(expiresAt - hlcWall(hlc))})`;
}
