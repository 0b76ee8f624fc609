/** Lists the services of a stack that the deployed file no longer has. A new service may succeed one of them (rule D16). */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import type { State } from '../../../base/state.ts';
import { sameValue } from '../../../base/wire/same.ts';
import { isOneOff, type Service } from '../../../model/services/read.ts';
import { writeGroup } from '../../../model/services/write.ts';
import { volumeSources } from '../../../model/volumes/of-slot.ts';
import { PREDECESSORS_GROUP, predecessorIdsOf } from '../../../model/volumes/writers.ts';

export const orphanedServices = (state: State, stack: string, specs: readonly ServiceSpec[]): Service[] =>
  [...state.services.values()].filter(
    (service) =>
      service.stack === stack && !isOneOff(service) && specs.every(({ Name }) => Name !== service.ownName),
  );

/** Records which services this one succeeds. A service that takes on the volume of one that has left the file most likely replaces it. `held` is its stored specification. */
export function noteReplacedService(
  state: State,
  id: string,
  spec: ServiceSpec,
  held: ServiceSpec | undefined,
  left: readonly Service[],
): void {
  const before = predecessorIdsOf(state, id);
  const added = volumeSources(spec).filter((source) => !held || !volumeSources(held).includes(source));
  const isSucceeded = (other: Service): boolean =>
    before.includes(other.id) || volumeSources(other.spec).some((source) => added.includes(source));
  const now = left.filter(isSucceeded).map((other) => other.id);
  // Services that were removed stay in the list, so that an unchanged file writes no row.
  const isChanged = !sameValue(
    now,
    before.filter((other) => state.services.has(other)),
  );
  if (isChanged) writeGroup(state, id, PREDECESSORS_GROUP, now);
}
