/** Finds jobs whose schedule cannot work. */

import { scheduleFault } from '../../model/services/schedule.ts';
import type { Guard } from './change.ts';
import { namedFaultsOfEach } from './change.ts';

export const schedule: Guard = (state, change) =>
  namedFaultsOfEach(change, ({ spec }) => scheduleFault(state.calendar, spec));
