/**
 * Every key of the Compose specification has a verdict: honoured, refused, without effect, or needless. No
 * key that would make a difference with Docker is ignored without a message.
 */

import { CREATE_OPTIONS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { editDistance, nearestName } from '../../../protocol/base/text/nearest.ts';
import type { ServiceDraft } from '../draft.ts';
import type { Position } from '../read/position.ts';
import type { Value } from '../read/tree.ts';
import { isMap, type Scope, within } from '../read/values.ts';
import { note, problem, unsupported } from '../report.ts';

export type Key<Draft> =
  | { verdict: 'honoured'; read: (value: Value, draft: Draft, scope: Scope) => void }
  | { verdict: 'refused'; instead: string }
  | { verdict: 'no effect here'; because: string; isUsual: (text: string) => boolean }
  | { verdict: 'needless'; because: string };

/** The keys of one level. */
export type Keys<Draft> = Readonly<Record<string, Key<Draft>>>;

export const honoured = <Draft>(read: (value: Value, draft: Draft, scope: Scope) => void): Key<Draft> => ({
  verdict: 'honoured',
  read,
});

/** `instead` says what to write, in one clause. */
export const refused = (instead: string): Key<unknown> => ({ verdict: 'refused', instead });

/**
 * Marks a key that has an effect with Docker but none here; a note gives the reason. Values for which
 * `isUsual` is true get no note.
 */
export const noEffect = (
  because: string,
  isUsual = (text: string): boolean => text === '',
): Key<unknown> => ({
  verdict: 'no effect here',
  because,
  isUsual,
});

/**
 * Marks a key that never changes a service, so there is no note. `because` is shown in the reference of keys.
 */
export const needless = (because: string): Key<unknown> => ({ verdict: 'needless', because });

/** Reads a value and stores it in the field `name` of the draft. */
export const field = <Draft, Name extends keyof Draft>(
  name: Name,
  read: (value: Value, scope: Scope) => Draft[Name] | undefined,
): Key<Draft> =>
  honoured((value, draft, scope) => {
    const result = read(value, scope);
    if (result !== undefined) draft[name] = result;
  });

/**
 * Reads a value that goes into Docker's TaskTemplate unchanged, at `place`. An option in
 * `protocol/model/services/options/` applies it.
 */
export const option = (
  place: string,
  read: (value: Value, scope: Scope) => unknown,
): Key<Pick<ServiceDraft, 'options'>> =>
  honoured((value, draft, scope) => {
    const result = read(value, scope);
    if (result !== undefined) addOption(draft, place, result);
  });

export const addOption = (draft: Pick<ServiceDraft, 'options'>, place: string, value: unknown): void => {
  draft.options = new Map([...(draft.options ?? []), [place, value]]);
};

/**
 * Returns the label for an option that Docker's ServiceSpec lacks. `place` is its path in the body of
 * Docker's create call: `HostConfig.CpuShares`.
 */
export const createOptionPath = (place: string): string =>
  `ContainerSpec.Labels.${CREATE_OPTIONS_LABEL}.${place}`;

export const createOption = (
  place: string,
  read: (value: Value, scope: Scope) => unknown,
): Key<Pick<ServiceDraft, 'options'>> => option(createOptionPath(place), read);

/** Names that people use by mistake, and the key that they mean. */
const MEANT = new Map([
  ['cmd', 'command'],
  ['env', 'environment'],
  ['vars', 'environment'],
]);

/** A message lists at most this many keys. A longer list would hide the mistake. */
const MAX_LISTED = 10;

/** The search for a similar key is slow, and only the first mistakes are shown. */
const MAX_WITH_HINT = 500;

/**
 * The message for an unknown key. It suggests a similar key of this level, or the level where a key of this
 * name belongs.
 */
const unknownKey = <Draft>(keys: Keys<Draft>, name: string, value: Value, scope: Scope): string => {
  if (scope.report.problems.length > MAX_WITH_HINT) return 'unknown key';
  const usual = MEANT.get(name) ?? '';
  const near = Object.hasOwn(keys, usual) ? usual : nearestName(name, Object.keys(keys));
  const key = near === undefined ? undefined : keys[near];
  if (near !== undefined && key?.verdict === 'refused')
    return `unknown key; did you mean ${near}? That is not supported yet; ${key.instead}`;
  const meant = near ?? placeOf(name, value, scope);
  if (meant !== undefined) return `unknown key; did you mean ${meant}?`;
  const honouredKeys = Object.keys(keys).filter((known) => keys[known]?.verdict === 'honoured');
  return honouredKeys.length > MAX_LISTED
    ? 'unknown key'
    : `unknown key; expected ${honouredKeys.join(', ')}`;
};

const placeOf = (name: string, value: Value, { key, places }: Scope): string | undefined => {
  const service = /^services\.[^.]+/.exec(key)?.[0];
  if (service === undefined && value.kind === 'map' && value.entries.has('image')) return `services.${name}`;
  const place = places.get(name);
  return place === undefined ? undefined : `${service ?? 'services.NAME'}.${place}`;
};

const isExtension = (name: string): boolean => name.startsWith('x-');

/**
 * True for a name one edit away from `x-shoal`. Two edits would also match other tools' keys, such as
 * `x-shell`.
 */
const isMisspeltOwn = (name: string): boolean =>
  isExtension(name) && name !== 'x-shoal' && editDistance(name.toLowerCase(), 'x-shoal') <= 1;

/** Without these, data has no second copy, a service or socket is open, or a job runs when it must not. */
const PROTECTING = ['access', 'backup', 'copies', 'failover', 'runs', 'schedule', 'socket'];

/** Lists the keys that are meant for this place. Those of an anchor are meant for the places that use it. */
export const settingsIn = (value: Value): string[] =>
  value.kind === 'map' && !value.isAnchor ? [...value.entries.keys()] : [];

/** An extension may contain anything, so an ignored setting is a mistake only if it should protect. */
export function reportIgnored(names: readonly string[], at: Position, scope: Scope, why: string): void {
  const lost = names.find((name) => nearestName(name, PROTECTING));
  if (lost === undefined) note(scope.report, 'unknown-setting', at, scope.key, why);
  else problem(scope.report, at, scope.key, `correct, move or remove ${lost}, which has ${why}`);
}

/**
 * Reads all keys of a map into `draft`, with the table of their level. Unknown and refused keys become
 * problems, and keys without effect become notes. An empty value (`deploy:` alone) counts as an empty map.
 */
export const readKeys = <Draft>(keys: Keys<Draft>, value: Value, draft: Draft, scope: Scope): void => {
  if (!isMap(value, scope, 'a map')) return;
  for (const [name, entry] of value.entries) {
    const inner = within(scope, name);
    const key = Object.hasOwn(keys, name) ? keys[name] : undefined;
    if (!key && name === 'x-shoal')
      reportIgnored(
        settingsIn(entry.value),
        entry.keyAt,
        inner,
        'no effect here: x-shoal has no settings at this level',
      );
    if (!key && isMisspeltOwn(name))
      reportIgnored(settingsIn(entry.value), entry.keyAt, inner, 'no effect here; did you mean x-shoal?');
    if (!key && isExtension(name)) continue;
    if (!key) {
      problem(scope.report, entry.keyAt, inner.key, unknownKey(keys, name, entry.value, scope));
    } else if (key.verdict === 'refused') {
      unsupported(scope.report, entry.keyAt, inner.key, `not supported yet; ${key.instead}`);
    } else if (key.verdict === 'no effect here') {
      const isUsual = entry.value.kind === 'scalar' && key.isUsual(entry.value.text);
      if (!isUsual) note(scope.report, 'no-effect', entry.keyAt, inner.key, `no effect here: ${key.because}`);
    } else if (key.verdict === 'honoured') {
      key.read(entry.value, draft, inner);
    }
  }
};
