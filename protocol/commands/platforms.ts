/** Stores the platforms of a command's images, and refuses an image that no host can run (rule N23). */
import type { Failure } from '../contract/errors.ts';
import type { ServiceSpec } from '../contract/spec.ts';
import { hostBody, presentHosts } from '../membership/view.ts';
import { runningClaims } from '../placement/slots.ts';
import { RUN } from '../records/claim.ts';
import { describeHost } from '../services/constraints/describe.ts';
import { type Described, isMet, parseConstraint } from '../services/constraints/parse.ts';
import { containerOptions } from '../services/options/index.ts';
import { MAX_IMAGES, MAX_PLATFORMS, PLATFORMS_GROUP, storedPlatforms } from '../services/platforms.ts';
import { isGlobal, type Service } from '../services/read.ts';
import { writeGroup } from '../services/write.ts';
import { failure } from '../shared/errors.ts';
import { digestOf, familiarImage, withoutDigest } from '../shared/image-name.ts';
import { emulatorNames, fits, machineOf, platformOf } from '../shared/platform.ts';
import type { State } from '../state.ts';
import type { Millis } from '../time.ts';
import { sameValue } from '../wire/same.ts';

/** The facts that the agent gathers before a command. */
export interface PlatformFindings {
  /** platforms by digest, or by name for an image without one; none: the image rules out no host */
  images: Record<string, string[]>;
  /** the architectures that any host emulates, in QEMU's words; absent unless all hosts have told */
  emulated?: string[];
}

interface Wanted {
  spec: ServiceSpec;
  held: Service | undefined;
  /** the image with its digest, if that is stored beside the specification */
  pin: string | null;
}

/** A container that has served for this long proves that its host runs the image, if only by emulation. */
const PROOF_MS: Millis = 10_000;
const PLATFORM = /^[\w.-]{1,12}(\/[\w.-]{1,12}){0,2}$/;

const imageOf = ({ spec, pin }: Wanted): string => pin ?? spec.TaskTemplate.ContainerSpec.Image;
const isNewImage = ({ held, spec }: Wanted): boolean =>
  held?.spec.TaskTemplate.ContainerSpec.Image !== spec.TaskTemplate.ContainerSpec.Image;

/** Reads `Placement.Platforms`, where Docker's clients list the platforms of the image. Any value may be stored there. */
export function listedPlatforms({ TaskTemplate }: ServiceSpec): string[] {
  const listed = TaskTemplate.Placement?.['Platforms'];
  return (Array.isArray(listed) ? listed.map(Object) : [])
    .map(({ OS, Architecture }) => [OS, Architecture].filter(Boolean).join('/'))
    .filter((platform) => platform !== '' && !platform.includes('unknown'));
}

/** Returns the platforms that this command has learnt; undefined: the stored ones stay. */
function learnt(state: State, wanted: Wanted, findings: PlatformFindings | undefined): string[] | undefined {
  const { spec, held } = wanted;
  const image = imageOf(wanted);
  const key = digestOf(image) ?? image;
  const found = findings && Object.hasOwn(findings.images, key) ? findings.images[key] : undefined;
  const listed = listedPlatforms(spec);
  const isListedAnew = !sameValue(listed, held ? listedPlatforms(held.spec) : []);
  const platforms = isListedAnew && listed.length > 0 ? listed : (found ?? carried(state, wanted, listed));
  if (platforms === undefined || platforms.length === 0) return platforms;
  const proven = provenHosts(state, wanted).filter((host) => !fits(platforms, host));
  const all = [...new Set([...platforms, ...proven.map(platformOf)])];
  return all.length <= MAX_PLATFORMS && all.every((one) => PLATFORM.test(one)) ? all : [];
}

/** A client that repeats the list means it for a new image too. An emptied list lifts its limit. */
function carried(state: State, wanted: Wanted, listed: string[]): string[] | undefined {
  const { held } = wanted;
  if (!held) return undefined;
  if (listed.length === 0) return listedPlatforms(held.spec).length > 0 ? [] : undefined;
  return storedPlatforms(state.table, held.id).some(({ image }) => image === imageOf(wanted))
    ? undefined
    : listed;
}

const provenHosts = (state: State, wanted: Wanted): Described[] =>
  (wanted.held && !isNewImage(wanted) ? runningClaims(state, wanted.held) : [])
    .filter(({ body }) => body.run === RUN.healthy && state.wall - body.since >= PROOF_MS)
    .map(({ row }) => describeHost(state, row.origin));

/** The hosts that meet the service's own constraints, also those that are away. */
export function hostsFor(state: State, { TaskTemplate }: ServiceSpec): Described[] {
  const constraints = (TaskTemplate.Placement?.Constraints ?? []).map(parseConstraint);
  return presentHosts(state)
    .filter((host) => hostBody(state, host)?.engineKind !== 'none')
    .map((host) => describeHost(state, host))
    .filter((host) => constraints.every((parsed) => 'why' in parsed || isMet(parsed, host)));
}

/** Returns the service's `platform` if its hosts could only emulate that. */
export function foreignPlatform(state: State, spec: ServiceSpec): string | undefined {
  const { platform } = containerOptions(spec);
  const hosts = platform === undefined ? [] : hostsFor(state, spec);
  return hosts.length > 0 && !hosts.some((host) => fits([platform ?? ''], host)) ? platform : undefined;
}

const platformsIn = (hosts: Described[]): string => [...new Set(hosts.map(platformOf))].sort().join(', ');
const namesIn = (hosts: Described[]): string => hosts.map(({ name }) => name).join(', ');

/** Returns one line if the service's processor and those of its hosts do not match. */
export function processorFault(
  state: State,
  wanted: Wanted,
  findings: PlatformFindings | undefined,
): string | null {
  const { spec, held } = wanted;
  const platforms = learnt(state, wanted, findings) ?? [];
  const { platform } = containerOptions(spec);
  if (platforms.length === 0 && platform === undefined) return null;
  const hosts = hostsFor(state, spec);
  const isOnly = `${spec.Name}: image ${familiarImage(withoutDigest(imageOf(wanted)))} is for ${platforms.join(', ')}`;
  const none = `but no host has such a processor (the hosts for it are ${platformsIn(hosts)})`;
  if (platform !== undefined) {
    if (isUnrunnable(state, spec, findings?.emulated))
      return `${spec.Name}: its platform is ${platform}, ${none}: remove or change \`platform\`, or install QEMU on a host`;
    return fits(platforms, machineOf(platform))
      ? null
      : `${isOnly}, but its platform is ${platform}: remove or change \`platform\`, or use another image`;
  }
  const unfit = hosts.filter((host) => !fits(platforms, host));
  if (unfit.length > 0 && unfit.length === hosts.length)
    return `${isOnly}, ${none}: build or choose an image for ${platformsIn(hosts)}, or set \`platform\` if a host emulates it`;
  if (!held || !isGlobal(spec) || !isNewImage(wanted)) return null;
  const running = runningClaims(state, held).map(({ row }) => row.origin);
  const dropped = unfit.filter(({ host }) => running.includes(host));
  if (dropped.length === 0) return null;
  return `${isOnly}, so its task on ${namesIn(dropped)} (${platformsIn(dropped)}) would end: use an image for that processor too, or add a constraint on node.platform.arch`;
}

function isUnrunnable(state: State, spec: ServiceSpec, emulated: string[] | undefined): boolean {
  const platform = emulated && foreignPlatform(state, spec);
  if (!platform) return false;
  return !hostsFor(state, spec).some((host) =>
    emulatorNames(platform, host).some((name) => emulated.includes(name)),
  );
}

export function refuseProcessors(
  state: State,
  services: readonly Wanted[],
  findings: PlatformFindings | undefined,
): Failure | null {
  const fault = services.map((wanted) => processorFault(state, wanted, findings)).find(Boolean);
  return fault ? failure('BAD_SPEC', fault) : null;
}

/** Stores the platforms of the service's image, and returns notes for the operator. */
export function storePlatforms(
  state: State,
  id: string,
  wanted: Wanted,
  findings: PlatformFindings | undefined,
): string[] {
  const { spec } = wanted;
  const image = imageOf(wanted);
  const stored = storedPlatforms(state.table, id);
  const before = stored.find((one) => one.image === image)?.platforms;
  const platforms = learnt(state, wanted, findings) ?? before;
  if (platforms === undefined || (platforms.length === 0 && before === undefined)) return [];
  const all = [{ image, platforms }, ...stored.filter((one) => one.image !== image)].slice(0, MAX_IMAGES);
  if (!sameValue(all, stored)) writeGroup(state, id, PLATFORMS_GROUP, all);
  if (!isGlobal(spec) || containerOptions(spec).platform !== undefined) return [];
  const unfit = hostsFor(state, spec).filter((host) => !fits(platforms, host));
  if (unfit.length === 0) return [];
  return [
    `${spec.Name} has no task on ${namesIn(unfit)}, since its image is only for ${platforms.join(', ')}`,
  ];
}
