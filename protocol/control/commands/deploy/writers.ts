/** Notes at a deploy which services a new one succeeds, and tells of other containers that write the deployed volumes (rule D16). */

import { isOneOff } from '../../../auction/placement/one-off.ts';
import { specifiedSlots } from '../../../auction/placement/slots.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { slotService } from '../../../base/slot.ts';
import type { State } from '../../../base/state.ts';
import { sameValue } from '../../../base/wire/same.ts';
import { hostName } from '../../../membership/verdict/view.ts';
import { readService, type Service } from '../../../model/services/read.ts';
import { writeGroup } from '../../../model/services/write.ts';
import { homeOf } from '../../../model/volumes/home.ts';
import { sourcesOf } from '../../../model/volumes/of-slot.ts';
import type { VolumeFindings } from '../../../model/volumes/search.ts';
import {
  isPartner,
  SUCCEEDS_GROUP,
  sharedVolume,
  soleWriterOf,
  succeededBy,
  whyBlocked,
} from '../../../model/volumes/writers.ts';

/** Lists the services of a stack that the deployed file no longer has. */
export const leftOver = (state: State, stack: string, specs: readonly ServiceSpec[]): Service[] =>
  [...state.services.values()].filter(
    (service) =>
      service.stack === stack && !isOneOff(service) && specs.every(({ Name }) => Name !== service.ownName),
  );

/** A service that takes on the volume of one that has left the file most likely replaces that service. `held`: its specification so far. */
export function noteSuccession(
  state: State,
  id: string,
  spec: ServiceSpec,
  held: ServiceSpec | undefined,
  left: readonly Service[],
): void {
  const before = succeededBy(state, id);
  const added = sourcesOf(spec).filter((source) => !held || !sourcesOf(held).includes(source));
  const isSucceeded = (other: Service): boolean =>
    before.includes(other.id) || sourcesOf(other.spec).some((source) => added.includes(source));
  const now = left.filter(isSucceeded).map((other) => other.id);
  // Services that were removed stay in the list, so that an unchanged file writes no row.
  const isChanged = !sameValue(
    now,
    before.filter((other) => state.services.has(other)),
  );
  if (isChanged) writeGroup(state, id, SUCCEEDS_GROUP, now);
}

/** `removed`: ids of the services that this deploy removes. Their tasks end by themselves. */
export function writerNotes(
  state: State,
  id: string,
  findings: VolumeFindings | undefined,
  removed: readonly string[],
): string[] {
  const service = findings?.writers?.length ? readService(state.table, id) : undefined;
  if (!service) return [];
  const notes = specifiedSlots(state, service).flatMap((slot) => {
    const task = soleWriterOf(state, service, slot);
    return (findings?.writers ?? []).flatMap(({ host, ...writer }) => {
      const volume = task && sharedVolume(task, writer);
      const isOwn = writer.claim !== null && [id, ...removed].includes(slotService(writer.claim));
      if (!task || !volume || isOwn || isPartner(task, writer) || (homeOf(state, volume) ?? host) !== host)
        return [];
      const blocked = whyBlocked(task, [writer]);
      const on = `${service.name} on ${hostName(state, host)}`;
      return blocked
        ? `a new task of ${on} will be ${blocked}`
        : `${on} shares ${volume} with container ${writer.container}, and both write to it`;
    });
  });
  return [...new Set(notes)];
}
