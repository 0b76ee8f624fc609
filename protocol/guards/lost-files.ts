/** Finds an earlier version whose secrets or configs are no longer kept. */

import type { Failure } from '../contract/errors.ts';
import type { ServiceSpec } from '../contract/spec.ts';
import { usesOf } from '../files/uses.ts';
import { readVersion } from '../objects/files/versions.ts';
import { failure } from '../shared/errors.ts';
import type { State } from '../state.ts';
import type { Guard } from './change.ts';

export const lostFiles: Guard = (state, { services }) =>
  services.flatMap(({ spec }) => refuseLostFiles(state, spec) ?? []);

/** Returns why a service cannot roll back to this specification, or null. */
export function refuseLostFiles({ table }: State, spec: ServiceSpec): Failure | null {
  const lost = usesOf(spec).find(({ id }) => !readVersion(table, id));
  return lost
    ? failure('BAD_REQUEST', `${spec.Name}: the ${lost.kind} ${lost.name} of that version is no longer kept`)
    : null;
}
