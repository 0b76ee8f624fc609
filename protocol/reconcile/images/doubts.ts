/**
 * Keeps this host's reports on images up to date, while it is in doubt whether hosts can get them (rule N30).
 */

import { ensureImagePull, pullPolicyOf } from '../../auction/images/pull.ts';
import {
  hostsWithFailedPull,
  imageReportsOf,
  imageStatus,
  mayNeedImage,
  needsImageReports,
  reportImageStatus,
} from '../../auction/images/reports.ts';
import { digestOf } from '../../base/formats/image-name.ts';
import { emit, type State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { specImage } from '../../model/services/image.ts';
import type { Service } from '../../model/services/read.ts';
import { type ClaimBody, hasRegistryDigest } from '../../rows/records/claim.ts';
import { entriesOfService } from '../../rows/records/table.ts';

const REVIEW_MS: Millis = 5_000;
/** Users load and prune images without shoal. */
const LOOK_EVERY_MS: Millis = 60_000;

/** True if a host has failed to get the image, hosts may not pull it, or no registry is known to have it. */
function isInDoubt(state: State, service: Service): boolean {
  if (!needsImageReports(service)) return false;
  const image = service.spec.TaskTemplate.ContainerSpec.Image;
  const policy = pullPolicyOf(service.spec);
  if (policy === 'never' || hostsWithFailedPull(state, image).length > 0) return true;
  if (policy === 'mesh' || digestOf(image) !== null) return false;
  const started = entriesOfService(state.table, service.id)
    .flatMap(({ row, body }) => (row.kind === 'claim' ? (body as ClaimBody) : []))
    .filter((claim) => claim.image === image && claim.imageId !== undefined);
  return started.length > 0 && !started.some(hasRegistryDigest);
}

/**
 * Called at intervals. A host whose pull has failed tries again. The others only look, since a spare copy
 * would cost them disk space.
 */
export function reviewImageReports(state: State): void {
  const { local, now, self } = state;
  if (!local.isReady || local.engine === null || now < local.nextImageReviewAt) return;
  local.nextImageReviewAt = now + REVIEW_MS;
  const services = [...state.services.values()].filter((service) => isInDoubt(state, service));
  const inDoubt = new Map(services.map((service) => [specImage(service.spec), service]));
  for (const { image, status } of imageReportsOf(state, self)) {
    const isOutdated = status === 'failed' ? !mayNeedImage(state, image) : !inDoubt.has(image);
    if (isOutdated) reportImageStatus(state, image);
  }
  for (const image of local.imageChecks.keys()) if (!inDoubt.has(image)) local.imageChecks.delete(image);
  for (const [image, service] of inDoubt) {
    const check = local.imageChecks.get(image);
    if (check && now < check.dueAt) continue;
    local.imageChecks.set(image, { ...check, dueAt: now + LOOK_EVERY_MS });
    if (imageStatus(state, self, image) !== 'failed')
      emit(state, { kind: 'engine', op: { op: 'look', requirements: [`image:${image}`] } });
    else if (!state.membership.load.disk?.isFull) ensureImagePull(state, service);
  }
}
