/** The part of a deploy that concerns automatic updates: refusals, notes, and their end. */
import { checksOf } from '../autoupdate/checks.ts';
import { refusalOf } from '../autoupdate/refused.ts';
import { BY_DIGEST, faultOf, imageOf, refusalText, setsAmong, updateSets } from '../autoupdate/sets.ts';
import type { Failure } from '../contract/errors.ts';
import type { ServiceSpec } from '../contract/spec.ts';
import type { Command } from '../input.ts';
import { currentGeneration, returnedGeneration } from '../records/generation.ts';
import { ENDED_GROUP, REFUSED_GROUP } from '../services/auto-release.ts';
import type { Service } from '../services/read.ts';
import { writeGroup } from '../services/write.ts';
import { failure } from '../shared/errors.ts';
import { digestOf, pinnedText } from '../shared/image-name.ts';
import type { State } from '../state.ts';
import { isFixed, type Settled } from './pin.ts';

type Deploy = Extract<Command, { command: 'deploy' }>;

interface Deployed extends Settled {
  held: Service | undefined;
}

function setsAfter(state: State, deployed: readonly Deployed[], { stack, prune }: Deploy) {
  const others = [...state.services.values()].filter(
    (one) => !(prune && one.stack === stack) && !deployed.some(({ held }) => held === one),
  );
  return setsAmong<{ spec: ServiceSpec }>([...deployed, ...others]);
}

/** Refuses a deploy whose services cannot get new images safely, or at all (rule I1). */
export function refuseAutoUpdates(
  state: State,
  deployed: readonly Deployed[],
  command: Deploy,
): Failure | null {
  for (const set of setsAfter(state, deployed, command)) {
    const own = deployed.filter((one) => set.members.includes(one));
    if (own.length === 0) continue;
    // Docker's clients add the digest to each tag themselves.
    const sources = (command.edit ? [] : own).flatMap((one) => {
      const why = sourceFault(one, command);
      return why ? refusalText(one, set.members, why) : [];
    });
    const fault = faultOf(set) ?? sources[0];
    if (fault) return failure('BAD_SPEC', fault);
  }
  return null;
}

function sourceFault({ spec, pin }: Deployed, { services, tags = {} }: Deploy): string | null {
  const written = imageOf({ spec: services.find(({ Name }) => Name === spec.Name) ?? spec });
  if (isFixed(written)) return BY_DIGEST;
  const finding = Object.hasOwn(tags, written) ? tags[written] : undefined;
  if (isFixed(pin ?? imageOf({ spec })) || (finding && 'digest' in finding)) return null;
  return `no registry gave a digest for ${written} (${finding?.why ?? 'none was asked'}): push the image, run \`shoal login\`, or deploy again once the registry answers`;
}

/**
 * Stores the generation of each service whose automatic updates this deploy ends. An update on the other side of a partition is taken
 * back to it (rule I2).
 */
export function endAutoUpdates(state: State, deployed: readonly Deployed[], command: Deploy): void {
  const before = updateSets(state).flatMap(({ members }) => members);
  const after = setsAfter(state, deployed, command).flatMap(({ members }) => members);
  for (const one of deployed) {
    if (!one.held || !before.includes(one.held) || after.includes(one)) continue;
    const generation = currentGeneration(state.table, one.held.id);
    writeGroup(state, one.held.id, ENDED_GROUP, one.held.back ? returnedGeneration(generation) : generation);
  }
}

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
