/** Reads and replaces the image of a specification. */
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { digestOf, familiarImage, isImageId, withoutDigest } from '../../base/formats/image-name.ts';

export const isFixed = (image: string): boolean => digestOf(image) !== null || isImageId(image);

export const imageIn = (spec: ServiceSpec): string => spec.TaskTemplate.ContainerSpec.Image;

export const isOfTag = (image: string, tag: string): boolean =>
  familiarImage(withoutDigest(image)) === familiarImage(tag);

export function withImage(spec: ServiceSpec, Image: string): ServiceSpec {
  const { TaskTemplate } = spec;
  const ContainerSpec = { ...TaskTemplate.ContainerSpec, Image };
  return { ...spec, TaskTemplate: { ...TaskTemplate, ContainerSpec } };
}
