/** Says when the image of a service has failed before, or does not suit all its hosts. */

import { digestOf, pinnedText } from '../../base/formats/image-name.ts';
import { fits } from '../../base/formats/platform.ts';
import type { State } from '../../base/state.ts';
import { checksOf } from '../../model/autoupdate/checks.ts';
import { refusalOf } from '../../model/autoupdate/refused.ts';
import { imageOf, updateSets } from '../../model/autoupdate/sets.ts';
import { containerOptions } from '../../model/services/options/index.ts';
import { storedPlatforms } from '../../model/services/platforms.ts';
import { isGlobal } from '../../model/services/read.ts';
import { hostsFor, learntPlatforms, namesIn, pinnedImageOf } from '../../views/queries/platforms.ts';
import type { Change, Step } from '../guards/change.ts';

/** Warns that a deploy gives a service the digest that automatic updates have refused. */
export function refusedNotes(state: State, { held, spec }: Step): string[] {
  const image = imageOf({ spec });
  if (!held || image === imageOf(held)) return [];
  const set = updateSets(state).find(({ members }) => members.includes(held));
  const last = set && checksOf(state, set.tag)?.memory;
  const refusal = last?.digest === digestOf(image) && refusalOf(state, held, last.digest, last);
  if (!refusal) return [];
  const fate = refusal.hasFailed ? 'has failed before' : 'was rolled back before';
  return [
    `${spec.Name} will run ${pinnedText(image)}, which ${fate}: a deploy with \`--pull missing\` keeps the current image`,
  ];
}

export function platformNotes(state: State, step: Step, { facts }: Pick<Change, 'facts'>): string[] {
  const { held, spec } = step;
  const stored =
    held && storedPlatforms(state.table, held.id).find(({ image }) => image === pinnedImageOf(step));
  const platforms = learntPlatforms(state, step, facts?.platforms) ?? stored?.platforms ?? [];
  if (platforms.length === 0) return [];
  if (!isGlobal(spec) || containerOptions(spec).platform !== undefined) return [];
  const unfit = hostsFor(state, spec).filter((host) => !fits(platforms, host));
  if (unfit.length === 0) return [];
  return [
    `${spec.Name} has no task on ${namesIn(unfit)}, since its image is only for ${platforms.join(', ')}`,
  ];
}
