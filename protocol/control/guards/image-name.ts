/** Finds images whose name Docker would refuse. */

import { specImageFault } from '../../model/services/check.ts';
import type { ChangeGuard } from './change.ts';
import { rawFaultsPerService } from './change.ts';

export const imageNameGuard: ChangeGuard = (_state, change) =>
  rawFaultsPerService(change, ({ spec }) => specImageFault(spec));
