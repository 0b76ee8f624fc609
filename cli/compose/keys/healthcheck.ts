/** The keys under `healthcheck`. */
import type { HealthcheckDraft } from '../draft.ts';
import type { Value } from '../read/tree.ts';
import {
  expected,
  readCount,
  readFlag,
  readList,
  readNanos,
  readText,
  reject,
  type Scope,
} from '../read/values.ts';
import { field, type Keys } from './key.ts';

const FORMS = ['NONE', 'CMD', 'CMD-SHELL'];

/** Reads `test`. The container's shell runs a text; the first item of a list says how to run the rest. */
const readTest = (value: Value, scope: Scope): string[] | undefined => {
  if (value.kind === 'scalar') {
    const text = readText(value, scope);
    return text === undefined ? undefined : ['CMD-SHELL', text];
  }
  if (value.kind === 'map') return expected(value, scope, 'a string or a list of strings');
  const words = readList(value, scope, 'texts', readText);
  if (!words || words.length < value.items.length) return undefined;
  const form = words[0] ?? '';
  if (!FORMS.includes(form)) {
    return reject(value, scope, `expected CMD, CMD-SHELL or NONE as the first item, found '${form}'`);
  }
  const isWhole = form === 'NONE' ? words.length === 1 : words.length > 1;
  return isWhole
    ? words
    : reject(value, scope, `${form} ${form === 'NONE' ? 'takes no arguments' : 'needs a command'}`);
};

export const HEALTHCHECK_KEYS: Keys<HealthcheckDraft> = {
  disable: field('disable', readFlag),
  interval: field('Interval', readNanos),
  retries: field('Retries', readCount),
  start_interval: field('StartInterval', readNanos),
  start_period: field('StartPeriod', readNanos),
  test: field('Test', readTest),
  timeout: field('Timeout', readNanos),
};
