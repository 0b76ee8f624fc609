/** Reads `environment` of a service. */

import type { ServiceDraft } from '../draft.ts';
import { refuseTemplate } from '../read/template.ts';
import type { Value } from '../read/tree.ts';
import { readPairs, reject, type Scope, within } from '../read/values.ts';
import { lookUpAndNote } from '../read/variable-uses.ts';
import { honoured } from './key.ts';

/** `A = b` would set a variable whose name ends with a blank. Docker Compose refuses it too. */
const refuseBlanks = (value: Value, scope: Scope): void => {
  if (value.kind !== 'list') return;
  for (const [index, item] of value.items.entries()) {
    if (item.kind === 'scalar' && /^[^=]*\s=/.test(item.text))
      reject(item, within(scope, index), 'expected KEY=VALUE without a space before the =');
  }
};

export const readEnvironment = honoured<ServiceDraft>((value, draft, scope) => {
  const pairs = readPairs(value, scope);
  refuseBlanks(value, scope);
  if (!pairs) return;
  for (const [name, text] of pairs) {
    const key = `${scope.key}.${name}`;
    refuseTemplate(text, value, { ...scope, key });
    pairs.set(name, text ?? lookUpAndNote(name, scope.lookup, scope.report, key) ?? null);
  }
  draft.environment = pairs;
});
