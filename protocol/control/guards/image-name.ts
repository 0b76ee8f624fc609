/** Finds images whose name Docker would refuse. */

import { specImageFault } from '../../model/services/check.ts';
import type { ChangeGuard } from './change.ts';
import { unprefixedFaultsPerService } from './change.ts';

export const imageNameGuard: ChangeGuard = (_state, change) =>
  unprefixedFaultsPerService(change, ({ spec }) => specImageFault(spec));
