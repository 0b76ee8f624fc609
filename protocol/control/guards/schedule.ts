/** Finds jobs whose schedule cannot work. */

import { scheduleFault } from '../../model/services/schedule.ts';
import type { ChangeGuard } from './change.ts';
import { unprefixedFaultsPerService } from './change.ts';

export const scheduleGuard: ChangeGuard = (state, change) =>
  unprefixedFaultsPerService(change, ({ spec }) => scheduleFault(state.calendar, spec));
