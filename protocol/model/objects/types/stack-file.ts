/**
 * The compose file of a stack's last deploy, under the stack's name. It has the values of variables, but of
 * no secret.
 */
import { integer, list, object, optional, text } from '../../../base/wire/shape.ts';
import { type ObjectType, PLAIN_NAME_RULE, SEALED_FOR_OPERATORS } from '../type.ts';

/**
 * `stamp`: when it was stored; `services`: those that the stack had then; `deployer`: the user who has
 * written it, unless that is an admin
 */
const file = {
  text: text(1_000_000),
  stamp: integer(),
  services: list(text(300)),
  deployer: optional(text(64)),
};

const shape = object({
  ...file,
  /** the file of the deploy before, which an undo or a rollback of the stack brings back */
  former: optional(object(file)),
  /** only from 0.8, after such a rollback: the services that are not as this file says */
  differing: optional(list(text(300))),
});

export const composeFileType: ObjectType<ReturnType<typeof shape>> = {
  type: 'stack-file',
  shape,
  names: PLAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: SEALED_FOR_OPERATORS,
  wakes: 'nothing',
  isSetting: true,
  isInBackups: false,
};
