/**
 * Pins a service to the digest that the registry has for its tag at the time of the deploy (rules N4, N5).
 * Otherwise hosts would run different releases once the tag moves.
 */

import { runningClaims } from '../../../auction/slots/slots.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { familiarImageName, withoutDigest } from '../../../base/formats/image-name.ts';
import type { State } from '../../../base/state.ts';
import { sameValue } from '../../../base/wire/same.ts';
import { isImageOfTag, isImmutableImage, specImage, withImage } from '../../../model/services/image.ts';
import type { Service } from '../../../model/services/read.ts';
import { digestSourceService, type TagLookups } from '../../../views/queries/tags.ts';

interface Settled {
  spec: ServiceSpec;
  /**
   * digest to store beside the specification, if the containers run it already: a changed specification would
   * replace them
   */
  pin: string | null;
  /** one line for the operator */
  note: string | null;
}

/**
 * Adds the digest of its tag to a specification. If the tag was not looked up, the service keeps its present
 * digest.
 */
export function pinImageDigest(
  state: State,
  held: Service | undefined,
  spec: ServiceSpec,
  findings: TagLookups,
): Settled {
  const image = specImage(spec);
  if (isImmutableImage(image)) return { spec, pin: null, note: null };
  const finding = Object.hasOwn(findings, image) ? findings[image] : undefined;
  const source = held ?? digestSourceService(state, spec);
  const former = source && isImageOfTag(specImage(source.spec), image) ? specImage(source.spec) : null;
  if (!finding || !('digest' in finding)) {
    const kept = former !== null && isImmutableImage(former) ? former : image;
    return { spec: withImage(spec, kept), pin: null, note: finding ? noteOf(spec, kept, finding) : null };
  }
  const pinned = `${familiarImageName(image)}@${finding.digest}`;
  if (held && former !== null && !isImmutableImage(former)) {
    const same = withImage(spec, former);
    const isOnlyPinned = sameValue(same.TaskTemplate, held.spec.TaskTemplate);
    const isRunning = isOnlyPinned && runsDigest(state, held, finding.digest);
    if (isRunning !== false) return { spec: same, pin: isRunning ? pinned : null, note: null };
  }
  return { spec: withImage(spec, pinned), pin: null, note: null };
}

function noteOf(
  { Name }: ServiceSpec,
  image: string,
  { why, isLocal }: { why: string; isLocal: boolean },
): string | null {
  const tag = familiarImageName(withoutDigest(image));
  if (isImmutableImage(image)) return `${Name} keeps its current version of ${tag} (${why})`;
  return isLocal ? null : `${Name}: each host runs whichever version of ${tag} it has or can pull (${why})`;
}

/** True if all containers of the service run this digest; null if some hosts do not report their image. */
function runsDigest(state: State, service: Service, digest: string): boolean | null {
  const running = runningClaims(state, service).map(({ body }) => body);
  // An image that was loaded from a file has no digest, but the same id.
  const ids = new Set(running.flatMap((body) => (body.digests?.includes(digest) ? [body.imageId] : [])));
  const isOf = running.map(({ imageId, digests }) =>
    imageId === undefined ? null : digests?.includes(digest) || imageId === digest || ids.has(imageId),
  );
  if (isOf.length === 0 || isOf.includes(false)) return false;
  return isOf.includes(null) ? null : true;
}
