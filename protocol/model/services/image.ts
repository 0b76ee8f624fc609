/** Reads and replaces the image of a specification. */
import type { ServiceSpec } from '../../base/contract/spec.ts';
import {
  digestOf,
  familiarImageName,
  imageRepository,
  isImageId,
  withoutDigest,
} from '../../base/formats/image-name.ts';
import { BUILD_CHECKSUM_LABEL } from '../../base/formats/service-labels.ts';

export const isImmutableImage = (image: string): boolean => digestOf(image) !== null || isImageId(image);

export const specImage = (spec: ServiceSpec): string => spec.TaskTemplate.ContainerSpec.Image;

export const isImageOfTag = (image: string, tag: string): boolean =>
  familiarImageName(withoutDigest(image)) === familiarImageName(tag);

/** Each built image has a repository of its own, so there the sources tell. */
export function isSameApp(one: ServiceSpec, other: ServiceSpec): boolean {
  const sources = one.Labels?.[BUILD_CHECKSUM_LABEL];
  if (sources !== undefined && sources === other.Labels?.[BUILD_CHECKSUM_LABEL]) return true;
  return imageRepository(specImage(one)) === imageRepository(specImage(other));
}

export function withImage(spec: ServiceSpec, Image: string): ServiceSpec {
  const { TaskTemplate } = spec;
  const ContainerSpec = { ...TaskTemplate.ContainerSpec, Image };
  return { ...spec, TaskTemplate: { ...TaskTemplate, ContainerSpec } };
}
