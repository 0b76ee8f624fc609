/** Decides whether a deploy builds an image because its sources have changed (rule N20). */
import type { ServiceDetail } from '../../../protocol/base/contract/services.ts';
import { imageRepository } from '../../../protocol/base/formats/image-name.ts';
import { BUILD_CHECKSUM_LABEL, BUILT_IMAGE_ID_LABEL } from '../../../protocol/base/formats/labels.ts';
import type { ImageBuild } from '../../compose/resolve/builds.ts';
import type { Context } from '../../connection/context.ts';
import { withGoneImages } from '../services/gone-images.ts';
import { missingSource, UNKNOWN_CHECKSUM } from './checksum.ts';
import type { LocalImage } from './local.ts';

/** The label names the image too, since an update or a rollback may change the image alone. */
export const sourcesLabel = (checksum: string, id: string): string => `${checksum} ${id}`;

export const builtIdOf = ({ spec }: ServiceDetail): string | undefined =>
  spec.TaskTemplate.ContainerSpec.Labels?.[BUILT_IMAGE_ID_LABEL];

/** Returns the checksum of the sources of the image that the service runs, if it has one. */
export function storedChecksum(service: ServiceDetail): string | undefined {
  const [checksum, id] = service.spec.Labels?.[BUILD_CHECKSUM_LABEL]?.split(' ') ?? [];
  return id === builtIdOf(service) ? checksum : undefined;
}

async function hasLostImage(context: Context, { id, tasks }: ServiceDetail): Promise<boolean> {
  if (tasks.some(({ state }) => state === 'running')) return false;
  const { data } = await context.call('GET /services/:service/history', { params: { service: id } });
  return (await withGoneImages(context, data)).some(({ current, isImageGone }) => current && isImageGone);
}

/** True if the service runs exactly this build, or pulls its image from the same repository. */
function uses(service: ServiceDetail, { image }: ImageBuild, held: LocalImage): boolean {
  const id = builtIdOf(service);
  if (id !== undefined) return id === held.id;
  return imageRepository(service.spec.TaskTemplate.ContainerSpec.Image) === imageRepository(image);
}

/**
 * Returns the reason, if any, to deploy this machine's image without a build even if the sources have
 * changed.
 */
function whyUnbuilt(wanted: ImageBuild, held: LocalImage, deployed: ServiceDetail[]): string | undefined {
  const missing = missingSource(wanted);
  if (missing) return `${missing} does not exist`;
  if (held.isSupplied) return 'you have supplied that image';
  if (!wanted.image.endsWith(':latest')) return 'that version exists already';
  // A service with another image is replaced anyway, as after the rollback of its first build.
  const isInUse = deployed.some((service) => uses(service, wanted, held));
  const hasNone = isInUse && deployed.every(({ spec }) => !spec.Labels?.[BUILD_CHECKSUM_LABEL]);
  return hasNone ? 'its service has no checksum of its sources yet' : undefined;
}

/**
 * True if a service runs a build of earlier sources. The registry's `latest` may be older than that build.
 */
export function followsSources(wanted: ImageBuild, deployed: ServiceDetail[]): boolean {
  if (!wanted.image.endsWith(':latest') || missingSource(wanted)) return false;
  return deployed.some((service) => builtIdOf(service) && service.spec.Labels?.[BUILD_CHECKSUM_LABEL]);
}

/** With no field set, the image is built only if it is missing. */
export interface BuildDecision {
  /** a service that already runs a build of the same sources; that build is kept */
  kept?: ServiceDetail;
  mustBuild?: boolean;
  /** why the image is not built, although its sources may have changed */
  why?: string;
}

export async function judgeSources(
  context: Context,
  wanted: ImageBuild,
  held: LocalImage | null,
  deployed: ServiceDetail[],
  checksum: string,
): Promise<BuildDecision> {
  const current = deployed.find(
    (service) => checksum !== UNKNOWN_CHECKSUM && storedChecksum(service) === checksum,
  );
  if (current) {
    if (held?.id === builtIdOf(current)) return {};
    // `shoal compose build --pull` makes a newer image of the same sources, which the next deploy is meant to
    // ship.
    const isMeant = held?.isSupplied || (held?.isOwn && held.createdAt > Date.parse(current.updatedAt));
    if (!isMeant && !(await hasLostImage(context, current))) return { kept: current };
  }
  if (!held) return followsSources(wanted, deployed) ? { mustBuild: true } : {};
  const why = whyUnbuilt(wanted, held, deployed);
  return why ? { why } : { mustBuild: true };
}
