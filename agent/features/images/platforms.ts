/**
 * Tells the platforms and default commands of this host's copies of images, and the processors that it
 * emulates.
 */
import { readdir } from 'node:fs/promises';
import { digestOf } from '../../../protocol/base/formats/image-name.ts';
import { type DockerApi, getField, nullIf404, stringField } from '../../drivers/engine/docker/connection.ts';
import { isImageReference } from '../../drivers/engine/docker/image.ts';
import { ENGINE_TIMING } from '../../drivers/engine/timing.ts';

interface ImageCopy {
  image: string;
  platform: string;
  /** The copy may have come from a registry, which may have the image for other platforms too. */
  hasDigest: boolean;
  /** Its only digest is its id, which the containerd image store also gives to loaded images. */
  isDigestItsId: boolean;
  /** Its default command, as far as it fits into an answer. */
  command?: string[] | undefined;
}

export const MAX_IMAGE_CMD_ARGS = 20;
export const MAX_IMAGE_ARG_LENGTH = 1_000;

/** False if in doubt, so that nothing relies on a registry which may not have the image. */
export const isFromRegistry = ({ hasDigest, isDigestItsId }: ImageCopy): boolean =>
  hasDigest && !isDigestItsId;

export interface HostPlatforms {
  copies: ImageCopy[];
  /** architectures in QEMU's words */
  emulated: string[];
}

/** Rejects with a one-line error if the engine does not answer. */
export async function hostPlatforms(
  connection: DockerApi,
  images: readonly string[],
): Promise<HostPlatforms> {
  const copies = await Promise.all(images.filter(isImageReference).map((image) => copyOf(connection, image)));
  const formats = await readdir('/proc/sys/fs/binfmt_misc').catch(() => []);
  return { copies: copies.flat(), emulated: formats.flatMap((name) => /^qemu-(.+)/.exec(name)?.[1] ?? []) };
}

async function copyOf(connection: DockerApi, image: string): Promise<HostPlatforms['copies']> {
  const found = await connection
    .call(`show image ${image}`, ENGINE_TIMING.callMs, (docker) => docker.getImage(image).inspect())
    .catch(nullIf404);
  const [os, arch, variant] = ['Os', 'Architecture', 'Variant'].map((key) => stringField(found, key));
  if (!os || !arch) return [];
  const listed = getField(found, 'RepoDigests');
  const digests = Array.isArray(listed) ? listed.map((name) => digestOf(String(name))) : [];
  const hasDigest = digests.length > 0;
  const isDigestItsId = hasDigest && digests.every((digest) => digest === stringField(found, 'Id'));
  const platform = [os, arch, arch === 'arm' && variant].filter(Boolean).join('/');
  return [{ image, platform, hasDigest, isDigestItsId, command: commandOf(found) }];
}

function commandOf(image: unknown): string[] | undefined {
  const given = getField(getField(image, 'Config'), 'Cmd');
  const words = Array.isArray(given) ? given.slice(0, MAX_IMAGE_CMD_ARGS).map(String) : undefined;
  return words?.every((word) => word.length <= MAX_IMAGE_ARG_LENGTH) ? words : undefined;
}
