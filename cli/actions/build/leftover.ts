/** Tells an image that the user has built for the next deploy from one that this machine merely still has. */
import type { ServiceDetail } from '../../../protocol/base/contract/services.ts';
import { deployBuildName, isDeployBuildName } from '../../../protocol/base/formats/image-name.ts';
import type { ImageBuild } from '../../compose/resolve/builds.ts';
import type { Context } from '../../connection/context.ts';
import { builtIdOf, storedChecksum } from './changed.ts';
import { checksumOf, UNKNOWN_CHECKSUM } from './checksum.ts';
import { runDocker } from './docker.ts';
import { findLocalImage, type LocalImage } from './local.ts';

const marksOf = ({ image }: ImageBuild, held: LocalImage | null): string[] =>
  held?.tags.filter((name) => isDeployBuildName(image, name)) ?? [];

/** Records that a deploy has made this build for itself, and from which sources. */
export async function markDeployBuild(
  { io }: Context,
  wanted: ImageBuild,
  { id }: LocalImage,
  checksum: string,
): Promise<void> {
  if (!wanted.isNamed) await runDocker(io, { args: ['tag', id, deployBuildName(wanted.image, checksum)] });
}

/** Call this after a build that the user has asked for, since the cache may have given the same image. */
export async function unmarkDeployBuild(context: Context, wanted: ImageBuild): Promise<void> {
  if (wanted.isNamed) return;
  for (const name of marksOf(wanted, await findLocalImage(context, wanted)))
    await runDocker(context.io, { args: ['rmi', '--no-prune', name] });
}

/**
 * True if the services run another build, and an earlier deploy has made this one from other sources, or it
 * is older than their build of the present sources. An image that the file names is never left over: stacks
 * may share it.
 */
export async function isLeftOver(
  context: Context,
  wanted: ImageBuild,
  held: LocalImage,
  deployed: ServiceDetail[],
): Promise<boolean> {
  const built = deployed.filter(builtIdOf);
  if (wanted.isNamed || built.length === 0 || built.some((one) => builtIdOf(one) === held.id)) return false;
  const marks = marksOf(wanted, held);
  const newer = held.isSupplied
    ? []
    : built.filter(({ updatedAt }) => Date.parse(updatedAt) > held.createdAt);
  if (marks.length === 0 && newer.length === 0) return false;
  const checksum = await checksumOf(context.io, wanted);
  if (marks.length > 0 && !marks.includes(deployBuildName(wanted.image, checksum))) return true;
  return checksum !== UNKNOWN_CHECKSUM && newer.some((one) => storedChecksum(one) === checksum);
}
