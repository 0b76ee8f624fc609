/**
 * A copy that was in use until an operator gave it up, while its host did not answer and may have gone on
 * writing (rule D5).
 */
import { object, text } from '../../../base/wire/shape.ts';
import { type ObjectType, PLAIN_NAME_RULE } from '../type.ts';
import { unixMsShape } from './shapes.ts';

const shape = object({
  volume: text(200),
  host: text(40),
  /** the `since` of the copy, which distinguishes it from a later one on that host */
  since: unixMsShape,
  /** when it was given up */
  at: unixMsShape,
});
export type AbandonedCopy = ReturnType<typeof shape>;

export const abandonedCopyType: ObjectType<AbandonedCopy> = {
  type: 'abandoned-copy',
  shape,
  names: PLAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isSetting: false,
  isInBackups: false,
};
