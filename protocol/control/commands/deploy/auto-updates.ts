/** The part of a deploy that concerns automatic updates: the digests that they have refused. */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { digestOf, pinnedText } from '../../../base/formats/image-name.ts';
import type { Deploy } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { checksOf } from '../../../model/autoupdate/checks.ts';
import { refusalOf } from '../../../model/autoupdate/refused.ts';
import { imageOf, updateSets } from '../../../model/autoupdate/sets.ts';
import { REFUSED_GROUP } from '../../../model/services/auto-release.ts';
import type { Service } from '../../../model/services/read.ts';
import { writeGroup } from '../../../model/services/write.ts';

/** Stores the digests that a restored service had refused (rule I4). */
export function restoreRefused(
  state: State,
  id: string,
  { Name }: ServiceSpec,
  { refused = {} }: Deploy,
): void {
  if (Object.hasOwn(refused, Name)) writeGroup(state, id, REFUSED_GROUP, refused[Name]);
}

/** Warns that a deploy gives a service the digest that automatic updates have refused. */
export function refusedNotes(state: State, held: Service | undefined, spec: ServiceSpec): string[] {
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
