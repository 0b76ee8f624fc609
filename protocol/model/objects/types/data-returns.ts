/** The times at which a person has taken a volume back to earlier data, the oldest first, under a hash of its name (rule G12). */
import { list, object } from '../../../base/wire/shape.ts';
import { type ObjectType, PLAIN_NAMES } from '../type.ts';
import { moment } from './shapes.ts';

export const MAX_RETURNS = 100;

/** At the time `at`, the volume got its data of the moment `since`, which is 0 if it is not known. */
const dataReturn = object({ since: moment, at: moment });
export type DataReturn = ReturnType<typeof dataReturn>;

export const dataReturns: ObjectType<DataReturn[]> = {
  type: 'data-returns',
  shape: list(dataReturn, MAX_RETURNS),
  names: PLAIN_NAMES,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'services',
  isInBackups: false,
};
