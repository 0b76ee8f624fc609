/**
 * Lists the variables that each service depends on, so that the agent can tell when this checkout lacks one.
 */

import type { FileInput } from '../../../protocol/base/contract/files.ts';
import type { FilledPlace, ServiceVariables } from '../../../protocol/base/contract/partial-deploy.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import type { FilledValue } from '../../../protocol/base/formats/filled.ts';
import type { ServiceDraft } from '../draft.ts';
import { type Report, splitKey, type VariableUse } from '../report.ts';
import { findFilledPlaces } from './filled.ts';

/** `below`: the key within its service, volume or other definition. */
type PlacedUse = VariableUse & { definition: string; below: string };

/** The top-level `x-shoal` concerns every service. */
const SETTINGS = 'x-shoal';

const definitionsOf = (name: string, { files = [], volumes = [], networks }: ServiceDraft): string[] => [
  `services.${name}`,
  SETTINGS,
  ...files.map(({ kind, source }) => `${kind}s.${source}`),
  ...volumes.map(({ source }) => `volumes.${source}`),
  ...[...(networks?.keys() ?? ['default'])].map((network) => `networks.${network}`),
];

/** An item of a list begins with its own name. */
function entriesOf({ below, unset, around }: PlacedUse): ServiceVariables['entries'] {
  const [found, name] = /^(?:environment$|(?:environment|env_file)\.(.+))/s.exec(below) ?? [];
  const [first = '', ...rest] = around;
  if (!found || unset.length === 0 || rest.length === 0) return [];
  return [{ unset, around: [name === undefined ? first : `${name}=${first}`, ...rest] }];
}

function variablesOf(
  own: readonly PlacedUse[],
  { variableUses }: Report,
  findPlaces: (values: FilledValue[]) => FilledPlace[],
): ServiceVariables {
  const values = own.flatMap((use) => use.values ?? []);
  const set = new Set(own.flatMap((use) => use.set));
  const unset = new Set(own.flatMap((use) => use.unset));
  // A line of `.env` may use further variables. The loop reaches those that it adds, too.
  for (const name of set)
    for (const use of variableUses.get(`.${name}`) ?? []) {
      for (const other of use.set) set.add(other);
      for (const other of use.unset) unset.add(other);
      values.push(...(use.values ?? []));
    }
  const variables = { set: [...set].sort(), unset: [...unset].sort(), entries: own.flatMap(entriesOf) };
  const untrackedFiles = own.flatMap((use) => use.untrackedFile ?? []);
  const filled = findPlaces(values);
  return {
    ...variables,
    ...(untrackedFiles.length > 0 && { untrackedFiles }),
    ...(filled.length > 0 && { filled }),
  };
}

/** The keys of the result are the full names of the services. */
export function listVariables(
  stack: string,
  services: ReadonlyMap<string, ServiceDraft>,
  report: Report,
  sent: { specs: readonly ServiceSpec[]; files: readonly FileInput[] },
): Record<string, ServiceVariables> {
  const placed = [...report.variableUses].flatMap(([key, uses]) => {
    const place = key.startsWith(SETTINGS)
      ? { definition: SETTINGS, below: '' }
      : splitKey(key, report.definitions);
    return uses.map((use): PlacedUse => ({ ...use, ...place }));
  });
  const byDefinition = Map.groupBy(placed, ({ definition }) => definition);
  const entries = [...services].map(([name, draft]) => {
    const own = definitionsOf(name, draft).flatMap((definition) => byDefinition.get(definition) ?? []);
    const spec = sent.specs.find(({ Name }) => Name === `${stack}_${name}`)!;
    return [spec.Name, variablesOf(own, report, (values) => findFilledPlaces(spec, sent.files, values))];
  });
  return Object.fromEntries(entries);
}
