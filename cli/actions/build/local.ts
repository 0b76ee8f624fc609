/** Finds and builds images in the Docker of this machine. */
import { randomUUID } from 'node:crypto';
import { existsSync, globSync } from 'node:fs';
import { join, matchesGlob } from 'node:path';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { imageRepository } from '../../../protocol/base/formats/image-name.ts';
import { BUILT_IMAGE_LABEL, EXTRA_BUILD_ARGS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { isSetAsideName } from '../../../protocol/base/formats/standby.ts';
import { shortList } from '../../../protocol/base/text/few-of.ts';
import { badRequest, CommandError } from '../../base/failure.ts';
import type { Io } from '../../base/io.ts';
import { readTextFile } from '../../base/text/text-file.ts';
import type { ImageBuild } from '../../compose/resolve/builds.ts';
import type { Context } from '../../connection/context.ts';
import { checksumOf } from './checksum.ts';
import { hasBuildx, mustDocker, NoDocker, runDocker } from './docker.ts';
import { askedPlatform, otherPlatform } from './platform.ts';

export interface LocalImage {
  id: string;
  /** digests of its layers, from the bottom up */
  layers: string[];
  /** such as `linux/amd64`; empty if the engine does not tell */
  platform: string;
  /** a registry has the image, so hosts pull it themselves */
  isPublic?: boolean;
  /** shoal or Compose has built it */
  isBuilt: boolean;
  /** shoal has built it under this name */
  isOwn: boolean;
  /**
   * the user has loaded or tagged it under a name from the file, or has given shoal build arguments that the
   * file lacks
   */
  isSupplied: boolean;
  createdAt: number;
  /** all its names when it was inspected */
  tags: string[];
  /** its names with a digest, if it may have been pushed to the registry that the file names */
  pushedAs: string[];
  /** this command has built the image; otherwise a user may have loaded it */
  isNew?: boolean;
  /** the other name under which this command has built it */
  builtAs?: string;
}

export const findLocalImage = async (
  context: Context,
  { image, isNamed }: ImageBuild,
  tag = image,
): Promise<LocalImage | null> => {
  const { code, out, err } = await runDocker(context.io, { args: ['image', 'inspect', tag] });
  if (code === 0) {
    const described = tryOr(null, () => JSON.parse(out)[0]);
    if (!described?.Id)
      throw buildError(
        image,
        'cannot be read, since `docker image inspect` described no image: check that Docker works on this machine, and try again',
      );
    const { Id, Created, RepoTags, RepoDigests, Config, RootFS, Os, Architecture, Variant } = described;
    const labels: Record<string, string> = Config?.Labels ?? {};
    const isBuilt = Object.keys(labels).some(
      (key) => key === BUILT_IMAGE_LABEL || key === 'com.docker.compose.service',
    );
    // Images inherit labels, so only the value tells which image a label is about.
    const isListedIn = (label: string): boolean => (labels[label] ?? '').split(',').includes(image);
    const isOwn = isListedIn(BUILT_IMAGE_LABEL);
    const isSupplied = isOwn ? isListedIn(EXTRA_BUILD_ARGS_LABEL) : isNamed;
    const platform = [Os, Architecture, Architecture === 'arm' && Variant].filter(Boolean).join('/');
    const digests: string[] = isNamed ? (RepoDigests ?? []) : [];
    const pushedAs = digests.filter((one) => imageRepository(one) === imageRepository(image));
    return {
      id: Id,
      layers: RootFS?.Layers ?? [],
      platform,
      isBuilt,
      isOwn,
      isSupplied,
      createdAt: Date.parse(Created),
      tags: RepoTags ?? [],
      pushedAs,
    };
  }
  if (/no such (image|object)/i.test(err)) return null;
  throw new NoDocker(err.trim().split('\n')[0]);
};

/** Variables that the `docker` program reads for itself. */
const OF_DOCKER = /^(DOCKER|BUILDX|BUILDKIT)_|_PROXY$/i;

/**
 * Passes the values of build arguments as environment variables, since every user of the machine can read
 * command lines. An argument stays in the flags if the environment has another value for its name.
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

export const buildError = (names: string, why: string): CommandError =>
  new CommandError({ code: 'BAD_SPEC', message: `${names} ${why}` });

/** Returns the flags that only BuildKit knows, and the variables that carry the values of secrets. */
function buildKitInputs({ image, contexts, ssh, secrets }: ImageBuild) {
  const flags = [...contexts].flatMap(([name, source]) => ['--build-context', `${name}=${source}`]);
  flags.push(...ssh.flatMap((key) => ['--ssh', key]));
  const env: Record<string, string> = {};
  for (const [at, { id, file, value, variable }] of secrets.entries()) {
    const carrier = `SHOAL_BUILD_SECRET_${at}`;
    if (value !== undefined) env[carrier] = value;
    else if (file === undefined)
      throw buildError(image, `was not built: set the variable ${variable} for its secret ${id}`);
    // Docker reads this flag as CSV, and a path may contain a comma.
    const source = file === undefined ? `env=${carrier}` : `"src=${file.replaceAll('"', '""')}"`;
    flags.push('--secret', `id=${id},${source}`);
  }
  return { flags, env };
}

/** What a build shares with the builds of its `service:` contexts. */
interface Run {
  context: Context;
  /** the hosts' platform, if it differs from this machine's */
  platform: string | undefined;
  isBuildx: boolean;
  /** the temporary random tags, which are removed at the end */
  tags: string[];
}

/**
 * Builds an image, and returns a random tag of it. No older image has that tag, and no registry can answer
 * for it.
 */
async function buildTagged(run: Run, wanted: ImageBuild, nameFlags: string[]): Promise<string> {
  const { context, isBuildx } = run;
  const { image, dockerfile, inline, bases } = wanted;
  refuseSetAside(wanted.context, dockerfile);
  const contexts = new Map(wanted.contexts);
  // A base is built without its name, which may belong to an image that the user has supplied.
  for (const [name, base] of bases) contexts.set(name, `docker-image://${await buildTagged(run, base, [])}`);
  const inputs = buildKitInputs({ ...wanted, contexts });
  const possible = wanted.flags.filter((flag) => flag !== '--pull' || bases.size === 0);
  if (possible.length < wanted.flags.length)
    context.tell(`note: ${image} is built without --pull, since no registry has its service: context`);
  const { flags, env } = hidden(possible, context.io);
  const tag = `temporary-tag.invalid/shoal:${randomUUID()}`;
  run.tags.push(tag);
  const args = [
    'build',
    ...nameFlags,
    '--tag',
    tag,
    '--label',
    `${BUILT_IMAGE_LABEL}=${wanted.names.join()}`,
    ...flags,
    ...inputs.flags,
  ];
  if (isBuildx) args.push('--load');
  let subject = `${image} was not built`;
  if (run.platform && !askedPlatform(context, wanted)) {
    args.push('--platform', run.platform);
    subject += ` for ${run.platform} (this needs base images for that platform, and QEMU or a machine with that CPU architecture)`;
  }
  if (!isBuildx && inputs.flags.length > 0)
    subject +=
      ' (secrets, ssh and additional_contexts need BuildKit: install the package docker-buildx or docker-buildx-plugin, and unset DOCKER_BUILDKIT)';
  const file = inline === undefined ? dockerfile : '-';
  if (file !== undefined) args.push('--file', file);
  args.push(wanted.context);
  const options = { args, input: inline, env: { ...env, ...inputs.env, ...SAME_ID }, isShown: true };
  await mustDocker(context.io, options, subject);
  return tag;
}

/** Builds the image and returns exactly the result of this build. */
async function buildFor(
  context: Context,
  wanted: ImageBuild,
  platform: string | undefined,
): Promise<LocalImage> {
  const { image } = wanted;
  if (platform) context.tell(`building ${image} for ${platform}, the platform of its hosts`);
  const run: Run = { context, platform, isBuildx: await hasBuildx(context.io), tags: [] };
  try {
    const found = await findLocalImage(context, wanted, await buildTagged(run, wanted, ['--tag', image]));
    if (found) return { ...found, isNew: true };
    throw buildError(
      image,
      'was built, but the builder has not loaded it into Docker: choose another one, as with BUILDX_BUILDER=default',
    );
  } finally {
    for (const tag of run.tags) await runDocker(context.io, { args: ['rmi', '--no-prune', tag] });
  }
}

/** Each command's finished builds, which other images with the same sources can reuse. */
const sharedBuilds = new WeakMap<Context, Map<string, LocalImage>>();

/** Builds an image, or only tags it if this command has made the same build under another name. */
export async function buildImage(
  context: Context,
  wanted: ImageBuild,
  users: ServiceSpec[],
): Promise<LocalImage> {
  const { image, names } = wanted;
  const platform = askedPlatform(context, wanted) ? undefined : await otherPlatform(context, users);
  if (names.length === 1) return buildFor(context, wanted, platform);
  const made = sharedBuilds.getOrInsertComputed(context, () => new Map());
  // The key includes the sources. Otherwise, after an edit during the first build, that image would be stored
  // with the checksum of newer sources.
  const sources = await checksumOf(context.io, { ...wanted, image: '' });
  const key = JSON.stringify([names, platform, sources]);
  const same = made.get(key);
  if (same) {
    await mustDocker(context.io, { args: ['tag', same.id, image] }, image);
    return { ...same, pushedAs: (await findLocalImage(context, wanted))?.pushedAs ?? [] };
  }
  const found = await buildFor(context, wanted, platform);
  made.set(key, { ...found, builtAs: image });
  return found;
}

/** Returns the ignored paths, with `/uploads/*` as `uploads`. */
function ignoredPaths(file: string): string[] {
  const lines = tryOr('', () => readTextFile(file)).split('\n');
  const paths = lines.map((line) => line.trim().replace(/^\.?\/|\/\**$/g, ''));
  return paths.filter((path) => /^[^#!]/.test(path));
}

/**
 * Refuses a build that would copy set-aside data into the image. A restore renames `uploads` to
 * `uploads-aside-DATE-TIME`, which `.dockerignore` no longer matches.
 */
export function refuseSetAside(folder: string, dockerfile = join(folder, 'Dockerfile')): void {
  const own = `${dockerfile}.dockerignore`;
  const file = existsSync(own) ? own : join(folder, '.dockerignore');
  const ignored = ignoredPaths(file);
  // A search of all subfolders would slow down every build, so `**` stands for two levels at most.
  const patterns = ignored.map((path) => `${path.replaceAll('**/', '{,*/,*/*/}')}-aside-*`);
  // Unlike Docker's, the `*` of Node matches no leading dot.
  const undotted = (path: string): string => path.replaceAll('.', '_');
  const isIgnored = (found: string): boolean =>
    ignored.some((path) => matchesGlob(undotted(found), `${undotted(path)}{,/**}`));
  const leaked = globSync(patterns, { cwd: folder }).filter(
    (found) => isSetAsideName(found) && !isIgnored(found),
  );
  if (leaked.length === 0) return;
  throw badRequest(
    `nothing was built, since the image could get ${shortList(leaked)}, which a restore has set aside: move that out of the project, or add the line **/*-aside-* to ${file}`,
  );
}
