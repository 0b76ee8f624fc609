/** Turns a line of a container's output into plain text, without escape sequences and control characters. */

/** A line is cut after this many characters. The cut also limits the memory of the kept lines. */
export const MAX_LINE_LENGTH = 4_000;

const ESCAPE = '\u001b';
/**
 * Control sequences (colours, cursor), operating system commands (title, links), and short escape sequences.
 */
const SEQUENCES = new RegExp(
  `${ESCAPE}(?:\\[[0-?]*[ -/]*[@-~]|\\][^\u0007${ESCAPE}]*(?:\u0007|${ESCAPE}\\\\)|[ -/]*[0-~])`,
  'g',
);
/** Control characters except tab, and the characters that reverse the direction of text. */
const STEERING = /[^\P{Cc}\t]|[\u202a-\u202e\u2066-\u2069]/gu;

export const plainText = (line: string): string =>
  line.replace(SEQUENCES, '').replace(STEERING, ' ').trimEnd();

/** Cuts a long line. The part is copied, since a slice would keep the whole line in memory. */
export function shortened(text: string): string {
  if (text.length <= MAX_LINE_LENGTH) return text;
  const rest = (text.length - MAX_LINE_LENGTH).toLocaleString('en');
  return [...text.slice(0, MAX_LINE_LENGTH), `… (${rest} more characters)`].join('');
}

/**
 * Returns a pattern that finds the text in any case, and that `split` keeps. Null: nothing is searched for.
 */
export const patternOf = (search: string): RegExp | null =>
  search === '' ? null : new RegExp(`(${RegExp.escape(search)})`, 'i');
