/** The common parts of all objects of Docker's swarm API: ids, versions, times, and how clients name them. */
import type { Failure } from '../../base/contract/errors.ts';
import { failure } from '../../base/failures/errors.ts';
import { hashText } from '../../base/random.ts';
import type { State } from '../../base/state.ts';
import { isoText, type Millis } from '../../base/time.ts';

export type Labels = Record<string, string>;

export interface SwarmObject {
  ID: string;
  Version: { Index: number };
  CreatedAt: string;
  UpdatedAt: string;
}

/** The end of the year 9999. Docker's clients refuse a whole list if one date in it is later. */
const LAST_MS = 253_402_300_799_000;

export const swarmDateText = (ms: Millis): string => isoText(Math.min(LAST_MS, ms));

export const swarmObjectMeta = (
  ID: string,
  Index: number,
  createdAt: Millis,
  updatedAt = createdAt,
): SwarmObject => ({
  ID,
  Version: { Index },
  CreatedAt: swarmDateText(createdAt),
  UpdatedAt: swarmDateText(updatedAt),
});

/**
 * The id of a network, config or secret follows from its name. So it outlasts new content, and both sides of
 * a partition agree.
 */
export const swarmIdFromName = ({ identity }: State, kind: string, name: string): string =>
  hashText(`${identity.mesh} ${kind} ${name}`, 25);

/** Finds an object as Docker does: by its id, its name, or the beginning of its id. */
export function findSwarmObject<T>(
  kind: string,
  wanted: string,
  all: readonly T[],
  namesOf: (one: T) => [id: string, name: string],
): T | Failure {
  const tests = [
    (one: T) => namesOf(one)[0] === wanted,
    (one: T) => namesOf(one)[1] === wanted,
    (one: T) => wanted !== '' && namesOf(one)[0].startsWith(wanted),
  ];
  for (const test of tests) {
    const found = all.filter(test);
    if (found.length > 1)
      return failure('BAD_REQUEST', `${kind} ${wanted} is ambiguous (${found.length} matches found)`);
    if (found[0] !== undefined) return found[0];
  }
  return swarmNotFoundFailure(kind, wanted);
}

/** These refusals have Swarm's words, since clients and scripts look for them. */
export const swarmNotFoundFailure = (kind: string, name: string): Failure =>
  failure('NOT_FOUND', `${kind} ${name} not found`);
export const OUT_OF_SEQUENCE_FAILURE = failure(
  'STALE_VERSION',
  'rpc error: code = Unknown desc = update out of sequence',
);
export const nameTaken = (kind: string, name: string): Failure =>
  failure(
    'NAME_TAKEN',
    `rpc error: code = AlreadyExists desc = name conflicts with an existing object: ${kind} ${name} already exists`,
  );
export const inUseFailure = (kind: string, name: string, services: string[]): Failure =>
  failure(
    'BAD_REQUEST',
    `${kind} '${name}' is in use by the following service${services.length > 1 ? 's' : ''}: ${services.join(', ')}`,
  );
