import { containerToResume } from '../resume.ts';
import { type StartGate, waitAtGate } from './gate.ts';

/** A container starts again only once it has stopped (rule C70). */
export const stillStoppingGate: StartGate = (state, { work }) =>
  containerToResume(state, work)?.state === 'running' ? waitAtGate('its container to stop') : 'go';
