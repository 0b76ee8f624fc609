/** The last drill of a stack, under the stack's name. */
import type { DrillFigures } from '../../../base/contract/clones.ts';
import { LAST_DATE_MS } from '../../../base/time.ts';
import { integer, nullable, object, text } from '../../../base/wire/shape.ts';
import { type ObjectType, PLAIN_NAMES } from '../type.ts';

export const DRILL_ERROR_LENGTH = 1_000;

export const drillResult: ObjectType<{ at: number; figures: DrillFigures | null; error: string | null }> = {
  type: 'drill-result',
  shape: object({
    at: integer(0, LAST_DATE_MS),
    figures: nullable(object({ recoveredMs: integer(), dataAgeMs: integer(), checks: integer() })),
    error: nullable(text(DRILL_ERROR_LENGTH)),
  }),
  names: PLAIN_NAMES,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isInBackups: false,
};
