import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { isGlobal, type Service } from '../../model/services/read.ts';
import { volumeSources } from '../../model/volumes/of-slot.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { slotTasksWithClaims } from '../queries/tasks.ts';

type Tasks = ReturnType<typeof slotTasksWithClaims>;

/** Returns a function that reads the tasks of many slots of one service. Explaining why a slot is pending takes an auction, so equivalent pending slots share one result, which has the name and number of the first such slot. */
export function slotTaskReader(state: State, service: Service): (slot: Slot, isDesired: boolean) => Tasks {
  const areAlike = !isGlobal(service.spec) && volumeSources(service.spec).length === 0;
  let shared: Tasks | undefined;
  return (slot, isDesired) => {
    const read = (): Tasks => slotTasksWithClaims(state, service, slot, isDesired, true);
    const isRefused =
      state.openSlots.get(slot)?.expected === null && entriesOf(state.table, 'claim', slot).length === 0;
    if (!areAlike || !isRefused || state.groups.has(slot)) return read();
    shared ??= read();
    return shared;
  };
}
