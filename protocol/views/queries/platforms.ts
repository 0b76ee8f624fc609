import { runningClaims } from '../../auction/slots/slots.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { digestOf } from '../../base/formats/image-name.ts';
import { platformOf, runsOneOfPlatforms } from '../../base/formats/platform.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { sameValue } from '../../base/wire/same.ts';
import { hostBody, presentHosts } from '../../membership/verdict/view.ts';
import { hostAttributes } from '../../model/services/constraints/describe.ts';
import { type HostAttributes, isMet, parseConstraint } from '../../model/services/constraints/parse.ts';
import { containerOptions } from '../../model/services/options/index.ts';
import { MAX_PLATFORMS, storedPlatforms } from '../../model/services/platforms.ts';
import type { Service } from '../../model/services/read.ts';
import { isHealthy } from '../../rows/records/claim.ts';

/** The facts that the agent gathers before a command. */
export interface PlatformFindings {
  /** platforms by digest, or by name for an image without one; an empty list rules out no host */
  images: Record<string, string[]>;
  /** by image name, the hosts that lack an image which other hosts have and no registry provides */
  lacking?: Record<string, HostId[]>;
  /** the architectures that any host emulates, by QEMU's names; absent unless all hosts have reported */
  emulated?: string[];
}

export interface ImageChange {
  spec: ServiceSpec;
  held: Service | undefined;
  /** the image with its digest, if that is stored beside the specification */
  pin?: string | null;
}

/** A container that has served for this long proves that its host runs the image, if only by emulation. */
const PROOF_MS: Millis = 10_000;

const PLATFORM = /^[\w.-]{1,12}(\/[\w.-]{1,12}){0,2}$/;

export const pinnedImageOf = ({ spec, pin }: ImageChange): string =>
  pin ?? spec.TaskTemplate.ContainerSpec.Image;

export const isNewImage = ({ held, spec }: ImageChange): boolean =>
  held?.spec.TaskTemplate.ContainerSpec.Image !== spec.TaskTemplate.ContainerSpec.Image;

/**
 * Reads `Placement.Platforms`, where Docker's clients list the platforms of the image. Any value may be
 * stored there.
 */
export function listedPlatforms({ TaskTemplate }: ServiceSpec): string[] {
  const listed = TaskTemplate.Placement?.['Platforms'];
  return (Array.isArray(listed) ? listed.map(Object) : [])
    .map(({ OS, Architecture }) => [OS, Architecture].filter(Boolean).join('/'))
    .filter((platform) => platform !== '' && !platform.includes('unknown'));
}

/** Returns the platforms that this command has learnt; undefined: the stored ones stay. */
export function discoveredPlatforms(
  state: State,
  wanted: ImageChange,
  findings: PlatformFindings | undefined,
): string[] | undefined {
  const { spec, held } = wanted;
  const image = pinnedImageOf(wanted);
  const key = digestOf(image) ?? image;
  const found = findings && Object.hasOwn(findings.images, key) ? findings.images[key] : undefined;
  const listed = listedPlatforms(spec);
  const isListedAnew = !sameValue(listed, held ? listedPlatforms(held.spec) : []);
  const platforms = isListedAnew && listed.length > 0 ? listed : (found ?? carried(state, wanted, listed));
  if (platforms === undefined || platforms.length === 0) return platforms;
  const proven = provenHosts(state, wanted).filter((host) => !runsOneOfPlatforms(platforms, host));
  const all = [...new Set([...platforms, ...proven.map(platformOf)])];
  return all.length <= MAX_PLATFORMS && all.every((one) => PLATFORM.test(one)) ? all : [];
}

/** A client that repeats the list means it for a new image too. An emptied list lifts its limit. */
function carried(state: State, wanted: ImageChange, listed: string[]): string[] | undefined {
  const { held } = wanted;
  if (!held) return undefined;
  if (listed.length === 0) return listedPlatforms(held.spec).length > 0 ? [] : undefined;
  return storedPlatforms(state.table, held.id).some(({ image }) => image === pinnedImageOf(wanted))
    ? undefined
    : listed;
}

const provenHosts = (state: State, wanted: ImageChange): HostAttributes[] =>
  (wanted.held && !isNewImage(wanted) ? runningClaims(state, wanted.held) : [])
    .filter(({ body }) => isHealthy(body) && state.wall - body.since >= PROOF_MS)
    .map(({ row }) => hostAttributes(state, row.origin));

/** The hosts that meet the service's own constraints, also those that are away. */
export function hostsMeetingConstraints(state: State, { TaskTemplate }: ServiceSpec): HostAttributes[] {
  const constraints = (TaskTemplate.Placement?.Constraints ?? []).map(parseConstraint);
  return presentHosts(state)
    .filter((host) => hostBody(state, host)?.engineKind !== 'none')
    .map((host) => hostAttributes(state, host))
    .filter((host) => constraints.every((parsed) => 'why' in parsed || isMet(parsed, host)));
}

/** Returns the service's `platform` if its hosts could only emulate that. */
export function emulatedPlatformOf(state: State, spec: ServiceSpec): string | undefined {
  const { platform } = containerOptions(spec);
  const hosts = platform === undefined ? [] : hostsMeetingConstraints(state, spec);
  return hosts.length > 0 && !hosts.some((host) => runsOneOfPlatforms([platform ?? ''], host))
    ? platform
    : undefined;
}

export const joinHostNames = (hosts: HostAttributes[]): string => hosts.map(({ name }) => name).join(', ');
