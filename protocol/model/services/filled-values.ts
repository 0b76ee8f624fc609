/**
 * Remembers where Compose has filled variables into the texts of a service, so that its hosts can hide these
 * values too (rule C95). No value is stored. A place names its text by a hash, and so holds for each version
 * and each clone that has that text.
 */

import type { FilledPlace } from '../../base/contract/partial-deploy.ts';
import type { TaskTemplate } from '../../base/contract/spec.ts';
import { type FilledValue, textHashOf } from '../../base/formats/filled.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { integer, list, object, text } from '../../base/wire/shape.ts';
import { rowSizeFault } from '../../rows/records/write.ts';
import { FILLED_PLACES_GROUP, readDeployFact } from './deploy-facts.ts';
import { clonedFrom } from './options/clone.ts';
import type { Service } from './read.ts';
import { writeGroup } from './write.ts';

/** The places of earlier deploys serve the tasks that still run, an undo and a rollback. */
const MAX_EARLIER_PLACES = 200;

const shape = list(object({ name: text(), textHash: text(20), from: integer(), to: integer() }), 10_000);

const storedPlaces = ({ table }: State, id: string): FilledPlace[] =>
  readDeployFact(table, id, FILLED_PLACES_GROUP, shape) ?? [];

function knownPlaces(state: State, service: Service): FilledPlace[] {
  const original = clonedFrom(service.spec);
  const originals = original ? [...state.services.values()].filter(({ stack }) => stack === original) : [];
  return [service, ...originals].flatMap(({ id }) => storedPlaces(state, id));
}

/** An empty place says that a deploy has told all places in what this container can read. */
function completionOf({ ContainerSpec }: TaskTemplate): FilledPlace[] {
  const { Command, Args, Healthcheck, Env } = ContainerSpec;
  const lists = [Command, Args, Healthcheck?.Test, Env, ContainerSpec['Configs']];
  const texts = lists.flatMap((one) => one ?? []).map((one) => Object(one).ConfigID ?? one);
  return texts.length > 0 ? [{ name: '', textHash: textHashOf(JSON.stringify(texts)), from: 0, to: 0 }] : [];
}

/** True if a release of a stack came with its variables filled in, as from Docker's client or a backup. */
export function lacksFilledPlaces(state: State, service: Service, task: TaskTemplate): boolean {
  if (service.stack === null) return false;
  const places = knownPlaces(state, service);
  return completionOf(task).some((mark) => !places.some((place) => sameValue(place, mark)));
}

/** Finds the values that deploys of the service, or of a clone's original, have filled into these texts. */
export function filledValuesIn(state: State, service: Service, texts: readonly string[]): FilledValue[] {
  const places = knownPlaces(state, service).filter(({ to }) => to > 0);
  if (places.length === 0) return [];
  const byHash = new Map(texts.map((whole) => [textHashOf(whole), whole]));
  return places.flatMap(({ name, textHash, from, to }) => {
    const value = byHash.get(textHash)?.slice(from, to);
    return value ? { name, value } : [];
  });
}

export function storeFilledPlaces(
  state: State,
  id: string,
  task: TaskTemplate,
  filled: readonly FilledPlace[],
): void {
  const stored = storedPlaces(state, id);
  // A full row loses its end, and then no longer claims to have all places.
  const given = [...filled, ...completionOf(task)];
  const earlier = stored.filter((place) => !given.some((one) => sameValue(one, place)));
  const value = [...given, ...earlier.slice(0, MAX_EARLIER_PLACES)];
  const body = { writes: Number.MAX_SAFE_INTEGER, value };
  while (rowSizeFault(state.config.tunables, FILLED_PLACES_GROUP, body))
    value.length = Math.floor(value.length * 0.9);
  if (!sameValue(value, stored)) writeGroup(state, id, FILLED_PLACES_GROUP, value);
}
