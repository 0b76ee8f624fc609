/** Finds the known name that a user most likely meant. */

/** Number of edits (insert, delete, replace, swap of neighbours) between two short words. */
export const editDistance = (a: string, b: string): number => {
  let before: number[] = [];
  let row = Array.from({ length: b.length + 1 }, (_, column) => column);
  for (let i = 1; i <= a.length; i++) {
    const next = [i];
    for (let j = 1; j <= b.length; j++) {
      const cost = a[i - 1] === b[j - 1] ? 0 : 1;
      let best = Math.min(row[j]! + 1, next[j - 1]! + 1, row[j - 1]! + cost);
      const swapped = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      if (swapped) best = Math.min(best, before[j - 2]! + 1);
      next.push(best);
    }
    before = row;
    row = next;
  }
  return row[b.length]!;
};

/** Largest number of edits for a match: a third of the word, but at least one. */
const tolerance = (word: string): number => Math.max(1, Math.floor(word.length / 3));

/**
 * Shortest part of a name that a mistyped word is compared with. Shorter parts are near to every short word.
 */
const MIN_PART = 3;

/**
 * Finds the known name nearest to `word`, or undefined if none is near. Parts between `_`, `-` or `.` count
 * too, so that `web` and `wbe` find `shop_web`.
 */
export const nearestName = (word: string, known: Iterable<string>): string | undefined => {
  const wanted = word.toLowerCase();
  const editsTo = (other: string): number =>
    Math.abs(wanted.length - other.length) > tolerance(wanted) ? Infinity : editDistance(wanted, other);
  let best: { name: string; edits: number } | undefined;
  for (const name of known) {
    const candidate = name.toLowerCase();
    const parts = candidate.split(/[_.-]/).filter((part) => part === wanted || part.length >= MIN_PART);
    // If two names are equally near, a match of the whole name wins over a match of a part.
    const edits = Math.min(editsTo(candidate), ...parts.map((part) => editsTo(part) + 0.5));
    if (Math.floor(edits) <= tolerance(wanted) && (!best || edits < best.edits)) best = { name, edits };
  }
  return best?.name;
};

/** Ends an error about an unknown name: `; did you mean NAME?`, or nothing if no name is near. */
export const didYouMean = (word: string, known: Iterable<string>): string => {
  const name = nearestName(word, known);
  return name === undefined ? '' : `; did you mean ${name}?`;
};

/** Words that take something away, switch it off or end it. */
const NEGATIVE = /(^|[-_])(no|not|rm|remove|del|delete|drop|clear|off|disable|without|skip)([-_]|$)/;
const NEGATING_PREFIXES = ['no', 'non', 'un', 'de', 'dis'];

const isNegation = (word: string, of: string): boolean =>
  NEGATING_PREFIXES.some((prefix) => word === prefix + of);

/**
 * True for `env-add` and `env-rm`, `no-prune` and `prune`, `install` and `uninstall`. A typo such as `env-mr`
 * is no opposite.
 */
const isOpposite = (typed: string, known: string): boolean => {
  const [word = '', name = ''] = [typed, known].map((one) => one.toLowerCase().replace(/^-+/, ''));
  if (isNegation(word, name) || isNegation(name, word)) return true;
  return NEGATIVE.test(word) !== NEGATIVE.test(name) && editDistance(word, name) > 1;
};

/** Words with which people ask to read, and the commands that only read. */
const READING =
  /^(get|cat|show|view|read|print|dump|export|list|ls|ps|inspect|describe|stat|stats|status|top|logs?|events|history|why|version|hosts|stacks|services|updates)$/;

/**
 * Like `didYouMean`, for flags and commands. It never proposes the opposite of what was typed, nor a command
 * that changes something for one that reads.
 */
export const didYouMeanCommand = (word: string, known: readonly string[]): string =>
  didYouMean(
    word,
    known.filter((name) => !isOpposite(word, name) && (!READING.test(word) || READING.test(name))),
  );
