/** Reads `ulimits` of a service: for each name one number, or a soft and a hard one. */

import { ULIMIT_NAMES } from '../../../protocol/base/formats/ulimit-names.ts';
import { didYouMean } from '../../../protocol/base/text/nearest.ts';
import type { Value } from '../read/tree.ts';
import { expected, readParsed, reject, type Scope, within } from '../read/values.ts';
import { field, type Keys, readKeys } from './key.ts';

interface Ulimit {
  Name: string;
  Soft: number;
  Hard: number;
}

const readAmount = (value: Value, scope: Scope): number | undefined =>
  readParsed(value, scope, 'a whole number, or -1 for no limit', (text) =>
    /^(-1|\d{1,15})$/.test(text) ? Number(text) : undefined,
  );

const BOTH_KEYS: Keys<Partial<Ulimit>> = {
  soft: field('Soft', readAmount),
  hard: field('Hard', readAmount),
};

const readOne = (Name: string, value: Value, scope: Scope): Ulimit | undefined => {
  if (!ULIMIT_NAMES.includes(Name))
    return reject(
      value,
      scope,
      `unknown limit${didYouMean(Name, ULIMIT_NAMES) || `; Docker has ${ULIMIT_NAMES.join(', ')}`}`,
    );
  if (value.kind !== 'map') {
    const both = readAmount(value, scope);
    return both === undefined ? undefined : { Name, Soft: both, Hard: both };
  }
  const draft: Partial<Ulimit> = {};
  readKeys(BOTH_KEYS, value, draft, scope);
  const { Soft, Hard } = draft;
  if (Soft !== undefined && Hard !== undefined) return { Name, Soft, Hard };
  const isMissing = !value.entries.has('soft') || !value.entries.has('hard');
  return isMissing ? reject(value, scope, 'expected both soft and hard') : undefined;
};

export const readUlimits = (value: Value, scope: Scope): Ulimit[] | undefined => {
  if (value.kind !== 'map') return expected(value, scope, 'a map, such as nofile: 65536');
  return [...value.entries]
    .flatMap(([name, entry]) => readOne(name, entry.value, within(scope, name)) ?? [])
    .sort((a, b) => (a.Name < b.Name ? -1 : 1));
};
