/**
 * The volumes that a stack has created for a deployer or with `--expires`, and its expiry, under the stack's
 * name (rules A8, A9).
 */
import { integer, list, nullable, object, text } from '../../../base/wire/shape.ts';
import { type ObjectType, PLAIN_NAME_RULE } from '../type.ts';
import { unixMsShape } from './shapes.ts';

export const MAX_CREATED_VOLUMES = 400;

/** `volumes`: as specifications name them; `forMs`: the lifetime that each deploy gives the stack */
const shape = object({
  volumes: list(text(120), MAX_CREATED_VOLUMES),
  expiry: nullable(object({ at: unixMsShape, forMs: integer(1) })),
});
export type StackVolumesAndExpiry = ReturnType<typeof shape>;

export const stackVolumesAndExpiryType: ObjectType<StackVolumesAndExpiry> = {
  type: 'stack-volumes',
  shape,
  names: PLAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'services',
  isSetting: false,
  isInBackups: false,
};
