/** A user with its keys and rights, and the mark of a removed one (rule A6). */
import { RIGHTS } from '../../../base/contract/rights.ts';
import { MAX_SSH_KEYS, SSH_KEY_PATTERN } from '../../../base/formats/ssh-keys.ts';
import { list, matching, nullable, object, oneOf, text } from '../../../base/wire/shape.ts';
import type { ObjectType } from '../type.ts';
import { unixMsShape } from './shapes.ts';

export const MAX_USER_SCOPES = 50;

const shape = object({
  keys: list(matching(3_100, SSH_KEY_PATTERN, 'a public ssh key'), MAX_SSH_KEYS),
  role: oneOf(...RIGHTS),
  stacks: list(text(100), MAX_USER_SCOPES),
  domains: list(text(253), MAX_USER_SCOPES),
  access: nullable(text(100)),
  mounts: list(text(300), MAX_USER_SCOPES),
  until: nullable(unixMsShape),
});
export type StoredUser = ReturnType<typeof shape>;

const names = { pattern: /^\w[\w.@+-]{0,63}$/, advice: 'use up to 64 letters, digits and . _ @ + -' };

export const removedUserType: ObjectType<{ at: number }> = {
  type: 'removed-user',
  shape: object({ at: unixMsShape }),
  names,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isSetting: false,
  isInBackups: false,
};

export const meshUserType: ObjectType<StoredUser> = {
  type: 'user',
  shape,
  names,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isSetting: true,
  isInBackups: true,
  most: 100,
  ends: removedUserType,
};
