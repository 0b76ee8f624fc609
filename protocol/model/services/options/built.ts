import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { BUILD_CHECKSUM_LABEL, BUILT_IMAGE_ID_LABEL } from '../../../base/formats/labels.ts';
import { text } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

/**
 * Marks an image that a deploy has built and that is in no registry, so hosts get it from each other. The
 * value is the image id on the host that built it, or the digest of its configuration if a deployer has
 * uploaded it.
 */
export const builtImageOption: SpecOption<string> = {
  key: `TaskTemplate.ContainerSpec.Labels.${BUILT_IMAGE_ID_LABEL}`,
  check: text(100),
  toDocker: () => ({}),
  name: 'build',
  reach: 'named',
};

export const hasBuiltImage = ({ TaskTemplate }: ServiceSpec): boolean =>
  TaskTemplate.ContainerSpec.Labels?.[BUILT_IMAGE_ID_LABEL] !== undefined;

/**
 * Keeps the stored checksum of the build sources while the image stays the same. The deployed file may be
 * that of `shoal stack config`, which has no `build`.
 */
export function withStoredBuildSources(held: ServiceSpec, given: ServiceSpec): ServiceSpec {
  const sources = held.Labels?.[BUILD_CHECKSUM_LABEL];
  const isSame = held.TaskTemplate.ContainerSpec.Image === given.TaskTemplate.ContainerSpec.Image;
  return sources && isSame
    ? { ...given, Labels: { [BUILD_CHECKSUM_LABEL]: sources, ...given.Labels } }
    : given;
}
