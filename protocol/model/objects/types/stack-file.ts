/** The compose file of a stack's last deploy, under the stack's name. It has the values of variables, but of no secret. */
import { integer, list, object, optional, text } from '../../../base/wire/shape.ts';
import { type ObjectType, OPERATORS, PLAIN_NAMES } from '../type.ts';

/** `stamp`: when it was stored; `services`: those that the stack had then; `deployer`: the user who has written it, unless that is an admin */
const shape = object({
  text: text(1_000_000),
  stamp: integer(),
  services: list(text(300)),
  deployer: optional(text(64)),
});

export const stackFile: ObjectType<ReturnType<typeof shape>> = {
  type: 'stack-file',
  shape,
  names: PLAIN_NAMES,
  equalNames: 'newer',
  sealedFor: OPERATORS,
  wakes: 'nothing',
  isInBackups: false,
};
