/** The last drill of a stack, under the stack's name. */
import type { DrillMetrics } from '../../../base/contract/clones.ts';
import { MAX_DATE_MS } from '../../../base/time.ts';
import { integer, nullable, object, text } from '../../../base/wire/shape.ts';
import { type ObjectType, PLAIN_NAME_RULE } from '../type.ts';

export const MAX_DRILL_ERROR_LENGTH = 1_000;

export const drillResultType: ObjectType<{ at: number; figures: DrillMetrics | null; error: string | null }> =
  {
    type: 'drill-result',
    shape: object({
      at: integer(0, MAX_DATE_MS),
      figures: nullable(object({ recoveredMs: integer(), dataAgeMs: integer(), checks: integer() })),
      error: nullable(text(MAX_DRILL_ERROR_LENGTH)),
    }),
    names: PLAIN_NAME_RULE,
    equalNames: 'newer',
    sealedFor: null,
    wakes: 'nothing',
    isSetting: false,
    isInBackups: false,
  };
