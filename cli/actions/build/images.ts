/**
 * Builds the images of a compose file on this machine and uploads them to the agent. Other hosts fetch them
 * from that agent, since no registry has them.
 */

import type { ServiceDetail } from '../../../protocol/base/contract/services.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { digestOf, familiarImageName } from '../../../protocol/base/formats/image-name.ts';
import {
  AUTO_UPDATE_LABEL,
  BUILD_CHECKSUM_LABEL,
  BUILT_IMAGE_ID_LABEL,
} from '../../../protocol/base/formats/labels.ts';
import { machineOf, matchesPlatform } from '../../../protocol/base/formats/platform.ts';
import { CommandError } from '../../base/failure.ts';
import { oneLine } from '../../base/output/output.ts';
import { exactName, type ImageBuild } from '../../compose/resolve/builds.ts';
import type { Context } from '../../connection/context.ts';
import {
  type BuildDecision,
  builtIdOf,
  followsSources,
  judgeSources,
  sourcesLabel,
  storedChecksum,
} from './changed.ts';
import { checksumOf, UNKNOWN_CHECKSUM } from './checksum.ts';
import { NoDocker, runDocker } from './docker.ts';
import { isLeftOver, markDeployBuild, unmarkDeployBuild } from './leftover.ts';
import { buildError, buildImage, findLocalImage, type LocalImage } from './local.ts';
import { askedPlatform, askFit } from './platform.ts';
import { isBuildOf, isDeployer, ship } from './ship.ts';

/**
 * `missing`: build only images that this machine does not have, as `docker compose up` does. `changed`: also
 * those with changed sources.
 */
type BuildMode = 'missing' | 'changed' | 'always' | 'never';

interface BuildChoice {
  stack: string;
  mode: BuildMode;
  /** change nothing, and say what `mode` would build */
  isDry: boolean;
  /** a dry run keeps the running image in place of one that it would build */
  assumesSame?: boolean;
  /** keeps the running build in place of an image that is left over on this machine */
  skipsLeftovers?: boolean | undefined;
}

const usersOf = (services: readonly ServiceSpec[], image: string): ServiceSpec[] =>
  services.filter(({ TaskTemplate }) => familiarImageName(TaskTemplate.ContainerSpec.Image) === image);

/** Returns why the hosts cannot run this image, or null. */
const faultOf = async (context: Context, { image }: ImageBuild, users: ServiceSpec[], found: LocalImage) =>
  (await askFit(context, withImage(users, image, exactName(image, found.id), found.id), found.platform))
    .fault;

/** Returns those of these services that are deployed, as they are now. */
const deployedOf = async (context: Context, users: readonly ServiceSpec[]): Promise<ServiceDetail[]> => {
  const { data } = await context.call('GET /services', {});
  const held = users.flatMap(({ Name }) => data.find(({ name }) => name === Name) ?? []);
  const details = await Promise.all(
    held.map(({ id }) => context.call('GET /services/:service', { params: { service: id } })),
  );
  return details.map((detail) => detail.data);
};

/**
 * The containerd image store gives a digest to images that were never pushed, so only the registry can tell.
 * A pull by digest moves no tag.
 */
const isInRegistry = async (
  { io }: Context,
  { pushedAs: [name], platform }: LocalImage,
): Promise<boolean> => {
  if (name === undefined) return false;
  const env = { DOCKER_DEFAULT_PLATFORM: platform };
  return (await runDocker(io, { args: ['pull', '--quiet', name], env })).code === 0;
};

/**
 * This machine may have a login that the hosts lack. Automatic updates need the registry, so their image is
 * never sent instead.
 */
async function mayHostsPull(
  context: Context,
  stack: string,
  image: string,
  users: ServiceSpec[],
): Promise<boolean> {
  if (users.some(followsTag)) return true;
  const query = { stack, pull: 'check' } as const;
  const answer = await context.call('GET /images/:image', { params: { image }, query }).catch(() => null);
  return !answer?.data.isPullDenied;
}

/**
 * True if a service already runs this digest. The registry is then not asked, so its outage replaces no
 * container.
 */
function runsDigest(deployed: ServiceDetail[], held: LocalImage): boolean {
  const digests = held.pushedAs.map(digestOf);
  const images = deployed.map(({ spec }) => spec.TaskTemplate.ContainerSpec.Image);
  return images.some((image) => digests.includes(digestOf(image)));
}

/** True if the local image fits the wanted platform. An image for another platform counts as missing. */
const suits = async (context: Context, wanted: ImageBuild, users: ServiceSpec[], held: LocalImage) => {
  if (held.platform === '') return true;
  const asked = askedPlatform(context, wanted);
  return asked
    ? matchesPlatform(asked, machineOf(held.platform))
    : !(await faultOf(context, wanted, users, held));
};

interface Provided {
  /** the image on this machine; if there is none, the deployed build is kept */
  found?: LocalImage | null;
  kept?: ServiceDetail;
  isPulled?: boolean;
  /** checksum of the sources, if the image is built from them, or would be without a dry run */
  checksum?: string;
}

/** Finds, pulls or builds the image on this machine. */
const provide = async (
  context: Context,
  wanted: ImageBuild,
  users: ServiceSpec[],
  deployed: ServiceDetail[],
  { stack, mode, isDry, skipsLeftovers }: BuildChoice,
): Promise<Provided> => {
  const { image, isNamed, isAlways } = wanted;
  const isForced = mode === 'always' || (isAlways && mode !== 'never');
  const held = await findLocalImage(context, wanted);
  if (held && skipsLeftovers && (await isLeftOver(context, wanted, held, deployed))) {
    context.tell(
      `note: the current build stays, since ${image} is left over on this machine; omit --no-build to deploy this folder's code`,
    );
    return {};
  }
  const mayPullOlder = mode === 'missing' && isNamed && !held && followsSources(wanted, deployed);
  const compared =
    (mode === 'changed' || mayPullOlder) && !isForced ? await checksumOf(context.io, wanted) : undefined;
  const verdict: BuildDecision = compared
    ? await judgeSources(context, wanted, held, deployed, compared)
    : {};
  const { kept, why, mustBuild = isForced } = verdict;
  const tellUnbuilt = (reason: string): void =>
    context.tell(`note: ${image} was not built, since ${reason}; add --build to deploy this folder's code`);
  async function isPublic(found: LocalImage, isPulled: boolean): Promise<boolean> {
    if (found.isBuilt) return false;
    if (runsDigest(deployed, found)) return true;
    return (isPulled || (await isInRegistry(context, found))) && mayHostsPull(context, stack, image, users);
  }
  if (kept) return { kept };
  if (held && !mustBuild) {
    const found = { ...held, isPublic: await isPublic(held, false) };
    if (found.isPublic || mode === 'never' || (await suits(context, wanted, users, held))) {
      if (why) tellUnbuilt(why);
      return { found };
    }
  }
  if (mode === 'never') return {};
  const mayPull = isNamed && !mustBuild && !held && !isDry;
  if (mayPull && (await runDocker(context.io, { args: ['pull', '--quiet', image] })).code === 0) {
    if (compared) tellUnbuilt('its registry has it');
    const pulled = await findLocalImage(context, wanted);
    return { found: pulled && { ...pulled, isPublic: await isPublic(pulled, true) }, isPulled: true };
  }
  // The checksum comes first, so that an edit during the build counts as a change at the next deploy.
  const checksum = compared ?? (await checksumOf(context.io, wanted));
  const found = isDry ? null : await buildImage(context, wanted, users);
  if (found) await markDeployBuild(context, wanted, found, checksum);
  return { checksum, found };
};

/**
 * Returns the checksum for the service's label. An image from an earlier build gets `UNKNOWN_CHECKSUM`, since
 * a service without the label is taken for one that 0.5 has deployed.
 */
function checksumFor(
  id: string,
  { isPulled, checksum }: Provided,
  deployed: ServiceDetail[],
): string | undefined {
  if (checksum) return checksum;
  const same = deployed.filter((service) => builtIdOf(service) === id);
  return same.length === 0 && !isPulled ? UNKNOWN_CHECKSUM : same.map(storedChecksum).find(Boolean);
}

/**
 * The hosts pull what a deployer has pushed. An admin's build is always sent, since they may have no login
 * for its registry.
 */
const isPushedByDeployer = async (context: Context, stack: string, image: string, found: LocalImage) => {
  if (!found.isBuilt || found.pushedAs.length === 0) return false;
  return (await isDeployer(context, stack, image)) && isInRegistry(context, found);
};

/** Automatic updates refuse an image that is named by its digest. */
const followsTag = ({ Labels }: ServiceSpec): boolean => (Labels?.[AUTO_UPDATE_LABEL] ?? 'false') !== 'false';

/**
 * Pins the image to the build's digest. The registry has confirmed only that digest, and its tag may name
 * another image.
 */
function pinned(spec: ServiceSpec, { pushedAs: [name = ''] }: LocalImage): ServiceSpec {
  const { TaskTemplate } = spec;
  const Image = `${familiarImageName(TaskTemplate.ContainerSpec.Image)}@${digestOf(name)}`;
  return {
    ...spec,
    TaskTemplate: { ...TaskTemplate, ContainerSpec: { ...TaskTemplate.ContainerSpec, Image } },
  };
}

/** Writes the exact image into all services that name it, also services without a `build` of their own. */
const withImage = (
  services: readonly ServiceSpec[],
  name: string,
  exact: string,
  id: string,
  checksum?: string,
): ServiceSpec[] =>
  services.map((spec) => {
    const { TaskTemplate } = spec;
    const { ContainerSpec } = TaskTemplate;
    if (familiarImageName(ContainerSpec.Image) !== name) return spec;
    const Labels = { ...ContainerSpec.Labels, [BUILT_IMAGE_ID_LABEL]: id };
    return {
      ...spec,
      Labels: checksum ? { ...spec.Labels, [BUILD_CHECKSUM_LABEL]: sourcesLabel(checksum, id) } : spec.Labels,
      TaskTemplate: { ...TaskTemplate, ContainerSpec: { ...ContainerSpec, Image: exact, Labels } },
    };
  });

/** Labels the services of these builds as built, so that they can be checked before their images exist. */
export const asIfBuilt = (services: ServiceSpec[], builds: readonly ImageBuild[]): ServiceSpec[] =>
  builds.reduce((all, { image }) => withImage(all, image, image, 'none'), services);

/**
 * The build that a service runs now, unless the file names another image than the one that it was built as.
 */
const presentImage = (deployed: ServiceDetail[], { image, isNamed }: ImageBuild) => {
  for (const { spec } of deployed) {
    const { Image, Labels } = spec.TaskTemplate.ContainerSpec;
    const id = Labels?.[BUILT_IMAGE_ID_LABEL];
    if (id === undefined) continue;
    if (!isNamed || isBuildOf(image, { exact: Image, id })) return { exact: Image, id };
  }
  return null;
};

/** Builds one image of these services, and sends it nowhere. */
export async function buildHere(
  context: Context,
  services: readonly ServiceSpec[],
  wanted: ImageBuild,
): Promise<void> {
  await buildImage(context, wanted, usersOf(services, wanted.image)).catch((error) => {
    if (!(error instanceof NoDocker)) throw error;
    throw buildError(wanted.image, `was not built: ${oneLine(error.message)}`);
  });
  await unmarkDeployBuild(context, wanted);
}

/** Returns the services with the images that were built for them. */
export const buildImages = async (
  context: Context,
  given: readonly ServiceSpec[],
  builds: readonly ImageBuild[],
  choice: BuildChoice,
): Promise<ServiceSpec[]> => {
  const { stack, mode, isDry } = choice;
  let services = [...given];
  for (const wanted of builds) {
    const { image } = wanted;
    const users = usersOf(services, image);
    const deployed = await deployedOf(context, users);
    const provided = await provide(context, wanted, users, deployed, choice).catch((error): Provided => {
      if (!(error instanceof NoDocker)) throw error;
      if (mode === 'never' || isDry) return {};
      const names = builds.map((one) => one.image).join(', ');
      const advice =
        'deploy from a machine with Docker, or use --no-build, which keeps the current build unless `image` names a new one in a registry';
      throw buildError(
        names,
        `must be built, but Docker is not reachable on this machine (${oneLine(error.message)}): ${advice}`,
      );
    });
    const { found, kept } = provided;
    if (found?.isPublic) continue;
    const running = presentImage(kept ? [kept] : deployed, wanted);
    if (found && found.id !== running?.id && (await isPushedByDeployer(context, stack, image, found))) {
      if (found.isNew && !users.some(followsTag))
        services = services.map((spec) => (users.includes(spec) ? pinned(spec, found) : spec));
      continue;
    }
    const fault = found && !isDry ? await faultOf(context, wanted, users, found) : null;
    if (fault) throw new CommandError({ code: 'BAD_SPEC', message: fault });
    const held = found ? await ship(context, { ...found, image }, { stack, running, isDry }) : running;
    if ((!held || provided.checksum) && isDry && mode !== 'never')
      context.tell(`note: ${image} would be built`);
    else if (!held && wanted.isNamed) continue;
    else if (!held) throw buildError(image, 'was never built: omit --no-build');
    const planned = isDry && provided.checksum && !choice.assumesSame ? null : held;
    const id = planned?.id ?? 'none';
    const checksum = checksumFor(id, provided, kept ? [kept] : deployed);
    services = withImage(services, image, planned?.exact ?? image, id, checksum);
  }
  return services;
};
