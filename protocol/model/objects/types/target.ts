/** A target of alerts. Its address is a password in itself, so only operator hosts can read it. */
import { TARGET_KINDS, type Target } from '../../../base/contract/notify.ts';
import { integer, list, object, oneOf, optional, text } from '../../../base/wire/shape.ts';
import { type ObjectType, OPERATORS, PLAIN_NAMES } from '../type.ts';
import { url } from './shapes.ts';

export const target: ObjectType<Target> = {
  type: 'target',
  shape: object({
    kind: oneOf(...TARGET_KINDS),
    url,
    to: optional(list(text(254), 20)),
    from: optional(text(254)),
    everyMs: optional(integer(1_000)),
  }),
  names: PLAIN_NAMES,
  equalNames: 'newer',
  sealedFor: OPERATORS,
  wakes: 'nothing',
  isInBackups: true,
  most: 10,
};
