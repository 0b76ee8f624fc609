/** The latest pause of a target, under the target's name. A resume moves its end to the present. */
import { object } from '../../../base/wire/shape.ts';
import { type ObjectType, PLAIN_NAME_RULE } from '../type.ts';
import { unixMsShape } from './shapes.ts';

export const alertPauseType: ObjectType<{ until: number }> = {
  type: 'alert-pause',
  shape: object({ until: unixMsShape }),
  names: PLAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isSetting: false,
  isInBackups: false,
};
