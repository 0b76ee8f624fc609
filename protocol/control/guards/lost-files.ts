/** Finds an earlier version whose secrets or configs are no longer kept. */

import type { Failure } from '../../base/contract/errors.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { failure } from '../../base/failures/errors.ts';
import type { State } from '../../base/state.ts';
import { fileUses } from '../../model/files/uses.ts';
import { readFileVersion } from '../../model/objects/files/versions.ts';
import type { ChangeGuard } from './change.ts';

export const lostFileVersionsGuard: ChangeGuard = (state, { services }) =>
  services.flatMap(({ spec }) => refuseLostFileVersions(state, spec) ?? []);

/** Returns why a service cannot roll back to this specification, or null. */
export function refuseLostFileVersions({ table }: State, spec: ServiceSpec): Failure | null {
  const lost = fileUses(spec).find(({ id }) => !readFileVersion(table, id));
  return lost
    ? failure('BAD_REQUEST', `${spec.Name}: the ${lost.kind} ${lost.name} of that version is no longer kept`)
    : null;
}
