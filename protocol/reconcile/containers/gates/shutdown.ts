import { isStoppingAll } from '../../../membership/verdict/shutdown.ts';
import { type Gate, waitFor } from './gate.ts';

/** Starts nothing on a host that stops its tasks for a shutdown (rule V26). */
export const shutdown: Gate = (state) => (isStoppingAll(state) ? waitFor('its host to reboot') : 'go');
