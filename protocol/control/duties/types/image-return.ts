/**
 * Rolls back failed automatic updates (rule I3). This duty calls nothing outside and stores nothing, so it
 * goes on while the checks of a registry pause.
 */

import type { Service } from '../../../model/services/read.ts';
import { canRollBackAutoUpdate, rollBackFailedAutoUpdate } from '../../commands/services/auto-return.ts';
import type { Duty } from '../duty.ts';

export const autoUpdateRollbackDuty: Duty<Service, null, never, never> = {
  type: 'image-return',
  shape: () => null,
  timeoutMs: 0,
  longestPauseMs: 0,
  subjects: (state) =>
    [...state.services.values()].filter((service) => canRollBackAutoUpdate(state, service)),
  newNotes: () => null,
  look(state, { subject }) {
    rollBackFailedAutoUpdate(state, subject);
    return null;
  },
};
