/**
 * The invites that hosts have created, and those that operators have removed. No object has the key of an
 * invite.
 */
import { flag, integer, list, object, oneOf, optional, text } from '../../../base/wire/shape.ts';
import { type ObjectType, PLAIN_NAME_RULE } from '../type.ts';

/** So many invites fit into one row. */
export const MAX_INVITES_PER_HOST = 500;

const note = object({
  id: text(25),
  role: oneOf('operator', 'worker'),
  expiresAt: integer(),
  uses: optional(integer(1)),
  /** the last rotation that its host had heard of (rule T6) */
  rotation: integer(),
  /** true for a join token of Docker's API */
  isToken: optional(flag),
});
export type InviteRecord = Pick<ReturnType<typeof note>, 'id' | 'role' | 'expiresAt' | 'rotation'> &
  Partial<ReturnType<typeof note>>;

const COMMON = {
  names: PLAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isSetting: false,
  isInBackups: false,
} as const;

/**
 * The invites of one host, the newest last, under that host's id. They share one row, so no client can pile
 * up rows.
 */
export const inviteListType: ObjectType<InviteRecord[]> = {
  ...COMMON,
  type: 'invite-list',
  shape: list(note, MAX_INVITES_PER_HOST),
};

/** The name is the id of the invite. */
export const revokedInviteType: ObjectType<{ expiresAt: number }> = {
  ...COMMON,
  type: 'removed-invite',
  isInBackups: true,
  shape: object({ expiresAt: integer() }),
};
