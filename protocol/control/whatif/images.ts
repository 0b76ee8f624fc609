/** Tells which hosts could get an image that no registry provides. */

import { pullOpOf } from '../../auction/images/pull.ts';
import { hostsWithFailedPull } from '../../auction/images/reports.ts';
import { digestOf, shortImageName } from '../../base/formats/image-name.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { hostName, liveHosts } from '../../membership/verdict/view.ts';
import type { Service } from '../../model/services/read.ts';
import { type ClaimBody, hasRegistryDigest } from '../../rows/records/claim.ts';
import { entriesOfService } from '../../rows/records/table.ts';

/** The copies that hosts have reported, by image. `hasDigest`: the copy has come from a registry. */
export type ReportedImageCopies = ReadonlyMap<string, readonly { host: HostId; hasDigest: boolean }[]>;

/** The filter name for a host that would take a task, but could not get its image. */
export const MISSING_IMAGE_FILTER = 'image';

/** Lists the images that may be in no registry. The agent asks all hosts for their copies of them. */
export function possiblyLocalImages(state: State): string[] {
  const images = [...state.services.values()].flatMap(({ id, spec }) => {
    const { image, policy } = pullOpOf(spec);
    if (policy === 'mesh' || policy === 'never' || hostsWithFailedPull(state, image).length > 0) return image;
    const isPulled = entriesOfService(state.table, id).some(
      ({ row, body }) =>
        row.kind === 'claim' && (body as ClaimBody).image === image && hasRegistryDigest(body as ClaimBody),
    );
    return isPulled || digestOf(image) !== null ? [] : image;
  });
  return [...new Set(images)];
}

/**
 * Returns why the host could not get the image of the service, or null. An image without an entry in `copies`
 * counts as available.
 */
export function whyImageUnavailable(
  state: State,
  copies: ReportedImageCopies,
  { spec }: Service,
  host: HostId,
): string | null {
  const { image, policy } = pullOpOf(spec);
  const held = copies.get(image);
  if (!held || held.some((copy) => copy.host === host)) return null;
  if (policy === 'never') return `does not have the image ${image}, and pull_policy is never`;
  const failed = hostsWithFailedPull(state, image);
  // A registry that has refused one host is not expected to serve another.
  if (policy === 'mesh' ? failed.includes(host) : failed.length > 0) {
    const [name] = failed.map((one) => hostName(state, one)).sort();
    return `does not have the image ${shortImageName(image)}, which ${name} has failed to get`;
  }
  if (policy !== 'mesh')
    return held.length === 0 || held.some(({ hasDigest }) => hasDigest)
      ? null
      : `does not have the image ${image}, which is not from a registry`;
  if (held.some((copy) => liveHosts(state).includes(copy.host))) return null;
  const holders = held.map((copy) => hostName(state, copy.host)).sort();
  return `the built image ${image} is ${holders.length > 0 ? `only on ${holders.join(', ')}` : 'on no host'}`;
}
