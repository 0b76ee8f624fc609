/** Tells why a service never gets a digest automatically: it has had that digest before (rule I4). */

import { digestOf } from '../../base/formats/image-name.ts';
import type { State } from '../../base/state.ts';
import { MAX_REFUSED_DIGESTS, restoredRefusedDigests } from '../services/auto-release.ts';
import { latestSpec } from '../services/parts.ts';
import type { Service } from '../services/read.ts';
import { type LastImageCheck, readImageCheck } from './checks.ts';
import { type AutoUpdateSet, serviceImage } from './sets.ts';

/** True if the service has this digest, or a release that waits will give it to the service. */
export const hasImageDigest = (service: Service, digest: string): boolean =>
  digestOf(serviceImage({ spec: latestSpec(service) })) === digest;

interface Refusal {
  why: string;
  hasFailed: boolean;
}

/** Returns null if the service has the digest now, or has never had it. */
export function whyDigestRefused(
  state: State,
  service: Service,
  digest: string,
  last?: LastImageCheck | null,
): Refusal | null {
  if (hasImageDigest(service, digest)) return null;
  const { id, name, auto } = service;
  const had = service.releases.filter(({ task }) => digestOf(task.ContainerSpec.Image) === digest);
  const failed = had.find((version) => version.failed !== undefined)?.failed;
  if (failed !== undefined) return { why: failed, hasFailed: true };
  const isLeft =
    had.length > 0 ||
    auto?.tried.includes(digest) ||
    restoredRefusedDigests(state.table, id).includes(digest) ||
    (last?.digest === digest && last.left.includes(id));
  return isLeft ? { why: `${name} was switched away from this image`, hasFailed: false } : null;
}

/**
 * Lists the digests that automatic updates refuse for a service. A backup stores them, or its restore would
 * undo a rollback.
 */
export function refusedDigests(state: State, { tag }: AutoUpdateSet, service: Service): string[] {
  const last = readImageCheck(state, tag)?.memory;
  const known = new Set([
    last?.digest,
    ...service.releases.map(({ task }) => digestOf(task.ContainerSpec.Image)),
    ...(service.auto?.tried ?? []),
    ...restoredRefusedDigests(state.table, service.id),
  ]);
  return [...known]
    .flatMap((digest) => (digest && whyDigestRefused(state, service, digest, last) ? digest : []))
    .slice(0, MAX_REFUSED_DIGESTS);
}
