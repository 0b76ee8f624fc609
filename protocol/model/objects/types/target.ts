/** A target of alerts. Its address is a password in itself, so only operator hosts can read it. */
import { ALERT_TARGET_KINDS, type AlertTarget } from '../../../base/contract/notify.ts';
import { flag, integer, list, object, oneOf, optional, text } from '../../../base/wire/shape.ts';
import { type ObjectType, PLAIN_NAME_RULE, SEALED_FOR_OPERATORS } from '../type.ts';
import { urlShape } from './shapes.ts';

export const alertTargetType: ObjectType<AlertTarget> = {
  type: 'target',
  shape: object({
    kind: oneOf(...ALERT_TARGET_KINDS),
    url: urlShape,
    to: optional(list(text(254), 20)),
    from: optional(text(254)),
    requiresTls: optional(flag),
    everyMs: optional(integer(1_000)),
  }),
  names: PLAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: SEALED_FOR_OPERATORS,
  wakes: 'nothing',
  isSetting: true,
  isInBackups: true,
  most: 10,
};
