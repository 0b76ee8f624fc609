/** Marks a stack that a restore has stopped, until it has the backup's data and release (rule D36). */

import { flag } from '../../../base/wire/shape.ts';
import { type ObjectType, PLAIN_NAME_RULE } from '../type.ts';

export const begunRestoreType: ObjectType<boolean> = {
  type: 'begun-restore',
  shape: flag,
  names: PLAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isSetting: false,
  isInBackups: false,
  isAlwaysWritten: true,
};
