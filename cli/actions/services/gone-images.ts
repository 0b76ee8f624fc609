/** Marks the versions of a service whose image no host has any more. */
import type { ServiceVersionInfo } from '../../../protocol/base/contract/api.ts';
import { CommandError } from '../../base/failure.ts';
import { isImageGone } from '../../base/words/images.ts';
import type { Context } from '../../connection/context.ts';

/** If a host takes longer, the history is shown without marking missing images. */
const IMAGES_MS = 3_000;

/** `isImageGone`: the image was built, and no host has it any more */
export type Version = ServiceVersionInfo & { isImageGone?: true };

export async function withGoneImages(context: Context, versions: ServiceVersionInfo[]): Promise<Version[]> {
  if (versions.every(({ builtId }) => builtId === undefined)) return versions;
  const held = await context.call('GET /images', { deadlineMs: IMAGES_MS }).catch((error) => {
    if (!(error instanceof CommandError)) throw error;
  });
  return versions.map((version) =>
    held && isImageGone(version, held.data) ? { ...version, isImageGone: true } : version,
  );
}
