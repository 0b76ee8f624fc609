/** Finds the service that a request names. */
import { findService, isFailure } from '../../../protocol/services/find.ts';
import type { Service } from '../../../protocol/services/read.ts';
import type { State } from '../../../protocol/state.ts';
import { ApiError } from '../../base/api-error.ts';

export function namedService(state: State, name: string): Service {
  const found = findService(state, name);
  if (isFailure(found)) throw new ApiError(found.code, found.message);
  return found;
}
