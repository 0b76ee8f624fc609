/** What is known about a newer image of a service's tag, which the service has not taken (rule N4). */

import { familiarImageName, withoutDigest } from '../../base/formats/image-name.ts';
import { hash32 } from '../../base/random.ts';
import type { State } from '../../base/state.ts';
import { MAX_DATE_MS } from '../../base/time.ts';
import { sameValue } from '../../base/wire/same.ts';
import { flag, integer, object, optional, text } from '../../base/wire/shape.ts';
import { readDuty } from '../../rows/records/duty.ts';
import { NEWER_IMAGE_GROUP, readDeployFact } from './deploy-facts.ts';
import { specImage } from './image.ts';
import { latestSpec } from './parts.ts';
import type { Service } from './read.ts';
import { writeGroup } from './write.ts';

const newerShape = object({
  /** the service's image at that time; the record ends with it */
  of: text(500),
  digest: text(140),
  /** `shoal compose pull` has asked for this digest, so the next deploy takes it */
  isPulled: flag,
});
type NewerImage = ReturnType<typeof newerShape>;

/** The image of the last release, which may still wait for its dependencies. */
export const latestImageOf = (service: Service): string => specImage(latestSpec(service));

export const serviceTagOf = (service: Service): string =>
  familiarImageName(withoutDigest(latestImageOf(service)));

/** Returns what the last deploy or pull has found. */
export function newerImageOf({ table }: State, service: Service): NewerImage | undefined {
  const stored = readDeployFact(table, service.id, NEWER_IMAGE_GROUP, newerShape);
  return stored?.of === latestImageOf(service) ? stored : undefined;
}

export function storeNewerImage(state: State, id: string, newer: NewerImage | undefined): void {
  const stored = readDeployFact(state.table, id, NEWER_IMAGE_GROUP, newerShape);
  if (!sameValue(stored, newer)) writeGroup(state, id, NEWER_IMAGE_GROUP, newer ?? null);
}

const checkShape = object({
  at: integer(0, MAX_DATE_MS),
  /** These two are absent until the registry has answered. */
  hasNewer: optional(flag),
  needsLogin: optional(flag),
});
export type NewerImageCheck = ReturnType<typeof checkShape>;

export const NEWER_IMAGE_MEMORY = { type: 'newer-image', shape: checkShape };

/** One duty asks about each image with its digest. The name is cut and hashed, so that it fits into a row. */
export const newerImageSubject = (image: string): { name: string; id: string } => ({
  name: `${image.slice(-100)}#${hash32(image).toString(36)}`,
  id: 'image',
});

/** Returns what the daily check has found. */
export const newerImageCheckOf = ({ table }: State, service: Service): NewerImageCheck | null =>
  readDuty(table, NEWER_IMAGE_MEMORY, newerImageSubject(latestImageOf(service)))?.memory ?? null;
