/** Stores which invites were created and which were revoked, and deletes both records once the invites have expired. */
import type { Failure } from '../../base/contract/errors.ts';
import { failure } from '../../base/failures/errors.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { collectorOf } from '../../gossip/collect.ts';
import { agreedWall } from '../../membership/verdict/clocks.ts';
import { hostState, isOnlyMember, knownHosts } from '../../membership/verdict/view.ts';
import { list, namesakesOf, put, read, remove } from '../../model/objects/store.ts';
import {
  type InviteNote,
  MAX_INVITES,
  madeInvites,
  removedInvite,
} from '../../model/objects/types/invite.ts';
import { beginCommand } from '../../model/services/write.ts';
import { rotationOf } from '../../views/swarm/rotation.ts';

/** A removal outlasts its invite by this time, for members whose clocks are slow. */
const KEPT_MS = 24 * 3_600_000;

/** True after a rotation (rule T6) or a removal. */
export const isEnded = (state: State, { id, role, rotation }: InviteNote): boolean =>
  rotation < rotationOf(state, role) || namesakesOf(state, removedInvite, id).length > 0;

export const isCurrent = (state: State, invite: InviteNote): boolean =>
  state.wall <= invite.expiresAt && !isEnded(state, invite);

export function recordInvite(state: State, invite: InviteNote): Failure | null {
  const others = (read(state, madeInvites, state.self) ?? []).filter((other) => isCurrent(state, other));
  if (others.length < MAX_INVITES) return put(state, madeInvites, state.self, [...others, invite]);
  return failure(
    'BAD_REQUEST',
    `this host has created ${MAX_INVITES} invites that have not expired: revoke some with \`shoal invite rm\`, or use one for several hosts`,
  );
}

export function endInvite(state: State, { id, expiresAt }: InviteNote): void {
  put(state, removedInvite, id, { expiresAt });
}

/** Removes the objects of invites that expired long ago. A member removes its own list, since it may be adding to it. */
export function forgetInvites(state: State): void {
  if (state.identity.role !== 'operator' || state.commands.readOnly !== null) return;
  if (!state.gossip.synced && !isOnlyMember(state)) return;
  const isOld = ({ expiresAt }: { expiresAt: number }): boolean =>
    expiresAt + KEPT_MS < Math.min(state.wall, agreedWall(state));
  const isCollector = (): boolean => collectorOf(state) === state.self;
  const isGone = (host: HostId): boolean =>
    !knownHosts(state).includes(host) || hostState(state, host) === 'left';
  const lists = list(state, madeInvites).filter(
    ({ name, value }) => value?.every(isOld) && (name === state.self || (isGone(name) && isCollector())),
  );
  const removals = list(state, removedInvite).filter(({ value }) => value && isOld(value) && isCollector());
  if (lists.length + removals.length === 0) return;
  beginCommand(state);
  for (const { name } of lists) remove(state, madeInvites, name);
  for (const { name } of removals) remove(state, removedInvite, name);
}
