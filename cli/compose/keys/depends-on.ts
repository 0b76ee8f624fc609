/** Reads `depends_on` of a service: a list of services, or a map with a condition for each. */
import { DEPENDS_ON_CONDITIONS } from '../../../protocol/base/contract/services.ts';
import type { DependencyDraft, ServiceDraft } from '../draft.ts';
import type { Value } from '../read/tree.ts';
import { expected, readChoice, readFlag, readList, readText, type Scope, within } from '../read/values.ts';
import { field, type Key, type Keys, readKeys } from './key.ts';

export const DEPENDENCY_KEYS: Keys<DependencyDraft> = {
  condition: field('condition', (value, scope) => readChoice(value, scope, DEPENDS_ON_CONDITIONS)),
  required: field('required', readFlag),
  restart: field('restart', readFlag),
};

const readDependencies = (value: Value, scope: Scope): ServiceDraft['dependsOn'] => {
  if (value.kind === 'list') {
    const names = readList(value, scope, 'services', (item, inner) => {
      const name = readText(item, inner);
      return name === undefined ? undefined : ([name, { at: item.at }] as const);
    });
    return new Map(names);
  }
  if (value.kind !== 'map') return expected(value, scope, 'a list or a map of services');
  const found = new Map<string, DependencyDraft>();
  for (const [name, { keyAt, value: inner }] of value.entries) {
    const draft: DependencyDraft = { at: keyAt };
    readKeys(DEPENDENCY_KEYS, inner, draft, within(scope, name));
    found.set(name, draft);
  }
  return found;
};

export const SERVICE_DEPENDS_ON: Key<ServiceDraft> = field('dependsOn', readDependencies);
