/** The part of a deploy that concerns automatic updates: the digests that they have refused. */
import { checksOf } from '../autoupdate/checks.ts';
import { refusalOf } from '../autoupdate/refused.ts';
import { imageOf, updateSets } from '../autoupdate/sets.ts';
import type { ServiceSpec } from '../contract/spec.ts';
import type { Command } from '../input.ts';
import { REFUSED_GROUP } from '../services/auto-release.ts';
import type { Service } from '../services/read.ts';
import { writeGroup } from '../services/write.ts';
import { digestOf, pinnedText } from '../shared/image-name.ts';
import type { State } from '../state.ts';

type Deploy = Extract<Command, { command: 'deploy' }>;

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
  const fate = refusal.hasFailed ? 'has failed before' : 'was taken back before';
  return [
    `${spec.Name} gets ${pinnedText(image)}, which ${fate}: a deploy with \`--pull missing\` keeps the present image`,
  ];
}
