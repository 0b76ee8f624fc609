/**
 * Decides which tags a command needs looked up, and refuses the command if the registry of a running release gave no
 * digest (rule N4).
 */
import { asksUpdates } from '../autoupdate/sets.ts';
import type { Failure } from '../contract/errors.ts';
import type { PullChoice, ServiceSpec } from '../contract/spec.ts';
import type { Command } from '../input.ts';
import { runningClaims } from '../placement/slots.ts';
import { hasRegistryDigest } from '../records/claim.ts';
import { checkStored } from '../services/check.ts';
import { findService, isFailure } from '../services/find.ts';
import { isBuilt } from '../services/options/built.ts';
import type { Service } from '../services/read.ts';
import { failure } from '../shared/errors.ts';
import { digestOf, familiarImage, imageFault, registryIn, repositoryOf } from '../shared/image-name.ts';
import { PULL_POLICY_LABEL } from '../shared/labels.ts';
import type { State } from '../state.ts';
import { imageIn, isFixed, isOfTag, serviceNamed } from './pin.ts';

export interface TagQuery {
  image: string;
  /** digest that the services of this tag have now */
  known?: string;
  /** says when the command fails without a digest; `unlessLocal` excepts an image that was built or loaded here */
  need?: 'always' | 'unlessLocal';
}

/** A tag that a command gives to a service. */
interface Use {
  service: string;
  image: string;
  held: Service | undefined;
  policy: string | undefined;
  /** Automatic updates are refused without a digest, so the lookup must wait for a slow registry. */
  isFollowed?: boolean;
}

/** Lists the tags that must be looked up before this command. Only deploys and new images need that. */
export function tagsToRead(state: State, command: Command): TagQuery[] {
  const uses = usesIn(state, command);
  return [...new Set(uses.map(({ image }) => image))].map((image) =>
    queryOf(
      state,
      image,
      uses.filter((use) => use.image === image),
    ),
  );
}

/** Makes the query for a client of Docker's API, which does not say for which service it asks. */
export function clientQuery(state: State, image: string): TagQuery {
  const uses = [...state.services.values()].map((held) => ({
    service: held.name,
    image,
    held,
    policy: undefined,
  }));
  const { need } = queryOf(state, image, uses);
  return { image, ...(need && { need }) };
}

function queryOf(state: State, image: string, uses: readonly Use[]): TagQuery {
  const digests = new Set(uses.map((use) => (isSameTag(use) ? digestOf(imageIn(use.held!.spec)) : null)));
  const [known] = digests.size === 1 ? digests : [];
  const needs = uses.map((use) => (use.isFollowed ? 'always' : needOf(state, use)));
  const need = needs.includes('always') ? 'always' : needs.find((one) => one !== undefined);
  return { image, ...(known && { known }), ...(need && { need }) };
}

function usesIn(state: State, command: Command): Use[] {
  if (command.command === 'deploy')
    return command.services.flatMap((candidate) => {
      const checked = checkStored(candidate);
      if ('why' in checked) return [];
      const { spec } = checked;
      return useOf(serviceNamed(state, spec.Name), spec, imageIn(spec), command.pull);
    });
  if (command.command !== 'update' || command.change.image === undefined) return [];
  const service = findService(state, command.service);
  return isFailure(service) ? [] : useOf(service, service.spec, command.change.image, command.change.pull);
}

function useOf(held: Service | undefined, spec: ServiceSpec, image: string, pull?: PullChoice): Use[] {
  const isOwn = isBuilt(spec) && image === imageIn(spec);
  if (imageFault(image) !== null || isFixed(image) || isOwn) return [];
  const written = spec.Labels?.[PULL_POLICY_LABEL];
  // Hosts pull nothing for a service with `never`, so they could not get a new digest.
  const use = {
    service: held?.name ?? spec.Name,
    image,
    held,
    policy: written === 'never' ? written : (pull ?? written),
    isFollowed: asksUpdates({ spec }),
  };
  return use.policy === 'never' || (use.policy === 'missing' && isSameTag(use)) ? [] : [use];
}

const isSameTag = ({ held, image }: Use): boolean => held !== undefined && isOfTag(imageIn(held.spec), image);

function needOf(state: State, { held, image, policy }: Use): TagQuery['need'] {
  if (!held || isBuilt(held.spec)) return undefined;
  const [former, next] = [repositoryOf(imageIn(held.spec)), repositoryOf(image)];
  if (registryIn(former) !== registryIn(next)) return undefined;
  if (digestOf(imageIn(held.spec)) !== null)
    return former === next && policy !== 'missing' ? 'always' : 'unlessLocal';
  const isPulled = runningClaims(state, held).some(({ body }) => hasRegistryDigest(body));
  return isPulled ? 'unlessLocal' : undefined;
}

/** Refuses the whole command if one of its services needs a digest and got none. Otherwise half a release would run. */
export function refuseTags(
  state: State,
  command: Extract<Command, { command: 'deploy' | 'update' }>,
): Failure | null {
  // A restore asks for the release of its backup, and not for the newest one.
  if (command.command === 'deploy' && command.exact) return null;
  const findings = new Map(Object.entries(command.tags ?? {}));
  if (![...findings.values()].some((finding) => 'why' in finding)) return null;
  const replacesCompose = command.command === 'deploy' && command.handovers !== undefined;
  const failed = usesIn(state, command).flatMap((use) => {
    const [finding, need] = [findings.get(use.image), needOf(state, use)];
    if (!finding || !('why' in finding)) return [];
    const willDo = finding.isLocal || (use.policy === 'missing' && finding.isPresent);
    // The present release of a Compose project is the image that its host has.
    const hasRelease = need === 'unlessLocal' || (replacesCompose && !use.held && finding.isPresent);
    return need === 'always' || (hasRelease && !willDo) ? [{ ...use, why: finding.why }] : [];
  });
  const [first] = failed;
  if (!first) return null;
  const others = [...new Set(failed.map(({ image }) => familiarImage(image)))].slice(1);
  const also = others.length > 0 ? `, nor for ${others.join(', ')}` : '';
  const fault = `the registry gave no digest for ${familiarImage(first.image)} of ${first.service} (${first.why})${also}`;
  const isDockers = command.command === 'deploy' && command.edit !== undefined;
  return failure('REGISTRY_FAILED', `nothing was changed: ${fault}; ${wayOut(failed, isDockers)}`);
}

function wayOut(failed: readonly Use[], isDockers: boolean): string {
  const missing = isDockers
    ? `give the service the label ${PULL_POLICY_LABEL}=missing`
    : 'add `--pull missing` or write `pull_policy: missing`';
  if (failed.every((use) => !use.held || isSameTag(use)))
    return `try again, or ${missing} if the present release will do`;
  if (failed.some(({ policy }) => policy === 'missing'))
    return 'correct the tag, try again, or load the image on the hosts, this one too';
  return `correct the tag or try again; if the hosts have the image already, ${missing}`;
}
