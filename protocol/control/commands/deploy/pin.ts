/**
 * Pins a service to the digest that the registry has for its tag at the time of the deploy (rules N4, N5).
 * Otherwise hosts would run different releases once the tag moves.
 */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { familiarImageName, withoutDigest } from '../../../base/formats/image-name.ts';
import type { State } from '../../../base/state.ts';
import { sameValue } from '../../../base/wire/same.ts';
import { isImageOfTag, isImmutableImage, specImage, withImage } from '../../../model/services/image.ts';
import type { Service } from '../../../model/services/read.ts';
import type { MovedTag } from '../../../views/queries/moved-tags.ts';
import { runsDigest } from '../../../views/queries/moved-tags.ts';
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
 * digest. `moved` says that it does not follow its tag.
 */
export function pinImageDigest(
  state: State,
  held: Service | undefined,
  spec: ServiceSpec,
  findings: TagLookups,
  moved?: MovedTag,
): Settled {
  const image = specImage(spec);
  if (isImmutableImage(image)) return { spec, pin: null, note: null };
  const found = Object.hasOwn(findings, image) ? findings[image] : undefined;
  const finding = moved ? moved.digest && { digest: moved.digest } : found;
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
