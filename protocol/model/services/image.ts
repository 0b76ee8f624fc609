/** Reads and replaces the image of a specification. */
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { digestOf, familiarImageName, isImageId, withoutDigest } from '../../base/formats/image-name.ts';

export const isImmutableImage = (image: string): boolean => digestOf(image) !== null || isImageId(image);

export const specImage = (spec: ServiceSpec): string => spec.TaskTemplate.ContainerSpec.Image;

export const isImageOfTag = (image: string, tag: string): boolean =>
  familiarImageName(withoutDigest(image)) === familiarImageName(tag);

export function withImage(spec: ServiceSpec, Image: string): ServiceSpec {
  const { TaskTemplate } = spec;
  const ContainerSpec = { ...TaskTemplate.ContainerSpec, Image };
  return { ...spec, TaskTemplate: { ...TaskTemplate, ContainerSpec } };
}
