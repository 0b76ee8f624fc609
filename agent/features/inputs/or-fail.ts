import type { Failure } from '../../../protocol/base/contract/errors.ts';
import { isFailure } from '../../../protocol/model/services/find.ts';
import { ApiError } from '../../base/api-error.ts';

/** Returns the result, or ends the request with the failure. */
export function orFail<T>(result: T | Failure): T {
  if (isFailure(result)) throw ApiError.from(result);
  return result;
}
