/**
 * Distinguishes the services of one compose file from services that merely have the same stack name
 * (rule D16). Two sides of a partition may each deploy a file of their own, with one volume under two service
 * names.
 */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { list, object, readIfValid, text } from '../../base/wire/shape.ts';
import { fieldGroupRow } from '../services/rows.ts';
import { writeGroup } from '../services/write.ts';
import { volumeSources } from './of-slot.ts';

/**
 * The field group with the volumes that a service was created with, and the ids of the services that shared
 * them in its files.
 */
export const VOLUME_SHARERS_GROUP = 'Shares';

const MAX_LENGTH = 10_000;
const shape = object({
  volumes: list(text(MAX_LENGTH), MAX_LENGTH),
  services: list(text(MAX_LENGTH), MAX_LENGTH),
});

/** Undefined for a service that came without a whole file, or from an older version. */
function sharesOf({ table }: State, id: string): ReturnType<typeof shape> | undefined {
  const value = fieldGroupRow(table, id, VOLUME_SHARERS_GROUP)?.body.value;
  return value === undefined ? undefined : (readIfValid(shape, value, VOLUME_SHARERS_GROUP) ?? undefined);
}

/** True if both services were created with one volume, and no file has had both of them. */
export function areFromOtherComposeFiles(state: State, a: string, b: string): boolean {
  const [ofA, ofB] = [sharesOf(state, a), sharesOf(state, b)];
  if (!ofA || !ofB || ofA.services.includes(b) || ofB.services.includes(a)) return false;
  return ofA.volumes.some((volume) => ofB.volumes.includes(volume));
}

/** Notes which services of a deployed file share volumes. An unchanged file writes no row. */
export function recordVolumeSharers(
  state: State,
  file: readonly { id: string; spec: ServiceSpec; isNew: boolean }[],
): void {
  for (const { id, spec } of file.filter(({ isNew }) => isNew)) {
    const volumes = volumeSources(spec);
    if (volumes.length === 0) continue;
    const sharing = file.filter(
      (other) => other.id !== id && volumeSources(other.spec).some((one) => volumes.includes(one)),
    );
    writeGroup(state, id, VOLUME_SHARERS_GROUP, { volumes, services: sharing.map((other) => other.id) });
  }
  const shares = file.flatMap(({ id }) => {
    const held = sharesOf(state, id);
    return held ? { id, held } : [];
  });
  const byVolume = Map.groupBy(
    shares.flatMap(({ id, held }) => held.volumes.map((volume) => ({ id, volume }))),
    ({ volume }) => volume,
  );
  for (const { id, held } of shares) {
    const others = new Set(held.volumes.flatMap((volume) => byVolume.get(volume) ?? []).map((one) => one.id));
    const met = [...others].filter((other) => other !== id && areFromOtherComposeFiles(state, id, other));
    if (met.length > 0)
      writeGroup(state, id, VOLUME_SHARERS_GROUP, { ...held, services: [...held.services, ...met] });
  }
}
