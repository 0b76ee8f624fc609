/** The latest pause of a target, under the target's name. A resume moves its end to the present. */
import { object } from '../../../base/wire/shape.ts';
import { type ObjectType, PLAIN_NAMES } from '../type.ts';
import { moment } from './shapes.ts';

export const alertPause: ObjectType<{ until: number }> = {
  type: 'alert-pause',
  shape: object({ until: moment }),
  names: PLAIN_NAMES,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isInBackups: false,
};
