/** Recognizes an update that takes a service away from its data (rule D20). */

import { isGlobal, isStopped, type Service } from '../services/read.ts';
import { specOfVersion } from '../services/releases/setup.ts';
import { allSourcesOf, allWrittenSourcesOf } from './of-slot.ts';

/**
 * True if the wanted version drops a volume or folder that the last working one writes, and the service has
 * no task by which it could prove itself.
 */
export function isIdleSwitch(service: Service): boolean {
  const { spec, fallback, slots, schedule, alike } = service;
  const isIdle = isStopped(service) || (slots.length === 0 && !isGlobal(spec));
  if (!isIdle || !fallback || schedule) return false;
  // The return from a failed version needs no proof, and may never be recorded as complete (rule C23).
  if (fallback.isUnproven && alike.length > 0) return false;
  const kept = allSourcesOf(spec);
  return allWrittenSourcesOf(specOfVersion(spec, fallback)).some((source) => !kept.includes(source));
}
