/** Tells which anonymous volumes the next container of a slot takes over (rule D18). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { digestOf, withoutDigest } from '../../base/formats/image-name.ts';
import type { HostId } from '../../base/identity.ts';
import { type Slot, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { AnonymousVolumeUse } from '../../rows/records/copy.ts';
import type { Generation } from '../../rows/records/generation.ts';
import { specImage } from '../services/image.ts';
import type { Service } from '../services/read.ts';
import { type AnonymousVolumeRecord, anonymousRecordsOf, isOnlySeeded } from './anonymous.ts';
import { declaredAsData, keepsAnonymousPath, mountAt } from './anonymous-data.ts';
import { asksToStartFirst, cannotRunSideBySide } from './replacement.ts';

/** True if the service asks for new tasks beside the old ones, and nothing else rules that out. */
const asksAndCanStartFirst = (service: Service): boolean =>
  asksToStartFirst(service) && !cannotRunSideBySide(service);

/** A written volume outranks `start-first`, as a named one does. */
export const outlivesUpdate = (service: Service, { isWritten, path }: AnonymousVolumeRecord): boolean =>
  isWritten === true ||
  !asksAndCanStartFirst(service) ||
  declaredAsData(mountAt(service.spec, path)) === true;

/** True if another image has filled the volume, so that keeping it could serve old code. */
export function mayHoldOldCode(spec: ServiceSpec, { seededBy, path }: AnonymousVolumeUse): boolean {
  if (seededBy === undefined || declaredAsData(mountAt(spec, path)) === true) return false;
  return !isSameImage(seededBy, specImage(spec));
}

/** A deploy may add the digest of the image that runs already. */
export function isSameImage(one: string, other: string): boolean {
  const [first, second] = [digestOf(one), digestOf(other)];
  return first !== null && second !== null ? first === second : withoutDigest(one) === withoutDigest(other);
}

const serviceOf = (state: State, slot: Slot): Service | undefined =>
  state.table.unnamedBySlot.size === 0 ? undefined : state.services.get(slotService(slot));

/**
 * Lists the volumes that a new container of this generation takes over. An update that starts first leaves
 * the untouched ones to the old container.
 */
export function inheritedAnonymousVolumes(
  state: State,
  slot: Slot,
  generation?: Generation,
): AnonymousVolumeRecord[] {
  const service = serviceOf(state, slot);
  if (!service) return [];
  const wanted = generation === undefined ? [service.generation, ...service.alike] : [generation];
  const isHandedOver = (one: AnonymousVolumeRecord): boolean =>
    keepsAnonymousPath(service.spec, one.path) && outlivesUpdate(service, one);
  const present = anonymousRecordsOf(state, slot).filter(({ isFormer }) => !isFormer);
  // The task may have written to it since its host last looked. Only an update counts it.
  const isSeededAndHandedOver = (one: AnonymousVolumeRecord): boolean =>
    !wanted.includes(one.generation) &&
    present.findLast(({ path }) => path === one.path) === one &&
    isSameImage(one.seededBy ?? '', specImage(service.spec)) &&
    isHandedOver(one);
  return present.filter((one) =>
    isOnlySeeded(one) ? isSeededAndHandedOver(one) : wanted.includes(one.generation) || isHandedOver(one),
  );
}

/**
 * True if an update hands anonymous volumes from the slot's old container to its new one. `host`: only on
 * that host.
 */
export function inheritsAnonymousVolumes(state: State, slot: Slot, host?: HostId): boolean {
  const service = serviceOf(state, slot);
  if (!service) return false;
  return inheritedAnonymousVolumes(state, slot).some(
    (one) => (host === undefined || one.host === host) && outlivesUpdate(service, one),
  );
}
