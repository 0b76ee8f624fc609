/** Replaces `$VAR`, `${VAR}` and their defaults, as the Compose specification says. */

/**
 * `fallback` is the default that the text gives, as written. It only informs, and does not change the answer.
 */
export type Lookup = (name: string, fallback?: string) => string | undefined;

export interface Filled {
  text: string;
  /** names of variables that are not set and have no default; their value is empty */
  missing: string[];
}

/** The message is one line for people. The caller adds file, line and key. */
export class InterpolationError extends Error {
  /** position of the outermost `$` that is wrong */
  index = 0;
}

const NAME = /[A-Za-z_][A-Za-z0-9_]*/y;
const OPERATOR = /:?[-?+]/y;
const MAX_DEPTH = 20;
/** Without a limit, a few lines of variables that each repeat the last one would fill the memory. */
const MAX_CHARACTERS = 4 * 1024 * 1024;

/**
 * A message shows this many characters of a wrong variable, because the text around it may be a whole script.
 */
const SHOWN = 40;

const matchAt = (pattern: RegExp, text: string, from: number): string | undefined => {
  pattern.lastIndex = from;
  return pattern.exec(text)?.[0];
};

/** The position of each `}` by that of its `{`. */
type Pairs = ReadonlyMap<number, number>;

const pairsIn = (text: string): Pairs => {
  const pairs = new Map<number, number>();
  const open: number[] = [];
  for (const { 0: brace, index } of text.matchAll(/[{}]/g))
    if (brace === '{') open.push(index);
    else pairs.set(open.pop() ?? -1, index);
  return pairs;
};

/**
 * Position of the `}` that ends the braces opened before `from`. Inner braces count in pairs, so that a
 * default can be JSON. If they are not in pairs, the first `}` ends the variable.
 */
const closingBrace = (text: string, from: number, pairs: Pairs): number => {
  const partner = pairs.get(from - 1);
  if (partner !== undefined) return partner;
  const first = text.indexOf('}', from);
  if (first >= 0) return first;
  throw new InterpolationError(`'${shown(text, from - 2)}' has a \${ without a closing }`);
};

const shown = (text: string, from: number): string => {
  const line = text.slice(from).split('\n', 1)[0]!;
  return line.length > SHOWN ? `${line.slice(0, SHOWN)}…` : line;
};

interface Braced {
  name: string;
  operator: string;
  word: string;
}

const parseBraced = (inside: string): Braced => {
  const name = matchAt(NAME, inside, 0);
  const operator = name === undefined ? undefined : matchAt(OPERATOR, inside, name.length);
  const rest = inside.slice((name ?? '').length + (operator ?? '').length);
  if (name === undefined || (operator === undefined && rest !== '')) {
    throw new InterpolationError(
      `'\${${shown(inside, 0)}}' is not a valid variable; for a literal $ write $$`,
    );
  }
  return { name, operator: operator ?? '', word: rest };
};

/** The value of a variable. With a colon, an empty value counts as not set. */
const expand = ({ name, operator, word }: Braced, lookup: Lookup, depth: number): Filled => {
  const value = lookup(name, operator.endsWith('-') ? word : undefined);
  const isSet = value !== undefined && (!operator.startsWith(':') || value !== '');
  switch (operator.at(-1)) {
    case '-':
      return isSet ? { text: value, missing: [] } : fill(word, lookup, depth);
    case '+':
      return isSet ? fill(word, lookup, depth) : { text: '', missing: [] };
    case '?': {
      if (isSet) return { text: value, missing: [] };
      const why = fill(word, lookup, depth).text;
      throw new InterpolationError(`the variable ${name} must be set${why === '' ? '' : `: ${why}`}`);
    }
    default:
      return { text: value ?? '', missing: value === undefined ? [name] : [] };
  }
};

/**
 * The variable at `dollar` and the position after it. Undefined if the `$` is plain text, as in `$5` and
 * `$(date)`.
 */
const variableAt = (
  text: string,
  dollar: number,
  pairs: Pairs,
): { braced: Braced; end: number } | undefined => {
  if (text[dollar + 1] === '{') {
    const close = closingBrace(text, dollar + 2, pairs);
    return { braced: parseBraced(text.slice(dollar + 2, close)), end: close + 1 };
  }
  const name = matchAt(NAME, text, dollar + 1);
  return name === undefined
    ? undefined
    : { braced: { name, operator: '', word: '' }, end: dollar + 1 + name.length };
};

const fillOne = (text: string, dollar: number, pairs: Pairs, lookup: Lookup, depth: number) => {
  try {
    const variable = variableAt(text, dollar, pairs);
    return variable && { ...expand(variable.braced, lookup, depth + 1), end: variable.end };
  } catch (error) {
    if (error instanceof InterpolationError) error.index = dollar;
    throw error;
  }
};

const fill = (text: string, lookup: Lookup, depth: number): Filled => {
  if (depth > MAX_DEPTH) throw new InterpolationError('variables are nested too deep');
  const filled: Filled = { text: '', missing: [] };
  const pairs = pairsIn(text);
  let index = 0;
  for (let dollar = text.indexOf('$'); dollar >= 0; dollar = text.indexOf('$', index)) {
    filled.text += text.slice(index, dollar);
    const isEscaped = text[dollar + 1] === '$';
    const variable = isEscaped ? undefined : fillOne(text, dollar, pairs, lookup, depth);
    filled.text += variable?.text ?? '$';
    if (filled.text.length > MAX_CHARACTERS)
      throw new InterpolationError(
        'this value is larger than 4 MB once its variables are substituted; shorten it',
      );
    for (const name of variable?.missing ?? []) filled.missing.push(name);
    index = variable?.end ?? dollar + (isEscaped ? 2 : 1);
  }
  filled.text += text.slice(index);
  return filled;
};

/**
 * Replaces all variables in `text`. Throws InterpolationError for wrong syntax, and for missing variables
 * that are required.
 */
export const interpolate = (text: string, lookup: Lookup): Filled =>
  text.includes('$') ? fill(text, lookup, 0) : { text, missing: [] };
