/** Says who writes the volumes of a service (rules D9, D16). */

import { specifiedSlots } from '../../auction/slots/slots.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { volumeHome } from '../../model/volumes/home.ts';
import { driverNotesForSpec } from '../../model/volumes/notes.ts';
import { unansweredSearchNotes } from '../../model/volumes/search.ts';
import {
  mayWriteBeside,
  soleWriterPlanOf,
  volumeWrittenByBoth,
  whyBlockedByWriter,
} from '../../model/volumes/writers.ts';
import type { Change, ChangeStep } from '../guards/change.ts';
import { type StepWithResult, serviceAfterStep } from './note.ts';

export const unsearchedHostNotes = (state: State, { spec }: ChangeStep, { facts }: Change): string[] =>
  unansweredSearchNotes(state, spec, facts?.volumes);

export const volumeDriverNotes = (state: State, { held, spec, result }: StepWithResult): string[] =>
  result?.result === 'unchanged' ? [] : driverNotesForSpec(state, held?.spec, spec);

export function otherWriterNotes(
  state: State,
  step: StepWithResult,
  { facts, removed = [] }: Change,
): string[] {
  const writers = facts?.volumes?.writers ?? [];
  const service = writers.length > 0 && serviceAfterStep(state, step);
  if (!service) return [];
  // The tasks of removed services end by themselves.
  const ending = [service, ...removed].map(({ id }) => id);
  return specifiedSlots(state, service).flatMap((slot) => {
    const task = soleWriterPlanOf(state, service, slot);
    return writers.flatMap(({ host, ...writer }) => {
      const volume = task && volumeWrittenByBoth(task, writer);
      const isOwn = writer.claim !== null && ending.includes(slotService(writer.claim));
      if (
        !task ||
        !volume ||
        isOwn ||
        mayWriteBeside(task, writer) ||
        (volumeHome(state, volume) ?? host) !== host
      )
        return [];
      const blocked = whyBlockedByWriter(task, [writer]);
      const on = `${service.name} on ${hostName(state, host)}`;
      return blocked
        ? `a new task of ${on} will be ${blocked}`
        : `${on} shares ${volume} with container ${writer.container}, and both write to it`;
    });
  });
}
