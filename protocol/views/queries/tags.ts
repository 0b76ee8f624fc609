/** Decides which tags a command needs looked up, and whether it can do without their digests (rule N4). */

import { runningClaims } from '../../auction/slots/slots.ts';
import type { PullChoice, ServiceSpec } from '../../base/contract/spec.ts';
import { digestOf, imageNameFault, imageRegistry, imageRepository } from '../../base/formats/image-name.ts';
import { ONE_OFF_LABEL, PULL_POLICY_LABEL } from '../../base/formats/labels.ts';
import { STACK_LABEL } from '../../base/formats/spec.ts';
import type { Command, DeployCommand } from '../../base/input.ts';
import type { State } from '../../base/state.ts';
import { asksForAutoUpdates } from '../../model/autoupdate/sets.ts';
import { checkStoredSpec } from '../../model/services/check.ts';
import { findService, isFailure, serviceNamed } from '../../model/services/find.ts';
import { isImageOfTag, isImmutableImage, specImage } from '../../model/services/image.ts';
import { latestImageOf } from '../../model/services/newer-image.ts';
import { hasBuiltImage } from '../../model/services/options/built.ts';
import { isOneOff, type Service } from '../../model/services/read.ts';
import { digestBeforeRemoval } from '../../model/volumes/removed-folders.ts';
import { hasRegistryDigest } from '../../rows/records/claim.ts';
import type { FileTag } from './moved-tags.ts';
import { digestsToCompare, tagWishOf } from './moved-tags.ts';

export interface FoundTag {
  digest: string;
  /** those of the registry's image, such as `linux/amd64` and `linux/arm/v7`; absent if unknown */
  platforms?: string[];
  /** for each digest of `compared` that could be read, the platforms whose image is another one now */
  changedSince?: Record<string, string[]>;
  /** the registry refuses the image without a login; absent if unknown */
  needsLogin?: boolean | undefined;
}

/**
 * The digest of a tag, or why there is none. `isLocal`: the host that asked has the image, but not from a
 * registry. `isPresent`: it has the image, from wherever.
 */
export type TagLookup = FoundTag | { why: string; isLocal: boolean; isPresent?: boolean };

/** findings by image name, as written in the command */
export type TagLookups = Record<string, TagLookup>;

export interface TagQuery {
  image: string;
  /** digest that the services of this tag have now */
  known?: string;
  /**
   * says when the command fails without a digest; `unlessLocal` excepts an image that was built or loaded
   * here
   */
  need?: 'always' | 'unlessLocal';
  /** If the tag has moved away from one of these digests, the answer has `changedSince` and `needsLogin`. */
  compared?: string[];
  /** asks for `needsLogin` in any case */
  asksAccess?: boolean;
}

/** A tag that a command gives to a service. */
export interface ImageTagUse {
  service: string;
  image: string;
  held: Service | undefined;
  policy: string | undefined;
  /** Automatic updates are refused without a digest, so the lookup must wait for a slow registry. */
  isFollowed?: boolean;
}

/** Lists the tags that must be looked up before this command. Only deploys and new images need that. */
export function tagsToResolve(state: State, command: Command): TagQuery[] {
  const uses = imageTagUsesIn(state, command);
  const ofFile = fileTagsIn(state, command);
  return [...Map.groupBy(uses, ({ image }) => image)].map(([image, same]) => {
    const compared = digestsToCompare(state, ofFile, image);
    return { ...queryOf(state, image, same), ...(compared.length > 0 && { compared }) };
  });
}

/**
 * Lists all tags that a file gives. A service without a lookup of its own gets that of another with its tag.
 */
export function fileTagsIn(state: State, command: Command): FileTag[] {
  if (command.command !== 'deploy' || command.edit || command.exact) return [];
  return command.services.flatMap((candidate) => {
    const checked = checkStoredSpec(candidate);
    if ('why' in checked) return [];
    return fileTagOf(state, checked.spec, command) ?? [];
  });
}

export function fileTagOf(
  state: State,
  spec: ServiceSpec,
  given: Partial<Pick<DeployCommand, 'stack' | 'pull'>> = {},
): FileTag | undefined {
  const image = specImage(spec);
  if (isImmutableImage(image) || hasBuiltImage(spec)) return undefined;
  const former = digestSourceService(state, spec);
  const isSame = former && !hasBuiltImage(former.spec) && isImageOfTag(latestImageOf(former), image);
  const stack = given.stack ?? spec.Labels?.[STACK_LABEL] ?? null;
  const source = isSame ? former : undefined;
  const removedDigest = former ? null : digestBeforeRemoval(state, spec, image);
  // Automatic updates choose the image of a service, and so that of its one-off commands.
  const inherited = source && isOneOff({ spec }) && asksForAutoUpdates(source) ? 'keep' : undefined;
  return { spec, image, stack, source, removedDigest, wish: tagWishOf(spec, given.pull) ?? inherited };
}

/** Makes the query for a client of Docker's API, which does not say for which service it asks. */
export function dockerClientTagQuery(state: State, image: string): TagQuery {
  const uses = [...state.services.values()].map((held) => ({
    service: held.name,
    image,
    held,
    policy: undefined,
  }));
  const { need } = queryOf(state, image, uses);
  return { image, ...(need && { need }) };
}

function queryOf(state: State, image: string, uses: readonly ImageTagUse[]): TagQuery {
  const digests = new Set(
    uses.map((use) => (keepsSameTag(use) ? digestOf(specImage(use.held!.spec)) : null)),
  );
  const [known] = digests.size === 1 ? digests : [];
  const needs = uses.map((use) => (use.isFollowed ? 'always' : whenDigestRequired(state, use)));
  const need = needs.includes('always') ? 'always' : needs.find((one) => one !== undefined);
  return { image, ...(known && { known }), ...(need && { need }) };
}

export function imageTagUsesIn(state: State, command: Command): ImageTagUse[] {
  if (command.command === 'deploy')
    return command.services.flatMap((candidate) => {
      const checked = checkStoredSpec(candidate);
      if ('why' in checked) return [];
      const { spec } = checked;
      const pull = command.pull ?? (keepsDigest(spec, command.named) ? 'missing' : undefined);
      const uses = useOf(serviceNamed(state, spec.Name), spec, specImage(spec), pull);
      return uses.filter((use) => !keepsItsTag({ ...use, held: digestSourceService(state, spec) }));
    });
  if (command.command !== 'update' || command.change.image === undefined) return [];
  const service = findService(state, command.service);
  return isFailure(service) ? [] : useOf(service, service.spec, command.change.image, command.change.pull);
}

/**
 * Returns the service whose digest a specification keeps if its tag is not looked up. For a one-off command,
 * that is its original.
 */
export const digestSourceService = (state: State, { Name, Labels }: ServiceSpec): Service | undefined =>
  serviceNamed(state, Name) ?? serviceNamed(state, Labels?.[ONE_OFF_LABEL] ?? '');

const keepsItsTag = (use: ImageTagUse): boolean => use.policy === 'missing' && keepsSameTag(use);

/** True for a dependency that was not named, unless its file says when to pull (rule C56). */
const keepsDigest = ({ Name, Labels }: ServiceSpec, named: readonly string[] | undefined): boolean =>
  named !== undefined && !named.includes(Name) && Labels?.[PULL_POLICY_LABEL] === undefined;

function useOf(
  held: Service | undefined,
  spec: ServiceSpec,
  image: string,
  pull?: PullChoice,
): ImageTagUse[] {
  const isOwn = hasBuiltImage(spec) && image === specImage(spec);
  if (imageNameFault(image) !== null || isImmutableImage(image) || isOwn) return [];
  const written = spec.Labels?.[PULL_POLICY_LABEL];
  // Hosts pull nothing for a service with `never`, so they could not get a new digest.
  const use = {
    service: held?.name ?? spec.Name,
    image,
    held,
    policy: written === 'never' ? written : (pull ?? written),
    isFollowed: asksForAutoUpdates({ spec }),
  };
  return use.policy === 'never' || keepsItsTag(use) ? [] : [use];
}

export const keepsSameTag = ({ held, image }: ImageTagUse): boolean =>
  held !== undefined && isImageOfTag(specImage(held.spec), image);

export function whenDigestRequired(state: State, { held, image, policy }: ImageTagUse): TagQuery['need'] {
  if (!held || hasBuiltImage(held.spec)) return undefined;
  const [former, next] = [imageRepository(specImage(held.spec)), imageRepository(image)];
  if (imageRegistry(former) !== imageRegistry(next)) return undefined;
  if (digestOf(specImage(held.spec)) !== null)
    return former === next && policy !== 'missing' ? 'always' : 'unlessLocal';
  const isPulled = runningClaims(state, held).some(({ body }) => hasRegistryDigest(body));
  return isPulled ? 'unlessLocal' : undefined;
}
