/** What admins have granted to a stack, under its name or a pattern such as `pr-*` (rule A10). */
import { GRANT_KINDS, type Grant } from '../../../base/contract/users.ts';
import { flag, list, object, oneOf, optional, text } from '../../../base/wire/shape.ts';
import type { ObjectType } from '../type.ts';

export const MAX_STACK_GRANTS = 1_500;
export const MAX_REVOKED_GRANTS = 200;

export interface StoredGrant extends Grant {
  /** An admin has deployed it both to a service that counts as root and to one that does not. */
  isShared?: boolean | undefined;
  /** A domain from `shoal stack grant`, which does not say whether it may be open. */
  isByHand?: boolean | undefined;
}

const grant = object({
  kind: oneOf(...GRANT_KINDS),
  name: text(5_000),
  access: optional(text(5_000)),
  isShared: optional(flag),
  isByHand: optional(flag),
});

export interface StackGrants {
  grants: StoredGrant[];
  /** What an admin has ever revoked, as `grantSubject` writes it, the newest last. No restore grants it. */
  revoked?: string[] | undefined;
}

export const stackGrantsType: ObjectType<StackGrants> = {
  type: 'stack-grants',
  shape: object({
    grants: list(grant, MAX_STACK_GRANTS),
    revoked: optional(list(text(5_100), MAX_REVOKED_GRANTS)),
  }),
  names: { pattern: /^[a-zA-Z0-9][\w.-]{0,99}\*?$/, advice: "write a stack, or a pattern such as 'pr-*'" },
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isSetting: true,
  isInBackups: true,
};
