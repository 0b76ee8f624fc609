import { containerToResume } from '../resume.ts';
import { type Gate, waitFor } from './gate.ts';

/** A container starts again only once it has stopped (rule C70). */
export const stopping: Gate = (state, { work }) =>
  containerToResume(state, work)?.state === 'running' ? waitFor('its container to stop') : 'go';
