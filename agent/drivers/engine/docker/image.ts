import type { Healthcheck } from '../../../../protocol/base/contract/spec.ts';
import type { PullPolicy } from '../../../../protocol/base/engine.ts';
import { isImageId } from '../../../../protocol/base/formats/image-name.ts';
import { matchesPlatform } from '../../../../protocol/base/formats/platform.ts';
import { type DockerApi, DockerFailed, nullIf404, stringField } from './connection.ts';

/**
 * Whether the text is an image reference. References become parts of request paths, so only Docker's alphabet
 * is allowed.
 */
export const isImageReference = (image: string): boolean =>
  /^[a-zA-Z0-9][\w.:/@-]{0,400}$/.test(image) && !image.includes('..') && !image.includes('//');

/** The fields that are read from Docker's description of an image. */
interface Image {
  Id: string;
  /** `NAME@sha256:...`, as in registries */
  RepoDigests?: string[] | null;
  Config?: {
    Labels?: Record<string, string> | null;
    Volumes?: object | null;
    Healthcheck?: Healthcheck | null;
  } | null;
}

/**
 * How long an image's description is reused after a pull, so that containers that start together share it.
 */
export const PULLED_IMAGE_INFO_CACHE_MS = 5_000;
export const IMAGE_INFO_CACHE_MS = 30_000;
/** The latest answers of each engine, by the reference and the id of the image. */
const answers = new WeakMap<DockerApi, Map<string, { at: number; image: Promise<Image | null> }>>();

/**
 * Describes an image, or returns null if it is missing. The containerd image store needs twenty times as long
 * for that as for a container, so a caller may accept an answer that is up to `maxAgeMs` old.
 */
export function inspectImage(
  connection: DockerApi,
  name: string,
  ms: number,
  maxAgeMs = 0,
): Promise<Image | null> {
  const known = answers.getOrInsertComputed(connection, () => new Map());
  const at = performance.now();
  for (const [key, answer] of known) if (at - answer.at > IMAGE_INFO_CACHE_MS) known.delete(key);
  const last = known.get(name);
  if (last && at - last.at < maxAgeMs) return last.image;
  const image = connection
    .call<Image>(`look for image ${name}`, ms, (docker) => docker.getImage(name).inspect())
    .catch(nullIf404);
  known.set(name, { at, image });
  image.then(
    (found) => found && known.set(found.Id, { at, image }),
    () => known.delete(name),
  );
  return image;
}

/**
 * Makes an image present. It pulls only if the image is missing, unless the policy says otherwise. Throws the
 * engine's reason in one line.
 */
export async function ensureImage(
  connection: DockerApi,
  image: string,
  callMs: number,
  pull: (image: string, platform?: string) => Promise<void>,
  { policy, platform }: { policy?: PullPolicy | undefined; platform?: string | undefined } = {},
): Promise<void> {
  if (!isImageReference(image)) throw new DockerFailed(`"${image}" is not a valid image reference`);
  // A digest or an id always means the same image.
  const mayBeOld = policy === 'always' && !image.includes('@') && !isImageId(image);
  if (!mayBeOld && (await isPresent(connection, image, callMs, platform))) return;
  if (policy === 'never') {
    throw new DockerFailed(
      `image ${image} is not on this host, and its pull_policy is never: load it here, or use another policy`,
    );
  }
  if (isImageId(image)) {
    throw new DockerFailed(
      `image id ${image} is not on this host, and ids cannot be pulled: load it here or refer to it by name`,
    );
  }
  await pull(image, platform);
  if (await isPresent(connection, image, callMs, platform)) return;
  throw new DockerFailed(`image ${image} was pulled, but the engine cannot find it`);
}

/** An image for another platform counts as missing. */
async function isPresent(
  connection: DockerApi,
  image: string,
  callMs: number,
  platform?: string,
): Promise<boolean> {
  const found = await inspectImage(connection, image, callMs);
  if (!found) return false;
  const traits = { os: stringField(found, 'Os') ?? '', arch: stringField(found, 'Architecture') ?? '' };
  return platform === undefined || matchesPlatform(platform, traits);
}

/** Splits an image reference. The tag defaults to `latest`, since Docker would otherwise pull all tags. */
export function repositoryAndTag(image: string): { fromImage: string; tag: string } {
  const at = image.indexOf('@');
  if (at >= 0) return { fromImage: image.slice(0, at), tag: image.slice(at + 1) };
  const colon = image.lastIndexOf(':');
  if (colon > image.lastIndexOf('/'))
    return { fromImage: image.slice(0, colon), tag: image.slice(colon + 1) };
  return { fromImage: image, tag: 'latest' };
}
