/**
 * Asks the registry once a day whether the tag of a service with data has moved, since no deploy updates such
 * a service unasked (rule N4). It changes no service.
 */

import { digestOf, isOfficialImage } from '../../../base/formats/image-name.ts';
import { PULL_POLICY_LABEL } from '../../../base/formats/labels.ts';
import { hostBody } from '../../../membership/verdict/view.ts';
import {
  latestImageOf,
  NEWER_IMAGE_MEMORY,
  type NewerImageCheck,
  newerImageSubject,
  serviceTagOf,
} from '../../../model/services/newer-image.ts';
import type { Service } from '../../../model/services/read.ts';
import { isSameImageFor, pinnedServicesWithData } from '../../../views/queries/moved-tags.ts';
import type { TagLookup, TagQuery } from '../../../views/queries/tags.ts';
import type { Duty } from '../duty.ts';

interface Image {
  name: string;
  id: string;
  tag: string;
  digest: string;
  services: Service[];
}

const EVERY_MS = 86_400_000;

/** A registry that fails is no problem of the mesh, so it is simply asked again the next day. */
export const newerImageDuty: Duty<Image, NewerImageCheck, TagQuery, TagLookup | null> = {
  ...NEWER_IMAGE_MEMORY,
  timeoutMs: 120_000,
  longestPauseMs: EVERY_MS,
  subjects: (state) =>
    [...Map.groupBy(pinnedServicesWithData(state, state.services.values()), latestImageOf)].map(
      ([image, services]) => ({
        ...newerImageSubject(image),
        tag: serviceTagOf(services[0]!),
        digest: digestOf(image) ?? '',
        services,
      }),
    ),
  isAble: (state, _, host) =>
    hostBody(state, host)?.engineKind !== 'none' && !state.membership.engineGone.has(host),
  newNotes: () => null,

  look(state, { subject: { tag, digest, services }, memory }) {
    // The host of the last check may have had a clock that was ahead.
    if (memory && Math.abs(state.wall - memory.at) < EVERY_MS) return null;
    // That costs a second request, and only the risk `no-pull-policy` needs the answer.
    const asksAccess =
      !isOfficialImage(tag) && services.some(({ spec }) => !spec.Labels?.[PULL_POLICY_LABEL]);
    return { action: { image: tag, known: digest, compared: [digest], asksAccess } };
  },

  finish(state, { subject: { digest, services }, memory }, _, found) {
    const at = Math.floor(state.wall);
    if (!found || !('digest' in found))
      return { at, hasNewer: memory?.hasNewer, needsLogin: memory?.needsLogin };
    const hasNewer =
      found.digest !== digest && !services.every(({ spec }) => isSameImageFor(state, spec, found, digest));
    return { at, hasNewer, needsLogin: found.needsLogin };
  },
};
