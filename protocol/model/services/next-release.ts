/**
 * The release that a deploy has asked for, and that waits for the new releases of the services that it
 * depends on (rule C27). It stands in a field group of its own, so the service keeps its present
 * specification meanwhile.
 */

import { MAX_CALLER_CHARACTERS } from '../../base/contract/rights.ts';
import { DEPENDS_ON_CONDITIONS, type Dependency } from '../../base/contract/services.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { HostId } from '../../base/identity.ts';
import { type Hlc, hlcOfStamp } from '../../base/time.ts';
import {
  dictionary,
  flag,
  integer,
  list,
  object,
  oneOf,
  optional,
  plainObject,
  readIfValid,
  text,
} from '../../base/wire/shape.ts';
import { currentGeneration } from '../../rows/records/generation.ts';
import { latestEntry, type Table } from '../../rows/records/table.ts';
import { isReadableSpec } from './check.ts';

export const NEXT_RELEASE_GROUP = 'NextRelease';

/** A dependency whose release must be at least as new as `since`. */
export interface AwaitedDependency extends Omit<Dependency, 'restart'> {
  since: Hlc;
}

export interface NextReleaseValue {
  awaits: AwaitedDependency[];
  /** absent if the service had never run: its specification is in place, and its first tasks wait */
  spec?: ServiceSpec;
  /** hosts that had the release's new volumes at the time of the deploy (rule D3) */
  found?: Record<string, HostId[]>;
  /** name of the deploy's caller, for the event of the release */
  caller?: string;
  user?: string;
}

export interface NextRelease extends NextReleaseValue {
  stamp: Hlc;
  /** the host that took the deploy */
  origin: HostId;
}

const shape = object({
  awaits: list(
    object({
      service: text(300),
      condition: oneOf(...DEPENDS_ON_CONDITIONS),
      required: flag,
      since: integer(),
    }),
  ),
  spec: optional(plainObject),
  found: optional(dictionary(list(text(40)), 10_000)),
});

/**
 * Undefined if nothing waits: the release is in place by now, or a later command has changed the containers.
 */
export function nextReleaseOf(table: Table, id: string): NextRelease | undefined {
  const entry = latestEntry(table, 'service', id, NEXT_RELEASE_GROUP);
  const value = entry && readValue(entry.body.value);
  if (!entry || !value) return undefined;
  const { hlc: stamp, origin } = entry.row;
  const present = hlcOfStamp(currentGeneration(table, id));
  return (value.spec ? stamp > present : stamp >= present) ? { ...value, stamp, origin } : undefined;
}

/** Returns the caller of the deploy with this stamp, if its release had to wait. */
export function callerOfRelease(table: Table, id: string, stamp: Hlc) {
  const entry = latestEntry(table, 'service', id, NEXT_RELEASE_GROUP);
  const value = Object(entry?.row.hlc === stamp && entry.body.value);
  const [caller, user] = ['caller', 'user'].map((key) =>
    readIfValid(text(MAX_CALLER_CHARACTERS), value[key], key),
  );
  return { caller, user };
}

/** Returns the image of the release that was given up last, unless another one has waited since. */
export const droppedReleaseImage = (table: Table, id: string): string | undefined =>
  readIfValid(
    text(600),
    Object(latestEntry(table, 'service', id, NEXT_RELEASE_GROUP)?.body.value).dropped,
    'dropped',
  );

/** Members may write anything, so an unreadable value counts as none. */
function readValue(value: unknown): NextReleaseValue | undefined {
  try {
    const { awaits, spec, found } = shape(value, NEXT_RELEASE_GROUP);
    if (spec === undefined) return { awaits };
    return isReadableSpec(spec) ? { awaits, spec, found } : undefined;
  } catch {
    return undefined;
  }
}
