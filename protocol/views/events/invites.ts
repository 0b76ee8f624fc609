/** Derives events from the rows of invites, so every host reports them, even when the host that created the invite is gone. */

import type { State } from '../../base/state.ts';
import { hlcWall } from '../../base/time.ts';
import { emitEvent } from '../../membership/verdict/mesh-event.ts';
import { objectHeader } from '../../model/objects/headers.ts';
import { openObject } from '../../model/objects/store.ts';
import { type InviteRecord, inviteListType, removedInviteType } from '../../model/objects/types/invite.ts';
import type { Row } from '../../rows/records/row.ts';
import { formatDuration } from '../../rows/trust/certificate.ts';

export function recordInviteEvents(state: State, row: Row): void {
  const header = objectHeader(state.table, row.id);
  if (header?.row !== row) return;
  const about = { host: null, by: row.origin, shared: { id: `invite/${row.id}/${row.hlc}`, stamp: row.hlc } };
  if (header.type === removedInviteType.type)
    emitEvent(state, { kind: 'invite.removed', detail: header.name, ...about });
  // A host writes its list only to add an invite.
  const made = header.type === inviteListType.type && openObject(state, inviteListType, header)?.at(-1);
  if (made) emitEvent(state, { kind: 'invite.made', detail: made.id, change: describe(made, row), ...about });
}

function describe({ id, role, uses, expiresAt, isToken }: InviteRecord, { hlc }: Row): string {
  const hosts = `${uses ?? 'any number of'} ${role} ${uses === 1 ? 'host' : 'hosts'}`;
  return `${id} (${isToken ? 'a join token for ' : ''}${hosts}, ${formatDuration(expiresAt - hlcWall(hlc))})`;
}
