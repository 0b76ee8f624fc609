/** Reads `environment` of a service. */
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import type { ServiceDraft } from '../draft.ts';
import { interpolate } from '../read/interpolate.ts';
import { refuseTemplate } from '../read/template.ts';
import type { Value } from '../read/tree.ts';
import { readPairs, reject, type Scope, within } from '../read/values.ts';
import { honoured } from './key.ts';

/** `A = b` would set a variable whose name ends with a blank. Docker Compose refuses it too. */
const refuseBlanks = (value: Value, scope: Scope): void => {
  if (value.kind !== 'list') return;
  for (const [index, item] of value.items.entries()) {
    if (item.kind === 'scalar' && /^[^=]*\s=/.test(item.text))
      reject(item, within(scope, index), 'expected KEY=VALUE without a space before the =');
  }
};

/**
 * Returns the value's text with all its variables at their defaults. Null if it has no variable, or one
 * without a default.
 */
function defaultOf(value: Value): string | null {
  if (value.kind !== 'scalar' || !value.text.includes('$')) return null;
  const filled = tryOr(null, () => interpolate(value.text, () => undefined));
  return filled?.missing.length === 0 ? filled.text : null;
}

function namesWithEmptyDefault(value: Value): string[] {
  if (value.kind === 'scalar') return [];
  if (value.kind === 'list')
    return value.items.flatMap((item) => defaultOf(item)?.match(/^[^=]+(?==$)/) ?? []);
  return [...value.entries].flatMap(([name, entry]) => (defaultOf(entry.value) === '' ? name : []));
}

export const readEnvironment = honoured<ServiceDraft>((value, draft, scope) => {
  const pairs = readPairs(value, scope);
  refuseBlanks(value, scope);
  if (!pairs) return;
  for (const [name, text] of pairs) {
    refuseTemplate(text, value, { ...scope, key: `${scope.key}.${name}` });
    pairs.set(name, text ?? scope.lookup(name) ?? null);
  }
  for (const name of namesWithEmptyDefault(value)) scope.report.mayBeEmpty.add(name);
  draft.environment = pairs;
});
