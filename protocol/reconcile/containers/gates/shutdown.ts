import { isStoppingAllTasks } from '../../../membership/verdict/shutdown.ts';
import { type StartGate, waitAtGate } from './gate.ts';

/** Starts nothing on a host that stops its tasks for a shutdown (rule V26). */
export const shutdownGate: StartGate = (state) =>
  isStoppingAllTasks(state) ? waitAtGate('its host to reboot') : 'go';
