/** Decides what a deploy does about a tag that has moved, if nobody has said that (rule N4). */

import { isStateful } from '../../auction/slots/rollout-rows.ts';
import { runningClaims } from '../../auction/slots/slots.ts';
import type { PullChoice, ServiceSpec } from '../../base/contract/spec.ts';
import { digestOf, familiarImageName, isOfficialImage } from '../../base/formats/image-name.ts';
import { PULL_POLICY_LABEL } from '../../base/formats/labels.ts';
import { runsOneOfPlatforms } from '../../base/formats/platform.ts';
import { IMAGE_LABEL } from '../../base/formats/spec.ts';
import type { State } from '../../base/state.ts';
import { asksForAutoUpdates } from '../../model/autoupdate/sets.ts';
import { isImageOfTag, isImmutableImage } from '../../model/services/image.ts';
import { latestImageOf, newerImageOf } from '../../model/services/newer-image.ts';
import { hasBuiltImage } from '../../model/services/options/built.ts';
import { containerOptions } from '../../model/services/options/index.ts';
import { isOneOff, type Service } from '../../model/services/read.ts';
import { writesData } from '../../model/volumes/of-slot.ts';
import { hostsMeetingConstraints } from './platforms.ts';
import type { FoundTag, TagLookups } from './tags.ts';

/** A tag that a file gives to a service. */
export interface FileTag {
  spec: ServiceSpec;
  image: string;
  stack: string | null;
  /** the service that has this tag already; for a one-off command, its original */
  source: Service | undefined;
  /** for a new service, the digest with which a removed one has last written its data */
  removedDigest?: string | null;
  /** what `--pull`, `pull_policy` or automatic updates say */
  wish: 'follow' | 'keep' | undefined;
}

export interface MovedTag {
  service: string;
  image: string;
  /** what the tag means now */
  found: string;
  /**
   * `unchanged`: the image for the service's hosts is the same, or the user wants to keep it. `kept`: the
   * service stays behind unasked, as for an official image, which is nobody's own release. `unclear`: the
   * deploy is refused.
   */
  verdict: 'unchanged' | 'kept' | 'unclear';
  /** the digest that the service gets; null if it has none, and stays without one */
  digest: string | null;
}

export const serviceHasData = (state: State, service: Service): boolean =>
  writesData(service) || isStateful(state, service);

/** Lists the services with data that run a digest of a registry's tag, and get no automatic updates. */
export const pinnedServicesWithData = (state: State, services: Iterable<Service>): Service[] =>
  [...services].filter(
    (one) =>
      digestOf(latestImageOf(one)) !== null &&
      !isImmutableImage(one.spec.Labels?.[IMAGE_LABEL] ?? '') &&
      one.spec.Labels?.[PULL_POLICY_LABEL] !== 'never' &&
      !(isOneOff(one) || hasBuiltImage(one.spec) || asksForAutoUpdates(one)) &&
      serviceHasData(state, one),
  );

/** The digest that somebody has last asked for, by a deploy or by `shoal compose pull`. */
export function chosenDigest(state: State, service: Service): string | null {
  const newer = newerImageOf(state, service);
  return newer?.isPulled ? newer.digest : digestOf(latestImageOf(service));
}

const hasData = (state: State, { source, removedDigest }: FileTag): boolean =>
  source ? serviceHasData(state, source) : Boolean(removedDigest);

const formerDigest = (state: State, { source, removedDigest = null }: FileTag): string | null =>
  source ? chosenDigest(state, source) : removedDigest;

export function tagWishOf(spec: ServiceSpec, pull?: PullChoice): FileTag['wish'] {
  const written = spec.Labels?.[PULL_POLICY_LABEL];
  const policy = written === 'never' ? written : (pull ?? written);
  if (policy === undefined) return asksForAutoUpdates({ spec }) ? 'follow' : undefined;
  return policy === 'always' ? 'follow' : 'keep';
}

/** Lists the digests with which the registry's image for a tag must be compared. */
export function digestsToCompare(state: State, file: readonly FileTag[], tag: string): string[] {
  const undecided = file.filter(({ image, wish }) => image === tag && !wish);
  if (!undecided.some((one) => hasData(state, one))) return [];
  // A service without a digest runs whatever its host has pulled.
  const runningDigests = ({ source }: FileTag): string[] =>
    source ? runningClaims(state, source).flatMap(({ body }) => body.digests?.[0] ?? []) : [];
  return [...new Set(undecided.flatMap((one) => formerDigest(state, one) ?? runningDigests(one)))];
}

/** True if the tag has moved only for the sake of other processors, or of attestations. */
export function isSameImageFor(state: State, spec: ServiceSpec, found: FoundTag, former: string): boolean {
  const changed = found.changedSince?.[former];
  if (!changed || changed.length === 0) return changed !== undefined;
  // Hosts may emulate any platform for such a service.
  if (containerOptions(spec).platform !== undefined) return false;
  return !hostsMeetingConstraints(state, spec).some((host) => runsOneOfPlatforms(changed, host));
}

/** True if all containers of the service run this digest; null if some hosts do not report their image. */
export function runsDigest(state: State, service: Service, digest: string): boolean | null {
  const running = runningClaims(state, service).map(({ body }) => body);
  // An image that was loaded from a file has no digest, but the same id.
  const ids = new Set(running.flatMap((body) => (body.digests?.includes(digest) ? [body.imageId] : [])));
  const isOf = running.map(({ imageId, digests }) =>
    imageId === undefined ? null : digests?.includes(digest) || imageId === digest || ids.has(imageId),
  );
  if (isOf.length === 0 || isOf.includes(false)) return false;
  return isOf.includes(null) ? null : true;
}

function hasMoved(state: State, tag: FileTag, { digest }: FoundTag): boolean {
  const former = formerDigest(state, tag);
  if (former !== null) return former !== digest;
  const { source } = tag;
  if (!source) return false;
  return runningClaims(state, source).length > 0 && runsDigest(state, source, digest) === false;
}

/** Judges the tag of a service with data. Undefined: the service follows it. */
function verdictOf(state: State, tag: FileTag, found: FoundTag) {
  const { spec, image, wish } = tag;
  if (wish === 'follow' || !hasMoved(state, tag, found)) return undefined;
  if (wish === 'keep') return 'unchanged';
  const digest = formerDigest(state, tag);
  if (digest && isSameImageFor(state, spec, found, digest)) return 'unchanged';
  if (isOfficialImage(image)) return 'kept';
  // An image that needs a login is the user's own.
  return found.needsLogin ? undefined : 'unclear';
}

/**
 * Lists the services with data that have this tag in the same stack, also those that the deploy leaves out.
 */
function peersWithData(state: State, { image, stack }: FileTag, file: readonly FileTag[]): FileTag[] {
  const present = [...state.services.values()]
    .filter((one) => stack !== null && one.stack === stack && !isOneOff(one))
    .filter((one) => isImageOfTag(latestImageOf(one), image) && serviceHasData(state, one))
    .map(
      (source) =>
        file.find(({ spec }) => spec.Name === source.name) ?? {
          spec: source.spec,
          image,
          stack,
          source,
          wish: tagWishOf(source.spec),
        },
    );
  const returning = file.filter(({ removedDigest }) => removedDigest);
  return [...present, ...returning].filter((peer) => isImageOfTag(peer.image, image));
}

/** A service without data stays with a peer that keeps its image, since the two are one release. */
function judge(state: State, tag: FileTag, found: FoundTag, file: readonly FileTag[]) {
  const { source, spec, wish } = tag;
  if (hasData(state, tag)) {
    const verdict = verdictOf(state, tag, found);
    return verdict && ({ verdict, digest: formerDigest(state, tag) } as const);
  }
  if (wish === 'follow' || (source && !hasMoved(state, tag, found))) return undefined;
  for (const peer of peersWithData(state, tag, file)) {
    const verdict = verdictOf(state, peer, found);
    if (verdict === undefined || verdict === 'unclear') continue;
    const digest = formerDigest(state, source ? tag : peer);
    if (digest && isSameImageFor(state, spec, found, digest))
      return { verdict: 'unchanged', digest } as const;
    if (verdict === 'kept' || peer.wish === 'keep') return { verdict: 'kept', digest } as const;
  }
  return undefined;
}

/** Lists the services of a file that do not simply follow their tag. */
export function findMovedTags(state: State, file: readonly FileTag[], tags: TagLookups = {}): MovedTag[] {
  return file.flatMap((tag) => {
    const { spec, image } = tag;
    const found = Object.hasOwn(tags, image) ? tags[image] : undefined;
    if (!found || !('digest' in found)) return [];
    const judged = judge(state, tag, found, file);
    return judged
      ? { ...judged, service: spec.Name, image: familiarImageName(image), found: found.digest }
      : [];
  });
}
