/** Tells the platforms of this host's copies of images, and the processors that it emulates. */
import { readdir } from 'node:fs/promises';
import { type Connection, field, nullIfMissing, text } from '../../drivers/engine/docker/connection.ts';
import { isImageReference } from '../../drivers/engine/docker/image.ts';
import { TIMING } from '../../drivers/engine/timing.ts';

export interface HostPlatforms {
  /** `hasDigest`: the copy may have come from a registry, which may have the image for other platforms too */
  copies: { image: string; platform: string; hasDigest: boolean }[];
  /** architectures in QEMU's words */
  emulated: string[];
}

/** Rejects with one line if the engine does not answer. */
export async function hostPlatforms(
  connection: Connection,
  images: readonly string[],
): Promise<HostPlatforms> {
  const copies = await Promise.all(images.filter(isImageReference).map((image) => copyOf(connection, image)));
  const formats = await readdir('/proc/sys/fs/binfmt_misc').catch(() => []);
  return { copies: copies.flat(), emulated: formats.flatMap((name) => /^qemu-(.+)/.exec(name)?.[1] ?? []) };
}

async function copyOf(connection: Connection, image: string): Promise<HostPlatforms['copies']> {
  const found = await connection
    .call(`show image ${image}`, TIMING.callMs, (docker) => docker.getImage(image).inspect())
    .catch(nullIfMissing);
  const [os, arch, variant] = ['Os', 'Architecture', 'Variant'].map((key) => text(found, key));
  const digests = field(found, 'RepoDigests');
  const platform = [os, arch, arch === 'arm' && variant].filter(Boolean).join('/');
  return os && arch ? [{ image, platform, hasDigest: Array.isArray(digests) && digests.length > 0 }] : [];
}
