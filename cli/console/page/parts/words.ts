/** Writes counts, lists and commands for people, and sorts names. */
import { shellQuote } from '../../../../protocol/base/text/shell-word.ts';

export const count = (amount: number, noun: string): string =>
  `${amount.toLocaleString('en')} ${noun}${amount === 1 ? '' : 's'}`;

export const percent = (mille: number): string => `${Math.round(mille / 10)} %`;

/** Writes "a, b and c", or "a, b and 5 more". */
export function listed(names: readonly string[], most = 3): string {
  const parts =
    names.length > most ? [...names.slice(0, most - 1), `${names.length - most + 1} more`] : names;
  return parts.length < 2 ? parts.join('') : `${parts.slice(0, -1).join(', ')} and ${parts.at(-1)}`;
}

/** Puts h2 before h10. */
export const { compare: compareNames } = new Intl.Collator('en', { numeric: true });

export const byName = (a: { name: string }, b: { name: string }): number => compareNames(a.name, b.name);

export const commandLine = (words: readonly string[]): string => words.map(shellQuote).join(' ');

export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));
