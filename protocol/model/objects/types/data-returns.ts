/**
 * The times at which a person has taken a volume back to earlier data, the oldest first, under a hash of its
 * name (rule G12).
 */
import { list, object, optional } from '../../../base/wire/shape.ts';
import { type ObjectType, PLAIN_NAME_RULE } from '../type.ts';
import { unixMsShape } from './shapes.ts';

export const MAX_DATA_REWINDS = 100;

/**
 * At the time `at`, the volume got its data of the moment `dataAt`, and a person gave up the writes after
 * `since`. Each is 0 if it is not known.
 */
const dataReturn = object({ since: unixMsShape, at: unixMsShape, dataAt: optional(unixMsShape) });
export type DataRewind = { since: number; at: number; dataAt?: number | undefined };

export const dataRewindsType: ObjectType<DataRewind[]> = {
  type: 'data-returns',
  shape: list(dataReturn, MAX_DATA_REWINDS),
  names: PLAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'services',
  isSetting: false,
  isInBackups: false,
};
