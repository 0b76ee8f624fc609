/** Describes the differences of two specifications with old and new values. */

import type { SpecDifference } from '../../base/contract/results.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { looksSecret, REDACTED_TEXT } from '../../base/formats/passwords.ts';
import { compareByKey } from '../../base/formats/state.ts';
import { isPrivateLabel, replaceValues } from '../../base/formats/values.ts';
import { elideMiddle } from '../../base/text/shorten.ts';
import { withoutPrivate } from '../../base/words/differences.ts';
import { fileChange, specKeyInWords } from './changes.ts';
import { type ChangedKey, changedKeys, compareSpecs } from './compare.ts';
import { isPlainObject } from './parts.ts';

const MAX_VALUE = 200;
const COMMANDS = ['Args', 'Command', 'Test'];
const DRIVER_OPTIONS = ['Options', 'DriverOpts'];

type Leaf = ChangedKey & { isPrivate: boolean };

/** Returns no differences if a specification is absent: the service is then new or removed as a whole. */
export function specDifferences(
  before: ServiceSpec | undefined,
  after: ServiceSpec | undefined,
  { hidesVariables = false } = {},
): SpecDifference[] {
  if (!before || !after) return [];
  const found = compareSpecs(before, after);
  const leaves = [
    ...[...found.service, ...found.task, ...found.container].flatMap((one) => leavesOf(one, '', false)),
    ...found.labels.map((one) => labelLeaf('label', one)),
    ...found.containerLabels.map((one) => labelLeaf('container label', one)),
  ];
  const variables = found.variables.map(variableLeaf).filter((one) => one.before !== one.after);
  return [
    ...leaves.map((one) => worded(one, false)),
    ...variables.map((one) => worded(one, hidesVariables)),
  ].sort(compareByKey);
}

/** Like `specDifferences`, for a reader who gets no value of a setting (rule A5). */
export function differencesOfNames(before: ServiceSpec | undefined, after: ServiceSpec): SpecDifference[] {
  const [old, now] = [before, after].map((spec) => replaceValues(spec, () => undefined) as ServiceSpec);
  const ofNames = specDifferences(old, now);
  return specDifferences(before, after).map(
    (one) => ofNames.find(({ key }) => key === one.key) ?? withoutPrivate({ ...one, isPrivate: true }),
  );
}

/** Goes down to the single values, whose keys are paths such as `restart policy delay`. */
function leavesOf({ key, before, after }: ChangedKey, path: string, isInPrivate: boolean): Leaf[] {
  const at = path + specKeyInWords(key);
  const files = path === '' && newContentLeaves({ key, before, after });
  if (files) return files;
  const values = [before, after];
  if (values.some((value) => value !== undefined && !isPlainObject(value)))
    return [
      { key: at, before, after, isPrivate: isInPrivate || values.some((value) => holdsPrivate(key, value)) },
    ];
  return changedKeys(Object(before), Object(after)).flatMap((inner) =>
    leavesOf(inner, `${at} `, isInPrivate || DRIVER_OPTIONS.includes(key)),
  );
}

/** Names the configs or secrets with new content, since their ids tell nothing. Null: more has changed. */
function newContentLeaves(changed: ChangedKey): Leaf[] | null {
  if (changed.key !== 'Configs' && changed.key !== 'Secrets') return null;
  const { kind, names } = fileChange(changed.key === 'Configs' ? 'Config' : 'Secret', changed);
  const leafOf = (name: string): Leaf => ({
    key: `${kind} ${name}`,
    before: 'old content',
    after: 'new content',
    isPrivate: false,
  });
  return names ? [...new Set(names)].map(leafOf) : null;
}

/** Looks inside a value, since a list of mounts or networks is shown as a whole. */
function holdsPrivate(key: string, value: unknown): boolean {
  if (COMMANDS.includes(key) || (DRIVER_OPTIONS.includes(key) && isPlainObject(value))) return true;
  if (typeof value !== 'object' || value === null) return false;
  const isPrivate = key === 'Labels' ? isPrivateLabel : holdsPrivate;
  return Object.entries(value).some(([name, inner]) => isPrivate(name, inner));
}

function labelLeaf(noun: string, { key, before, after }: ChangedKey): Leaf {
  return {
    key: `${noun} ${key}`,
    before,
    after,
    isPrivate: isPrivateLabel(key, before) || isPrivateLabel(key, after),
  };
}

function variableLeaf({ key, before, after }: ChangedKey<string>): Leaf {
  const start = key.length + 1;
  return {
    key: `environment ${key}`,
    before: before?.slice(start),
    after: after?.slice(start),
    isPrivate: true,
  };
}

function worded({ key, before, after, isPrivate }: Leaf, isHidden: boolean): SpecDifference {
  const textOf = (value: unknown): string | null => {
    if (value === undefined) return null;
    const text = typeof value === 'string' ? value : JSON.stringify(value);
    return isHidden || (key !== 'image' && looksSecret(key, text))
      ? REDACTED_TEXT
      : elideMiddle(text, MAX_VALUE);
  };
  return { key, before: textOf(before), after: textOf(after), isPrivate };
}
