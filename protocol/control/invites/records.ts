/**
 * Stores which invites were created and which were revoked, and deletes both records once the invites have
 * expired.
 */
import type { Failure } from '../../base/contract/errors.ts';
import { failure } from '../../base/failures/errors.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { tombstoneCollector } from '../../gossip/collect.ts';
import { agreedWall } from '../../membership/verdict/clocks.ts';
import { hostState, isOnlyMember, knownHosts } from '../../membership/verdict/view.ts';
import {
  deleteObject,
  loadObject,
  loadObjects,
  objectsNamed,
  saveObject,
} from '../../model/objects/store.ts';
import {
  type InviteRecord,
  inviteListType,
  MAX_INVITES_PER_HOST,
  revokedInviteType,
} from '../../model/objects/types/invite.ts';
import { beginCommandWrites } from '../../model/services/write.ts';
import { lastInviteRotation } from '../../views/swarm/rotation.ts';

/** A removal outlasts its invite by this time, for members whose clocks are slow. */
const KEPT_MS = 24 * 3_600_000;

/** True after a rotation (rule T6) or a removal. */
export const isInviteRevoked = (state: State, { id, role, rotation }: InviteRecord): boolean =>
  rotation < lastInviteRotation(state, role) || objectsNamed(state, revokedInviteType, id).length > 0;

export const isInviteValid = (state: State, invite: InviteRecord): boolean =>
  state.wall <= invite.expiresAt && !isInviteRevoked(state, invite);

export function recordInvite(state: State, invite: InviteRecord): Failure | null {
  const others = (loadObject(state, inviteListType, state.self) ?? []).filter((other) =>
    isInviteValid(state, other),
  );
  if (others.length < MAX_INVITES_PER_HOST)
    return saveObject(state, inviteListType, state.self, [...others, invite]);
  return failure(
    'BAD_REQUEST',
    `this host has created ${MAX_INVITES_PER_HOST} invites that have not expired: revoke some with \`shoal invite rm\`, or use one for several hosts`,
  );
}

export function revokeInvite(state: State, { id, expiresAt }: InviteRecord): void {
  saveObject(state, revokedInviteType, id, { expiresAt });
}

/**
 * Removes the objects of invites that expired long ago. A member removes its own list, since it may be adding
 * to it.
 */
export function pruneExpiredInvites(state: State): void {
  if (state.identity.role !== 'operator' || state.commands.readOnly !== null) return;
  if (!state.gossip.synced && !isOnlyMember(state)) return;
  const isOld = ({ expiresAt }: { expiresAt: number }): boolean =>
    expiresAt + KEPT_MS < Math.min(state.wall, agreedWall(state));
  const isCollector = (): boolean => tombstoneCollector(state) === state.self;
  const isGone = (host: HostId): boolean =>
    !knownHosts(state).includes(host) || hostState(state, host) === 'left';
  const lists = loadObjects(state, inviteListType).filter(
    ({ name, value }) => value?.every(isOld) && (name === state.self || (isGone(name) && isCollector())),
  );
  const removals = loadObjects(state, revokedInviteType).filter(
    ({ value }) => value && isOld(value) && isCollector(),
  );
  if (lists.length + removals.length === 0) return;
  beginCommandWrites(state);
  for (const { name } of lists) deleteObject(state, inviteListType, name);
  for (const { name } of removals) deleteObject(state, revokedInviteType, name);
}
