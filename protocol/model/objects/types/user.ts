/** A user with its keys and rights, and the mark of a removed one (rule A6). */
import { RIGHTS } from '../../../base/contract/rights.ts';
import { KEY_LINE, MAX_KEYS } from '../../../base/formats/ssh-keys.ts';
import { list, matching, nullable, object, oneOf, text } from '../../../base/wire/shape.ts';
import type { ObjectType } from '../type.ts';
import { moment } from './shapes.ts';

export const MAX_GRANTS = 50;

const shape = object({
  keys: list(matching(3_100, KEY_LINE, 'a public ssh key'), MAX_KEYS),
  role: oneOf(...RIGHTS),
  stacks: list(text(100), MAX_GRANTS),
  domains: list(text(253), MAX_GRANTS),
  access: nullable(text(100)),
  mounts: list(text(300), MAX_GRANTS),
  until: nullable(moment),
});
export type StoredUser = ReturnType<typeof shape>;

const names = { pattern: /^\w[\w.@+-]{0,63}$/, advice: 'use up to 64 letters, digits and . _ @ + -' };

export const removedUser: ObjectType<{ at: number }> = {
  type: 'removed-user',
  shape: object({ at: moment }),
  names,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isInBackups: false,
};

export const user: ObjectType<StoredUser> = {
  type: 'user',
  shape,
  names,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isInBackups: true,
  most: 100,
  ends: removedUser,
};
