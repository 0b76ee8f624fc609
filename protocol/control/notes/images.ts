/** Says when the image of a service has failed before, or does not suit all its hosts. */

import { digestOf, imageWithShortDigest } from '../../base/formats/image-name.ts';
import { runsOneOfPlatforms } from '../../base/formats/platform.ts';
import type { State } from '../../base/state.ts';
import { readImageCheck } from '../../model/autoupdate/checks.ts';
import { whyDigestRefused } from '../../model/autoupdate/refused.ts';
import { autoUpdateSets, serviceImage } from '../../model/autoupdate/sets.ts';
import { containerOptions } from '../../model/services/options/index.ts';
import { storedPlatforms } from '../../model/services/platforms.ts';
import { isGlobal } from '../../model/services/read.ts';
import {
  discoveredPlatforms,
  hostsMeetingConstraints,
  joinHostNames,
  pinnedImageOf,
} from '../../views/queries/platforms.ts';
import type { Change, ChangeStep } from '../guards/change.ts';

/** Warns that a deploy gives a service the digest that automatic updates have refused. */
export function refusedDigestNotes(state: State, { held, spec }: ChangeStep): string[] {
  const image = serviceImage({ spec });
  if (!held || image === serviceImage(held)) return [];
  const set = autoUpdateSets(state).find(({ members }) => members.includes(held));
  const last = set && readImageCheck(state, set.tag)?.memory;
  const refusal = last?.digest === digestOf(image) && whyDigestRefused(state, held, last.digest, last);
  if (!refusal) return [];
  const fate = refusal.hasFailed ? 'has failed before' : 'was rolled back before';
  return [
    `${spec.Name} will run ${imageWithShortDigest(image)}, which ${fate}: a deploy with \`--pull missing\` keeps the current image`,
  ];
}

export function platformNotes(state: State, step: ChangeStep, { facts }: Pick<Change, 'facts'>): string[] {
  const { held, spec } = step;
  const stored =
    held && storedPlatforms(state.table, held.id).find(({ image }) => image === pinnedImageOf(step));
  const platforms = discoveredPlatforms(state, step, facts?.platforms) ?? stored?.platforms ?? [];
  if (platforms.length === 0) return [];
  if (!isGlobal(spec) || containerOptions(spec).platform !== undefined) return [];
  const unfit = hostsMeetingConstraints(state, spec).filter((host) => !runsOneOfPlatforms(platforms, host));
  if (unfit.length === 0) return [];
  return [
    `${spec.Name} has no task on ${joinHostNames(unfit)}, since its image is only for ${platforms.join(', ')}`,
  ];
}
