/** Replaces values of secrets and settings by their names, in text that shoal shows unasked (rule C95). */

import { unescape as unescapeUrl } from 'node:querystring';
import type { TaskTemplate } from '../../../protocol/base/contract/spec.ts';
import type { ClaimId } from '../../../protocol/base/engine.ts';
import { MIN_HIDDEN_CHARACTERS, textsOfSettings } from '../../../protocol/base/formats/filled.ts';
import { slotService, splitClaimId } from '../../../protocol/base/slot.ts';
import type { State } from '../../../protocol/base/state.ts';
import type { Service } from '../../../protocol/model/services/read.ts';
import { serviceVersions } from '../../../protocol/model/services/releases/numbers.ts';
import {
  commandValues,
  commandWords,
  fileValues,
  filledValues,
  type NamedValue,
  opaqueValues,
  optionValues,
  settingValues,
  variableValues,
} from './private-values.ts';

const URL_PASSWORD = /:\/\/[^\s:/]*:(\S+)@/g;
/** A secret may be a file of settings, with `KEY=value`, `key: value` or JSON. */
const SETTING_VALUE = /[=:] *(?:"([^"\n]*)"|'([^'\n]*)'|([^\n]*))/g;
const WORD = /[\p{L}\p{N}]/u;
/** At most seven letters, so no value that is long enough to be hidden. */
const SHORT_START = /^\p{L}{1,7}(?=\s)/u;
const SHORT_END = /(?<=\s)\p{L}{1,7}$/u;

const settingsIn = (text: string): string[] =>
  [...text.matchAll(SETTING_VALUE)]
    .map(([, double, single, bare = '']) => (double ?? single ?? bare).trim())
    .filter((setting) => setting.length >= MIN_HIDDEN_CHARACTERS);

/** Finds the settings inside a value, as in `password: VALUE` or `Host=db;Password=VALUE`. */
const innerValues = (whole: NamedValue): NamedValue[] =>
  [...settingsIn(whole.value), ...optionValues(whole.value).map(({ value }) => value)].map((value) => ({
    ...whole,
    value,
  }));

/** Programs print a value line by line, and a setting or the password of a URL by itself. */
function partsOf({ value, isSecret }: NamedValue): string[] {
  const lines = value.split(/[\r\n]+/).map((line) => line.trim());
  const long = lines.filter((line) => line.length >= MIN_HIDDEN_CHARACTERS);
  const passwords = [...value.matchAll(URL_PASSWORD)].map(([, password = '']) => password);
  const parts = [
    ...long,
    ...(isSecret ? [value.trim(), ...settingsIn(value)] : []),
    ...passwords,
    ...passwords.map((one) => unescapeUrl(one)),
  ];
  return [...new Set(parts.flatMap((part) => [part, part.replace(/\s+/g, ' ')]))].filter((part) => part);
}

/** A short part counts only as a whole word, or the password `app` would hide half of `application`. */
function* placesOf(text: string, part: string): Generator<{ from: number; to: number }> {
  for (let from = text.indexOf(part); from >= 0; from = text.indexOf(part, from + part.length)) {
    const to = from + part.length;
    if (part.length >= MIN_HIDDEN_CHARACTERS || !WORD.test(text.charAt(from - 1) + text.charAt(to)))
      yield { from, to };
  }
}

function* piecesOf(text: string): Generator<string> {
  for (let to = MIN_HIDDEN_CHARACTERS; to <= text.length; to++)
    yield text.slice(to - MIN_HIDDEN_CHARACTERS, to);
}

/** Takes spaces and the short remains of other words off both ends of a run. */
function trimmed(text: string, { from, to }: { from: number; to: number }) {
  const splitsWord = (at: number): boolean => WORD.test(text.charAt(at - 1)) && WORD.test(text.charAt(at));
  const run = text.slice(from, to);
  const start = from + (splitsWord(from) ? (SHORT_START.exec(run)?.[0].length ?? 0) : 0);
  const end = to - (splitsWord(to) ? (SHORT_END.exec(run)?.[0].length ?? 0) : 0);
  const rest = text.slice(start, end);
  return { from: end - rest.trimStart().length, to: start + rest.trimEnd().length };
}

/** Finds the runs of a text that an opaque value has too. */
function sharedPlacesOf(text: string, { name, value }: NamedValue) {
  const pieces = [...piecesOf(text)];
  const wanted = new Set(pieces);
  const shared = new Set(piecesOf(value).filter((piece) => wanted.has(piece)));
  const places: { from: number; to: number }[] = [];
  for (const [from, piece] of pieces.entries()) {
    if (!shared.has(piece)) continue;
    const last = places.at(-1);
    if (last && last.to >= from) last.to = from + piece.length;
    else places.push({ from, to: from + piece.length });
  }
  return places
    .map((place) => ({ ...trimmed(text, place), name }))
    .filter(({ from, to }) => to - from >= MIN_HIDDEN_CHARACTERS);
}

export type Mask = (text: string) => string;

/** Shorten a text only after masking it, since a value that was cut is not found. */
export function createMask(values: readonly NamedValue[]): Mask {
  const { opaque = [], whole = [] } = Object.groupBy(values, (one) => (one.isOpaque ? 'opaque' : 'whole'));
  const parts = whole.flatMap((one) => partsOf(one).map((part) => ({ part, name: one.name })));
  return (text) => {
    const places = parts
      .flatMap(({ part, name }) => [...placesOf(text, part)].map((place) => ({ ...place, name })))
      .concat(opaque.flatMap((one) => sharedPlacesOf(text, one)))
      .sort((a, b) => a.from - b.from || b.to - a.to);
    let masked = '';
    let end = 0;
    for (const { from, to, name } of places) {
      if (to <= end) continue;
      masked += text.slice(end, Math.max(end, from)) + name;
      end = to;
    }
    return masked + text.slice(end);
  };
}

function releaseOf(state: State, claim: ClaimId): { service: Service; task: TaskTemplate } | undefined {
  const service = state.services.get(slotService(claim));
  const { generation } = splitClaimId(claim);
  if (!service) return undefined;
  if (generation === service.generation || service.alike.includes(generation))
    return { service, task: service.spec.TaskTemplate };
  const task = serviceVersions(state, service.id).find(({ generations }) =>
    generations.includes(generation),
  )?.task;
  return task && { service, task };
}

const textsOf = (values: readonly NamedValue[]): string[] => values.map(({ value }) => value);

/** Lists the values that no output shows, and the configs. Null: this host lacks some of them. */
function valuesOfClaim(state: State, claim: ClaimId, commands: readonly string[] = []) {
  const release = releaseOf(state, claim);
  if (!release) return null;
  const { service, task } = release;
  const [secrets, configs] = [fileValues(state, task, 'secret'), fileValues(state, task, 'config')];
  if (!secrets || !configs) return null;
  const filled = filledValues(state, service, [...textsOfSettings(task), ...textsOf(configs), ...commands]);
  const variables = [...variableValues(task), ...filled].flatMap((one) => [one, ...innerValues(one)]);
  const hidden = [...secrets, ...variables, ...commandValues(task), ...commands.flatMap(optionValues)];
  const others = [...variableValues(task), ...configs.filter(({ isOfCompose }) => isOfCompose)];
  const opaque = opaqueValues(state, release, [...commandWords(task), ...commands], others);
  return { task, configs, hidden: [...hidden, ...opaque] };
}

/**
 * Returns the mask for lines that go to a reader of the logs, by the container's own release. Null: this host
 * lacks some values, so show nothing.
 */
export function maskOfClaim(state: State, claim: ClaimId): Mask | null {
  const values = valuesOfClaim(state, claim);
  return values && createMask(values.hidden);
}

/**
 * Like `maskOfClaim`, for a line that every host stores and that alerts carry, so it covers all settings and
 * configs. One of the `commands` has printed the line, if the container's own program has not.
 */
export function storedLineMask(state: State, claim: ClaimId, commands?: readonly string[]): Mask | null {
  const values = valuesOfClaim(state, claim, commands);
  if (!values) return null;
  const { task, configs, hidden } = values;
  return createMask([...hidden, ...settingValues(task), ...configs, ...configs.flatMap(innerValues)]);
}

/** Masks the output of commands that have run in a container of this host. */
export function maskCommandOutput(
  state: State,
  container: string,
  commands: readonly string[],
  output: string,
): string {
  return storedLineMask(state, state.local.containers.get(container)?.claim ?? '', commands)?.(output) ?? '';
}

/** The engine quotes the program and the options of drivers when it cannot start a container. */
export function maskStartError(state: State, claim: ClaimId, error: string): string {
  const release = releaseOf(state, claim);
  if (!release) return error;
  const { service, task } = release;
  const program = task.ContainerSpec.Command?.[0] ?? task.ContainerSpec.Args?.[0] ?? '';
  // The device of a volume is its path, by which people and advice know it.
  const isOption = (path: readonly string[]): boolean => path.includes('Options') && path.at(-1) !== 'device';
  const options = settingValues(task, isOption);
  const filled = filledValues(state, service, [program, ...textsOf(options)]);
  const opaque = opaqueValues(state, release, [program]);
  return createMask([...filled, ...optionValues(program), ...options, ...opaque])(error);
}
