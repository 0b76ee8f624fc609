/** Finds jobs whose schedule cannot work. */

import { scheduleFault } from '../../model/services/schedule.ts';
import type { ChangeGuard } from './change.ts';
import { rawFaultsPerService } from './change.ts';

export const scheduleGuard: ChangeGuard = (state, change) =>
  rawFaultsPerService(change, ({ spec }) => scheduleFault(state.calendar, spec));
