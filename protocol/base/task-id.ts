/**
 * Ids of tasks, as Docker's clients know them: 25 characters, of which the first 12 differ for each
 * container. The last 13 name the slot, so that a task is still found after its claim is gone.
 */
import { hashText } from './random.ts';
import { type Slot, slotIndex, slotService } from './slot.ts';

const [OWN, SERVICE, INDEX] = [12, 7, 6];
const ID = /^[0-9a-z]{25}$/;

/** `seed` tells the tasks of one slot apart. A task that still waits for a container has no seed. */
export const taskId = (slot: Slot, seed = ''): string =>
  hashText(`${slot} ${seed}`, OWN) +
  hashText(slotService(slot), SERVICE) +
  slotIndex(slot).slice(0, INDEX).padStart(INDEX, '0');

/**
 * Returns the task id at the end of a container's name. For a container of an older version, it derives one
 * from the name.
 */
export function taskIdOfContainer(slot: Slot, container: string): string {
  const end = container.slice(container.lastIndexOf('.') + 1);
  return ID.test(end) ? end : taskId(slot, container);
}

/**
 * Returns the number of the replica or the beginning of the host's id; undefined if the task is not of this
 * service.
 */
export const indexInTaskId = (id: string, service: string): string | undefined =>
  ID.test(id) && id.startsWith(hashText(service, SERVICE), OWN) ? id.slice(-INDEX) : undefined;
