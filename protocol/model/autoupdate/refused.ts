/** Tells why a service never gets a digest automatically: it has had that digest before (rule I4). */

import { digestOf } from '../../base/formats/image-name.ts';
import type { State } from '../../base/state.ts';
import { MAX_REFUSED, refusedInBackup } from '../services/auto-release.ts';
import { versionsOf } from '../services/history.ts';
import { droppedImage } from '../services/next-release.ts';
import type { Service } from '../services/read.ts';
import { checksOf, type LastCheck } from './checks.ts';
import { imageOf, type UpdateSet } from './sets.ts';

/** True if the service has this digest, or a release that waits will give it to the service. */
export const hasDigest = (service: Service, digest: string): boolean =>
  digestOf(imageOf({ spec: service.next?.spec ?? service.spec })) === digest;

interface Refusal {
  why: string;
  hasFailed: boolean;
}

/** Returns null if the service has the digest now, or has never had it. */
export function refusalOf(
  state: State,
  service: Service,
  digest: string,
  last?: LastCheck | null,
): Refusal | null {
  if (hasDigest(service, digest)) return null;
  const { id, name, auto } = service;
  const had = versionsOf(state, id).filter(({ task }) => digestOf(task.ContainerSpec.Image) === digest);
  const failed = had.find((version) => version.failed !== undefined)?.failed;
  if (failed !== undefined) return { why: failed, hasFailed: true };
  const isLeft =
    had.length > 0 ||
    auto?.tried.includes(digest) ||
    refusedInBackup(state.table, id).includes(digest) ||
    digestOf(droppedImage(state.table, id) ?? '') === digest ||
    (last?.digest === digest && last.left.includes(id));
  return isLeft ? { why: `${name} was switched away from this image`, hasFailed: false } : null;
}

/** Lists the digests that automatic updates refuse for a service. A backup stores them, or its restore would undo a rollback. */
export function refusedDigests(state: State, { tag }: UpdateSet, service: Service): string[] {
  const last = checksOf(state, tag)?.memory;
  const known = new Set([
    last?.digest,
    digestOf(droppedImage(state.table, service.id) ?? ''),
    ...versionsOf(state, service.id).map(({ task }) => digestOf(task.ContainerSpec.Image)),
    ...(service.auto?.tried ?? []),
    ...refusedInBackup(state.table, service.id),
  ]);
  return [...known]
    .flatMap((digest) => (digest && refusalOf(state, service, digest, last) ? digest : []))
    .slice(0, MAX_REFUSED);
}
