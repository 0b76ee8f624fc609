/** Tells an image that the user has built for the next deploy from one that this machine merely still has. */
import type { ServiceDetail } from '../../../protocol/base/contract/services.ts';
import { deployBuildName } from '../../../protocol/base/formats/image-name.ts';
import type { ImageBuild } from '../../compose/resolve/builds.ts';
import type { Context } from '../../connection/context.ts';
import { builtIdOf, storedChecksum } from './changed.ts';
import { checksumOf, UNKNOWN_CHECKSUM } from './checksum.ts';
import { runDocker } from './docker.ts';
import { findLocalImage, type LocalImage } from './local.ts';

/** Records that a deploy has made this build for itself. */
export async function markDeployBuild(
  { io }: Context,
  wanted: ImageBuild,
  { id }: LocalImage,
): Promise<void> {
  if (!wanted.isNamed) await runDocker(io, { args: ['tag', id, deployBuildName(wanted.image)] });
}

/** Call this after a build that the user has asked for, since the cache may have given the same image. */
export async function unmarkDeployBuild({ io }: Context, wanted: ImageBuild): Promise<void> {
  if (!wanted.isNamed) await runDocker(io, { args: ['rmi', '--no-prune', deployBuildName(wanted.image)] });
}

/**
 * True if the services run another build, and an earlier deploy has made this one, or it is older than their
 * build of the present sources. An image that the file names is never left over: stacks may share it.
 */
export async function isLeftOver(
  context: Context,
  wanted: ImageBuild,
  held: LocalImage,
  deployed: ServiceDetail[],
): Promise<boolean> {
  const built = deployed.filter(builtIdOf);
  if (wanted.isNamed || built.length === 0 || built.some((one) => builtIdOf(one) === held.id)) return false;
  if ((await findLocalImage(context, wanted, deployBuildName(wanted.image)))?.id === held.id) return true;
  const newer = built.filter(({ updatedAt }) => Date.parse(updatedAt) > held.createdAt);
  if (held.isSupplied || newer.length === 0) return false;
  const checksum = await checksumOf(context.io, wanted);
  return checksum !== UNKNOWN_CHECKSUM && newer.some((one) => storedChecksum(one) === checksum);
}
