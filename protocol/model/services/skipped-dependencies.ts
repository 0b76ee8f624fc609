/**
 * The dependencies that a service does without while they are missing or stopped, since its last deploy has
 * left them out (rule C56).
 */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { list, text } from '../../base/wire/shape.ts';
import { readDeployFact, SKIPPED_DEPENDENCIES_GROUP } from './deploy-facts.ts';
import { declaredDependencies } from './parts.ts';
import { writeGroup } from './write.ts';

export const skippedDependenciesOf = ({ table }: State, id: string): string[] =>
  readDeployFact(table, id, SKIPPED_DEPENDENCIES_GROUP, list(text())) ?? [];

/** `idle`: the services that the deploy leaves missing or stopped. */
export function storeSkippedDependencies(
  state: State,
  id: string,
  spec: ServiceSpec,
  idle: readonly string[] = [],
): void {
  const names = declaredDependencies(spec).flatMap(({ service }) => (idle.includes(service) ? service : []));
  if (!sameValue(names, skippedDependenciesOf(state, id)))
    writeGroup(state, id, SKIPPED_DEPENDENCIES_GROUP, names);
}
