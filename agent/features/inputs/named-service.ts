/** Finds the service that a request names. */

import type { State } from '../../../protocol/base/state.ts';
import { findService } from '../../../protocol/model/services/find.ts';
import type { Service } from '../../../protocol/model/services/read.ts';
import { orFail } from './or-fail.ts';

export function requireService(state: State, name: string): Service {
  return orFail(findService(state, name));
}
