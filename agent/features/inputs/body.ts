import { z } from 'zod';
import { escapeBreaks } from '../../../protocol/base/text/line-breaks.ts';
import { readIfValid } from '../../../protocol/base/wire/shape.ts';
import { labelsShape } from '../../../protocol/model/objects/types/shapes.ts';
import { ApiError } from '../../base/api-error.ts';

/** Checks a request body. The error names the wrong key. */
export function validateBody<T>(shape: z.ZodType<T>, body: unknown): T {
  const result = shape.safeParse(body);
  if (result.success) return result.data;
  const issue = result.error.issues[0];
  throw new ApiError(
    'BAD_REQUEST',
    escapeBreaks(`request body: ${issue?.path.join('.') || 'value'}: ${issue?.message ?? 'not valid'}`),
    issue?.code === 'unrecognized_keys' ? 'unknown-key' : undefined,
  );
}

/** Labels of a config, secret or network, within the limits in which hosts read them. */
export const labelsBodyShape = z
  .record(z.string(), z.string())
  .refine(
    (labels) => readIfValid(labelsShape, labels, ''),
    'use at most 200 labels of up to 4096 characters',
  );
