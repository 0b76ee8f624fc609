/** A muted problem or a dismissed risk, under the name `KIND:SUBJECT` (rule U9). */
import { object } from '../../../base/wire/shape.ts';
import type { ObjectType } from '../type.ts';
import { unixMsShape } from './shapes.ts';

export const muteType: ObjectType<{ until: number }> = {
  type: 'mute',
  shape: object({ until: unixMsShape }),
  names: { pattern: /^[a-z-]+:.{1,500}$/, advice: 'write KIND:SUBJECT' },
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isSetting: false,
  isInBackups: false,
  most: 500,
};
