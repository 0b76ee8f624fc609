/** A copy that was in use until an operator gave it up, while its host did not answer and may have gone on writing (rule D5). */
import { object, text } from '../../../base/wire/shape.ts';
import { type ObjectType, PLAIN_NAMES } from '../type.ts';
import { moment } from './shapes.ts';

const shape = object({
  volume: text(200),
  host: text(40),
  /** the `since` of the copy, which distinguishes it from a later one on that host */
  since: moment,
  /** when it was given up */
  at: moment,
});
export type AbandonedCopy = ReturnType<typeof shape>;

export const abandonedCopy: ObjectType<AbandonedCopy> = {
  type: 'abandoned-copy',
  shape,
  names: PLAIN_NAMES,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isInBackups: false,
};
