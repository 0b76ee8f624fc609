/** Finds a deploy that would bring back the image that automatic updates have given up (rule I4). */

import { digestOf, imageWithShortDigest } from '../../base/formats/image-name.ts';
import { readImageCheck } from '../../model/autoupdate/checks.ts';
import { whyDigestRefused } from '../../model/autoupdate/refused.ts';
import { autoUpdateSets, serviceImage } from '../../model/autoupdate/sets.ts';
import { type ChangeGuard, faultsPerService } from './change.ts';

export const refusedDigestGuard: ChangeGuard = (state, change) =>
  faultsPerService(change, ({ held, spec }) => {
    const image = serviceImage({ spec });
    if (!held || image === serviceImage(held)) return null;
    const set = autoUpdateSets(state).find(({ members }) => members.includes(held));
    const last = set && readImageCheck(state, set.tag)?.memory;
    const refusal = last?.digest === digestOf(image) && whyDigestRefused(state, held, last.digest, last);
    if (!refusal) return null;
    const fate = refusal.hasFailed ? 'has failed before' : 'was rolled back before';
    return `it would run ${imageWithShortDigest(image)}, which ${fate}: a deploy with \`--pull missing\` keeps the current image`;
  });
