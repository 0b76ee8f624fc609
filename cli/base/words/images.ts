import type { ImageList } from '../../../protocol/base/contract/images.ts';
import type { ServiceVersionInfo } from '../../../protocol/base/contract/results.ts';

/** True if the image of a version was built, and all hosts say that they lack it (rule N22). */
export const isImageGone = (
  { image, builtId }: Pick<ServiceVersionInfo, 'image' | 'builtId'>,
  { images, silent }: ImageList,
): boolean =>
  builtId !== undefined &&
  silent.length === 0 &&
  !images.some(({ id, names }) => id === builtId || names.includes(image));
