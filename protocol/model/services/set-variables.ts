/**
 * The names of the variables that were set when a service's compose file was deployed. No value is stored.
 */

import type { ServiceVariables, UntrackedEnvFile } from '../../base/contract/partial-deploy.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { hashText } from '../../base/random.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { list, object, optional, text } from '../../base/wire/shape.ts';
import { rowSizeFault } from '../../rows/records/write.ts';
import { readDeployFact, SET_VARIABLES_GROUP } from './deploy-facts.ts';
import type { Service } from './read.ts';
import { writeGroup } from './write.ts';

const files = optional(list(object({ path: text(4_096), copy: text(20), names: list(text()) })));

const shape = object({
  names: list(text()),
  /** the copies of env files that git does not track, those of the latest deploy first */
  files,
  /** the names of the version before, which count again if the deploy is undone or rolled back */
  before: optional(object({ version: text(20), names: list(text()), files })),
});

interface SetVariables {
  names: string[];
  files?: UntrackedEnvFile[];
}

const setVariables = (names: readonly string[], files: UntrackedEnvFile[] | undefined): SetVariables => ({
  names: [...names],
  ...(files && { files }),
});

const versionOf = ({ TaskTemplate }: ServiceSpec): string =>
  hashText(JSON.stringify(TaskTemplate.ContainerSpec), 10);

/** Undefined if no deploy has stored them, as under 0.8. */
export function setVariablesOf({ table }: State, { id, spec }: Service): SetVariables | undefined {
  const stored = readDeployFact(table, id, SET_VARIABLES_GROUP, shape);
  const own = stored?.before?.version === versionOf(spec) ? stored.before : stored;
  return own && setVariables(own.names, own.files);
}

const MAX_OTHER_COPIES = 10;

/** Lists the other copies that were deployed before, each with those of its lines that are still in use. */
const otherCopies = (
  sent: readonly UntrackedEnvFile[],
  former: readonly UntrackedEnvFile[] = [],
): UntrackedEnvFile[] =>
  former
    .flatMap((other) => {
      const own = sent.find(({ path, copy }) => path === other.path && copy !== other.copy);
      const names = other.names.filter((name) => own?.names.includes(name));
      return names.length > 0 ? { ...other, names } : [];
    })
    .slice(0, MAX_OTHER_COPIES * sent.length);

export function storeSetVariables(
  state: State,
  id: string,
  { held, spec }: { held: Service | undefined; spec: ServiceSpec },
  { set, untrackedFiles }: ServiceVariables,
): void {
  const stored = readDeployFact(state.table, id, SET_VARIABLES_GROUP, shape);
  const running = held && setVariablesOf(state, held);
  const given = setVariables(set, untrackedFiles?.concat(otherCopies(untrackedFiles, running?.files)));
  const last = stored && setVariables(stored.names, stored.files);
  if (sameValue(last, given) && sameValue(running, given)) return;
  const isReplaced =
    held && !sameValue(held.spec.TaskTemplate.ContainerSpec, spec.TaskTemplate.ContainerSpec);
  const earlier = stored?.before?.version === versionOf(spec) ? undefined : stored?.before;
  const before = isReplaced ? running && { version: versionOf(held.spec), ...running } : earlier;
  const value = { ...given, ...(before && { before }) };
  const body = { writes: Number.MAX_SAFE_INTEGER, value };
  while (rowSizeFault(state.config.tunables, SET_VARIABLES_GROUP, body)) {
    if (value.before) delete value.before;
    else if (value.files && value.files.length > untrackedFiles!.length) value.files.pop();
    else if (value.files) delete value.files;
    else value.names.pop();
  }
  writeGroup(state, id, SET_VARIABLES_GROUP, value);
}
