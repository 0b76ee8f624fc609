/**
 * Keeps the services that a deploy has had to remove before their successor could start, as in a rename with
 * data. Until that deploy has worked, a rollback of the stack creates them again (rule C94).
 */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { Hlc } from '../../base/time.ts';
import { flag, integer, list, object, optional, plainObject, readIfValid } from '../../base/wire/shape.ts';
import type { Generation } from '../../rows/records/generation.ts';
import { latestEntry, type Table } from '../../rows/records/table.ts';
import { isReadableSpec } from './check.ts';

/** A field group of the successor. Hosts report no events for groups that begin with `Former.`. */
export const PREDECESSORS_GROUP = 'Former.predecessors';

/** A field group of a service that a rollback has created again, with the generation that it got. */
export const REVIVED_GROUP = 'Former.revived';

export const isRevivedVersion = (table: Table, id: string, generation: Generation): boolean =>
  latestEntry(table, 'service', id, REVIVED_GROUP)?.body.value === generation;

export interface Predecessor {
  spec: ServiceSpec;
  /** the values of the field groups that a deploy stores besides the specification */
  groups: Record<string, unknown>;
  /** a successor that is gone by now may have changed its data */
  isOutdated?: boolean | undefined;
}

interface Predecessors {
  /** the stamp of the deploy whose second request deletes this record */
  stamp: Hlc;
  services: Predecessor[];
}

const shape = object({
  stamp: integer(),
  services: list(object({ spec: plainObject, groups: plainObject, isOutdated: optional(flag) })),
});

export function readPredecessors(table: Table, id: string): Predecessors | undefined {
  const value = latestEntry(table, 'service', id, PREDECESSORS_GROUP)?.body.value;
  const stored = value ? readIfValid(shape, value, PREDECESSORS_GROUP) : undefined;
  if (!stored) return undefined;
  const services = stored.services.flatMap(({ spec, ...rest }) =>
    isReadableSpec(spec) ? { spec, ...rest } : [],
  );
  return { stamp: stored.stamp, services };
}

export const predecessorsOf = (table: Table, id: string): Predecessor[] =>
  readPredecessors(table, id)?.services ?? [];
