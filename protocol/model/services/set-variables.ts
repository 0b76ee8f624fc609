/**
 * The names of the variables that were set when a service's compose file was deployed. No value is stored.
 */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { hashText } from '../../base/random.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { list, object, optional, text } from '../../base/wire/shape.ts';
import { rowSizeFault } from '../../rows/records/write.ts';
import { readDeployFact, SET_VARIABLES_GROUP } from './deploy-facts.ts';
import type { Service } from './read.ts';
import { writeGroup } from './write.ts';

const shape = object({
  names: list(text()),
  /** the names of the version before, which count again if the deploy is undone or rolled back */
  before: optional(object({ version: text(20), names: list(text()) })),
});

const versionOf = ({ TaskTemplate }: ServiceSpec): string =>
  hashText(JSON.stringify(TaskTemplate.ContainerSpec), 10);

/** Undefined if no deploy has stored them, as under 0.8. */
export function setVariablesOf({ table }: State, { id, spec }: Service): string[] | undefined {
  const stored = readDeployFact(table, id, SET_VARIABLES_GROUP, shape);
  return stored?.before?.version === versionOf(spec) ? stored.before.names : stored?.names;
}

export function storeSetVariables(
  state: State,
  id: string,
  { held, spec }: { held: Service | undefined; spec: ServiceSpec },
  names: readonly string[],
): void {
  const stored = readDeployFact(state.table, id, SET_VARIABLES_GROUP, shape);
  const running = held && setVariablesOf(state, held);
  if (sameValue(stored?.names, names) && sameValue(running, names)) return;
  const isReplaced =
    held && !sameValue(held.spec.TaskTemplate.ContainerSpec, spec.TaskTemplate.ContainerSpec);
  const before = isReplaced && running ? { version: versionOf(held.spec), names: running } : undefined;
  const value = { names: [...names], ...(before && { before }) };
  const body = { writes: Number.MAX_SAFE_INTEGER, value };
  while (rowSizeFault(state.config.tunables, SET_VARIABLES_GROUP, body)) {
    if (value.before) delete value.before;
    else value.names.pop();
  }
  writeGroup(state, id, SET_VARIABLES_GROUP, value);
}
