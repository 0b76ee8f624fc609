/**
 * Builds the images of a compose file on this machine and uploads them to the agent. Other hosts fetch them from that
 * agent, since no registry has them.
 */

import { Readable } from 'node:stream';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { sharedLayers } from '../../../protocol/base/formats/image-archive.ts';
import {
  digestOf,
  familiarImage,
  repositoryOf,
  withoutDigest,
} from '../../../protocol/base/formats/image-name.ts';
import { BUILT_ID_LABEL, BUILT_LABEL } from '../../../protocol/base/formats/labels.ts';
import { isFor, machineOf } from '../../../protocol/base/formats/platform.ts';
import { CommandError } from '../../base/failure.ts';
import type { Io } from '../../base/io.ts';
import { oneLine } from '../../base/output/output.ts';
import { exactName, type ImageBuild } from '../../compose/resolve/builds.ts';
import type { Context } from '../../connection/context.ts';
import { joinCopy } from '../copy/there.ts';
import { imageArchive, mustDocker, NoDocker, runDocker } from './docker.ts';
import { askedPlatform, askFit, otherPlatform } from './platform.ts';
import { shownAsSent } from './sent.ts';
import { refuseSetAside } from './set-aside.ts';

/** `missing`: build only images that this machine does not have, as `docker compose up` does. */
type BuildMode = 'missing' | 'always' | 'never';

interface BuildChoice {
  mode: BuildMode;
  /** change nothing, and say what `mode` would build */
  isDry: boolean;
}

interface Found {
  id: string;
  /** digests of its layers, from the bottom up */
  layers: string[];
  /** such as `linux/amd64`; empty if the engine does not tell */
  platform: string;
  /** a registry has the image, so hosts pull it themselves */
  isPublic?: boolean;
  /** shoal or Compose has built it */
  isBuilt: boolean;
  /** its names with a digest, if it may have been pushed to the registry that the file names */
  pushedAs: string[];
  /** this command has built the image; otherwise a user may have loaded it */
  isNew?: boolean;
}

const find = async (context: Context, { image, isNamed }: ImageBuild): Promise<Found | null> => {
  const { code, out, err } = await runDocker(context.io, { args: ['image', 'inspect', image] });
  if (code === 0) {
    const [{ Id, RepoDigests, Config, RootFS, Os, Architecture, Variant }] = JSON.parse(out);
    const labels: object = Config?.Labels ?? {};
    const isBuilt = Object.keys(labels).some(
      (key) => key === BUILT_LABEL || key === 'com.docker.compose.service',
    );
    const platform = [Os, Architecture, Architecture === 'arm' && Variant].filter(Boolean).join('/');
    const digests: string[] = isNamed ? (RepoDigests ?? []) : [];
    const pushedAs = digests.filter((one) => repositoryOf(one) === repositoryOf(image));
    return { id: Id, layers: RootFS?.Layers ?? [], platform, isBuilt, pushedAs };
  }
  if (/no such (image|object)/i.test(err)) return null;
  throw new NoDocker(err.trim().split('\n')[0]);
};

/** Variables that the `docker` program reads for itself. */
const OF_DOCKER = /^(DOCKER|BUILDX|BUILDKIT)_|_PROXY$/i;

/**
 * Passes the values of build arguments as environment variables, since every user of the machine can read command
 * lines. An argument stays in the flags if the environment has another value for its name.
 */
const hidden = (flags: readonly string[], { env }: Io): { flags: string[]; env: Record<string, string> } => {
  const values: Record<string, string> = {};
  const rest = flags.map((flag, at) => {
    const [, name = '', value = ''] = /^([^=]+)=([\s\S]*)$/.exec(flag) ?? [];
    const isFree = (env[name] ?? value) === value && !OF_DOCKER.test(name);
    if (name === '' || !isFree || flags[at - 1] !== '--build-arg') return flag;
    values[name] = value;
    return name;
  });
  return { flags: rest, env: values };
};

/** In the containerd image store an attestation is part of the image's id, and differs at each build. */
const SAME_ID = { BUILDX_NO_DEFAULT_ATTESTATIONS: '1' };

const build = async (context: Context, wanted: ImageBuild, users: ServiceSpec[]): Promise<void> => {
  const { image, dockerfile, inline } = wanted;
  refuseSetAside(wanted.context, dockerfile);
  const { flags, env } = hidden(wanted.flags, context.io);
  const platform = askedPlatform(context, wanted) ? undefined : await otherPlatform(context, users);
  if (platform) context.tell(`building ${image} for ${platform}, the platform of its hosts`);
  const file = inline === undefined ? (dockerfile ?? []) : '-';
  const args = ['build', '--tag', image, '--label', `${BUILT_LABEL}=${image}`, ...flags];
  if (platform) args.push('--platform', platform);
  args.push(...[file].flat().flatMap((path) => ['--file', path]), wanted.context);
  const how = ` for ${platform} (this needs base images for that platform, and QEMU or a machine with that CPU architecture)`;
  const options = { args, input: inline, env: { ...env, ...SAME_ID }, isShown: true };
  await mustDocker(context.io, options, `${image} was not built${platform ? how : ''}`);
};

const usersOf = (services: readonly ServiceSpec[], image: string): ServiceSpec[] =>
  services.filter(({ TaskTemplate }) => familiarImage(TaskTemplate.ContainerSpec.Image) === image);

/** Returns why the hosts cannot run this image, or null. */
const faultOf = async (context: Context, { image }: ImageBuild, users: ServiceSpec[], found: Found) =>
  (await askFit(context, withImage(users, image, exactName(image, found.id), found.id), found.platform))
    .fault;

/** Returns the containers of those of these services that are deployed, as they are now. */
const deployedContainers = async (context: Context, users: readonly ServiceSpec[]) => {
  const { data } = await context.call('GET /services', {});
  const held = users.flatMap(({ Name }) => data.find(({ name }) => name === Name) ?? []);
  const details = await Promise.all(
    held.map(({ id }) => context.call('GET /services/:service', { params: { service: id } })),
  );
  return details.map((detail) => detail.data.spec.TaskTemplate.ContainerSpec);
};

/** The containerd image store gives a digest to images that were never pushed, so only the registry can tell. A pull by digest moves no tag. */
const isInRegistry = async ({ io }: Context, { pushedAs: [name], platform }: Found): Promise<boolean> => {
  if (name === undefined) return false;
  const env = { DOCKER_DEFAULT_PLATFORM: platform };
  return (await runDocker(io, { args: ['pull', '--quiet', name], env })).code === 0;
};

/** A digest that a service runs needs no question, so a registry that is down replaces no container. */
const isPublic = async (context: Context, users: ServiceSpec[], held: Found): Promise<boolean> => {
  if (held.isBuilt || held.pushedAs.length === 0) return false;
  const digests = held.pushedAs.map(digestOf);
  const deployed = await deployedContainers(context, users);
  return deployed.some(({ Image }) => digests.includes(digestOf(Image))) || isInRegistry(context, held);
};

/** An image that is here for another platform counts as missing. */
const suits = async (context: Context, wanted: ImageBuild, users: ServiceSpec[], held: Found) => {
  if (held.platform === '') return true;
  const asked = askedPlatform(context, wanted);
  return asked ? isFor(asked, machineOf(held.platform)) : !(await faultOf(context, wanted, users, held));
};

/** Finds, pulls or builds the image on this machine. Returns null if the image is missing and `mode` forbids a build. */
const provide = async (
  context: Context,
  wanted: ImageBuild,
  users: ServiceSpec[],
  { mode, isDry }: BuildChoice,
): Promise<Found | null> => {
  const { image, isNamed, isAlways } = wanted;
  const isForced = !isDry && (mode === 'always' || (isAlways && mode === 'missing'));
  const held = await find(context, wanted);
  if (held && !isForced && (await isPublic(context, users, held))) return { ...held, isPublic: true };
  if (held && !isForced && (mode === 'never' || (await suits(context, wanted, users, held)))) return held;
  if (mode === 'never' || isDry) return null;
  const mayPull = isNamed && !isForced && !held;
  const isPulled = mayPull && (await runDocker(context.io, { args: ['pull', '--quiet', image] })).code === 0;
  if (!isPulled) await build(context, wanted, users);
  const found = await find(context, wanted);
  return found && { ...found, isNew: !isPulled, isPublic: isPulled && !found.isBuilt };
};

const send = async (context: Context, image: string, layers: string[], shared: number): Promise<void> => {
  context.tell(
    `sending ${image}${shared > 0 ? ` (${layers.length - shared} of ${layers.length} layers)` : ''}`,
  );
  const archive = shownAsSent(context, image, imageArchive(context.io, image, layers, shared));
  const stdin = Readable.from(archive, { objectMode: false });
  // Print the cause here: the agent only sees that the upload broke off.
  stdin.once('error', (error) => context.tell(`docker save: ${oneLine(error.message)}`));
  await joinCopy(context, await context.imageData({ image }), image, { stdin });
};

/** Sends the layers that the agent's engine lacks, and the whole image if the engine does not accept that. */
const give = async (context: Context, image: string, layers: string[]): Promise<void> => {
  const { data } = await context.call('GET /images/:image', { params: { image } });
  if (data.isHere) return;
  const shared = sharedLayers(layers, data.chains ?? []);
  await send(context, image, layers, shared).catch((error) => {
    if (shared === 0) throw error;
    return send(context, image, layers, 0);
  });
};

/** True if the caller may not send builds, as a deployer may not, and the registry has this very build. */
const mustComeFromRegistry = async (context: Context, image: string, found: Found): Promise<boolean> => {
  if (!found.isBuilt || found.pushedAs.length === 0) return false;
  const isRefused = await context.call('GET /images/:image', { params: { image } }).then(
    () => false,
    (error) => error instanceof CommandError && error.code === 'NOT_ALLOWED',
  );
  return isRefused && isInRegistry(context, found);
};

/** Tells the agent that it may remove the image once nothing needs it. The image works without that. */
const handOver = (context: Context, image: string, tag: string): Promise<unknown> =>
  context.call('POST /images/:image/built', { params: { image }, body: { tag } }).catch((error) => {
    if (!(error instanceof CommandError)) throw error;
  });

/** Writes the exact image into all services that name it, also services without a `build` of their own. */
const withImage = (
  services: readonly ServiceSpec[],
  name: string,
  exact: string,
  id: string,
): ServiceSpec[] =>
  services.map((spec) => {
    const { TaskTemplate } = spec;
    const { ContainerSpec } = TaskTemplate;
    if (familiarImage(ContainerSpec.Image) !== name) return spec;
    const Labels = { ...ContainerSpec.Labels, [BUILT_ID_LABEL]: id };
    return {
      ...spec,
      TaskTemplate: { ...TaskTemplate, ContainerSpec: { ...ContainerSpec, Image: exact, Labels } },
    };
  });

/** Marks the services of these builds, for a check before their images exist. */
export const asIfBuilt = (services: ServiceSpec[], builds: readonly ImageBuild[]): ServiceSpec[] =>
  builds.reduce((all, { image }) => withImage(all, image, image, 'none'), services);

/** The build that a service runs now, unless the file names another image than the one that it was built as. */
const presentImage = async (
  context: Context,
  services: readonly ServiceSpec[],
  { image, isNamed }: ImageBuild,
) => {
  for (const { Image, Labels } of await deployedContainers(context, usersOf(services, image))) {
    const id = Labels?.[BUILT_ID_LABEL];
    if (id === undefined) continue;
    if (!isNamed || familiarImage(withoutDigest(Image)) === exactName(image, id)) return { exact: Image, id };
  }
  return null;
};

const unbuilt = (names: string, why: string): CommandError =>
  new CommandError({ code: 'BAD_SPEC', message: `${names} ${why}` });

/** Builds one image of these services, and sends it nowhere. */
export const buildHere = (
  context: Context,
  services: readonly ServiceSpec[],
  wanted: ImageBuild,
): Promise<void> =>
  build(context, wanted, usersOf(services, wanted.image)).catch((error) => {
    if (!(error instanceof NoDocker)) throw error;
    throw unbuilt(wanted.image, `was not built: ${oneLine(error.message)}`);
  });

/** Returns the services with the images that were built for them. */
export const buildImages = async (
  context: Context,
  given: readonly ServiceSpec[],
  builds: readonly ImageBuild[],
  choice: BuildChoice,
): Promise<ServiceSpec[]> => {
  const { mode, isDry } = choice;
  let services = [...given];
  for (const wanted of builds) {
    const { image } = wanted;
    const found = await provide(context, wanted, usersOf(services, image), choice).catch((error) => {
      if (!(error instanceof NoDocker)) throw error;
      if (mode === 'never' || isDry) return null;
      const names = builds.map((one) => one.image).join(', ');
      const advice =
        'deploy from a machine with Docker, or use --no-build, which keeps the current build unless `image` names a new one in a registry';
      throw unbuilt(
        names,
        `must be built, but Docker is not reachable on this machine (${oneLine(error.message)}): ${advice}`,
      );
    });
    if (found && (found.isPublic || (await mustComeFromRegistry(context, image, found)))) continue;
    const fault = found && !isDry ? await faultOf(context, wanted, usersOf(services, image), found) : null;
    if (fault) throw new CommandError({ code: 'BAD_SPEC', message: fault });
    const exact = found && exactName(image, found.id);
    if (exact && !isDry) {
      await mustDocker(context.io, { args: ['tag', found.id, exact] }, image);
      await give(context, exact, found.layers);
      if (found.isNew) await handOver(context, exact, image);
    }
    const held = found && exact ? { exact, id: found.id } : await presentImage(context, services, wanted);
    if (!held && isDry && mode !== 'never') context.tell(`note: ${image} would be built`);
    else if (!held && wanted.isNamed) continue;
    else if (!held) throw unbuilt(image, 'was never built: omit --no-build');
    services = withImage(services, image, held?.exact ?? image, held?.id ?? 'none');
  }
  return services;
};
