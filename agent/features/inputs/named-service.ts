/** Finds the service that a request names. */
import { findService } from '../../../protocol/services/find.ts';
import type { Service } from '../../../protocol/services/read.ts';
import type { State } from '../../../protocol/state.ts';
import { orFail } from './or-fail.ts';

export function namedService(state: State, name: string): Service {
  return orFail(findService(state, name));
}
