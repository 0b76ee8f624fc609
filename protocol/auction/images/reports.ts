/** Hosts report in their records whether they have the images that may be hard to get (rule N30). */

import { shortImageName } from '../../base/formats/image-name.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { publishHost } from '../../membership/verdict/self.ts';
import { hostBody, liveHosts, membershipView } from '../../membership/verdict/view.ts';
import { hostAttributes } from '../../model/services/constraints/describe.ts';
import { unmetConstraint } from '../../model/services/constraints/parse.ts';
import { specImage } from '../../model/services/image.ts';
import { hasBuiltImage } from '../../model/services/options/built.ts';
import { isOneOff, isStopped, type Service } from '../../model/services/read.ts';
import { type ImageStatusReport, MAX_IMAGE_NAME_LENGTH, MAX_IMAGE_REPORTS } from '../../rows/records/host.ts';

type Status = ImageStatusReport['status'];

const MIN_RETRY_MS: Millis = 5_000;
const MAX_RETRY_MS: Millis = 10 * 60_000;

export const imageReportsOf = (state: State, host: HostId): ImageStatusReport[] =>
  hostBody(state, host)?.images ?? [];

export const imageStatus = (state: State, host: HostId, image: string): Status | undefined =>
  imageReportsOf(state, host).find((report) => report.image === image)?.status;

/** Lists the live hosts whose last try to get the image has failed. */
export const hostsWithFailedPull = (state: State, image: string): HostId[] =>
  membershipView(state).withImageReports.filter(
    (host) => imageStatus(state, host, image) === 'failed' && liveHosts(state).includes(host),
  );

/**
 * Returns the services that a host leaves to others because it cannot get their images, each with that
 * reason.
 */
export function servicesWithFailedPull(state: State, host: HostId): Map<string, string> {
  const reasons = new Map<string, string>();
  for (const { image } of imageReportsOf(state, host).filter(({ status }) => status === 'failed'))
    for (const { id, spec } of state.services.values())
      if (specImage(spec) === image) reasons.set(id, `has failed to get the image ${shortImageName(image)}`);
  return reasons;
}

export const needsImageReports = (service: Service): boolean => !isOneOff(service) && !isStopped(service);

export const meetsConstraints = (state: State, host: HostId, { spec }: Service): boolean =>
  unmetConstraint(hostAttributes(state, host), spec.TaskTemplate.Placement?.Constraints ?? []) === null;

/** A failure counts only while this host may have to run the image, or to keep a spare copy of a build. */
export const mayNeedImage = (state: State, image: string): boolean =>
  [...state.services.values()]
    .filter((service) => specImage(service.spec) === image && needsImageReports(service))
    .some((service) => hasBuiltImage(service.spec) || meetsConstraints(state, state.self, service));

/** Changes this host's report on an image. Without a status the report is removed. */
export function reportImageStatus(state: State, image: string, status?: Status): void {
  if (imageStatus(state, state.self, image) === status || image.length > MAX_IMAGE_NAME_LENGTH) return;
  const others = imageReportsOf(state, state.self).filter((report) => report.image !== image);
  const reports = status ? [...others, { image, status }] : others;
  state.local.imageReports = reports.slice(0, MAX_IMAGE_REPORTS);
  publishHost(state);
}

/** Reports the result of a pull. A successful pull writes a row only if the image already has a report. */
export function reportPull(state: State, image: string, hasFailed: boolean): void {
  const { now, local } = state;
  if (!hasFailed) {
    local.imageChecks.delete(image);
    if (imageStatus(state, state.self, image)) reportImageStatus(state, image, 'present');
    return;
  }
  if (!mayNeedImage(state, image)) return;
  const failingSince = local.imageChecks.get(image)?.failingSince ?? now;
  const pauseMs = Math.min(MAX_RETRY_MS, Math.max(MIN_RETRY_MS, (now - failingSince) / 4));
  local.imageChecks.set(image, { dueAt: now + pauseMs, failingSince });
  reportImageStatus(state, image, 'failed');
}

/**
 * Reports whether the engine has the image. A reported failure stays, since only a successful pull ends it.
 */
export function reportImagePresence(state: State, image: string, isHere: boolean): void {
  if (imageStatus(state, state.self, image) !== 'failed')
    reportImageStatus(state, image, isHere ? 'present' : 'absent');
}
