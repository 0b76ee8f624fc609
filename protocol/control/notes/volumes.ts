/** Says who writes the volumes of a service (rules D9, D16). */

import { specifiedSlots } from '../../auction/slots/slots.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { homeOf } from '../../model/volumes/home.ts';
import { volumeNotes } from '../../model/volumes/notes.ts';
import { replicaNotes } from '../../model/volumes/replicas.ts';
import { silenceNotes } from '../../model/volumes/search.ts';
import { isPartner, sharedVolume, soleWriterOf, whyBlocked } from '../../model/volumes/writers.ts';
import type { Change, Step } from '../guards/change.ts';
import { type NotedStep, storedService } from './note.ts';

export const silentHostNotes = (state: State, { spec }: Step, { facts }: Change): string[] =>
  silenceNotes(state, spec, facts?.volumes);

export const driverNotes = (state: State, { held, spec, result }: NotedStep): string[] =>
  result?.result === 'unchanged' ? [] : volumeNotes(state, held?.spec, spec);

/** Call this once the succession of services is stored, since a renamed service shares no volume with its successor. */
export function replicaVolumeNotes(state: State, { held, spec }: Step, { services }: Change): string[] {
  const specs = services.map((step) => step.spec);
  return replicaNotes(state, held?.spec, spec, specs);
}

export function writerNotes(state: State, step: NotedStep, { facts, removed = [] }: Change): string[] {
  const writers = facts?.volumes?.writers ?? [];
  const service = writers.length > 0 && storedService(state, step);
  if (!service) return [];
  // The tasks of removed services end by themselves.
  const ending = [service, ...removed].map(({ id }) => id);
  return specifiedSlots(state, service).flatMap((slot) => {
    const task = soleWriterOf(state, service, slot);
    return writers.flatMap(({ host, ...writer }) => {
      const volume = task && sharedVolume(task, writer);
      const isOwn = writer.claim !== null && ending.includes(slotService(writer.claim));
      if (!task || !volume || isOwn || isPartner(task, writer) || (homeOf(state, volume) ?? host) !== host)
        return [];
      const blocked = whyBlocked(task, [writer]);
      const on = `${service.name} on ${hostName(state, host)}`;
      return blocked
        ? `a new task of ${on} will be ${blocked}`
        : `${on} shares ${volume} with container ${writer.container}, and both write to it`;
    });
  });
}
