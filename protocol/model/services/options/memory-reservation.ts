import { integer } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

/** Docker's minimum memory reservation. */
const MIN_BYTES = 6 * 1024 * 1024;

/**
 * The host keeps this much memory free for the task. When memory runs short, the kernel first reclaims memory
 * used above the reservation.
 */
export const memoryReservationOption: SpecOption<number> = {
  key: 'TaskTemplate.Resources.Reservations.MemoryBytes',
  check: integer(),
  toDocker: (bytes) => ({ HostConfig: { MemoryReservation: Math.max(MIN_BYTES, bytes) } }),
  reach: 'stack',
};
