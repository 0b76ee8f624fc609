/**
 * The platforms of a service's images (rule N23). They have a field group of their own, so storing them
 * replaces no container. The group lists the images of former versions too, for rollbacks.
 */
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { list, object, readIfValid, text } from '../../base/wire/shape.ts';
import { latestEntry, type Table } from '../../rows/records/table.ts';
import { platformConstraint } from './constraints/node-platform.ts';
import { containerOptions } from './options/index.ts';

export const PLATFORMS_GROUP = 'Platforms';
/** Room for the images of all versions in the history, of the present one, and of a release that waits. */
export const MAX_PLATFORM_IMAGES = 12;
export const MAX_PLATFORMS = 20;

/** An empty list of platforms rules out no host. */
interface ImagePlatforms {
  image: string;
  platforms: string[];
}

const shape = list(
  object({ image: text(500), platforms: list(text(40), MAX_PLATFORMS) }),
  MAX_PLATFORM_IMAGES,
);

/** The latest image comes first. */
export function storedPlatforms(table: Table, id: string): ImagePlatforms[] {
  const value = latestEntry(table, 'service', id, PLATFORMS_GROUP)?.body.value;
  return (value ? readIfValid(shape, value, PLATFORMS_GROUP) : undefined) ?? [];
}

/**
 * Returns the constraint that keeps the tasks on hosts which can run their image. With the option `platform`
 * there is none: a host may emulate that platform, and checks this itself.
 */
export function platformConstraints(table: Table, id: string, spec: ServiceSpec): string[] {
  const { Image } = spec.TaskTemplate.ContainerSpec;
  const platforms = storedPlatforms(table, id).find(({ image }) => image === Image)?.platforms ?? [];
  if (platforms.length === 0 || containerOptions(spec).platform !== undefined) return [];
  return [platformConstraint(platforms)];
}
