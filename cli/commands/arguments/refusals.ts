/**
 * Flags and subcommands of another tool that a command refuses by name. The parser does not know them, so
 * nothing runs.
 */
import type { Command } from 'commander';

/** The reason and the advice, by the spellings of a flag or by a subcommand: `'-d, --detach'`, `'watch'`. */
export type Refusals = Readonly<Record<string, string>>;

const REFUSALS = new WeakMap<Command, Refusals>();

export function markUnsupported(command: Command, refusals: Refusals): void {
  REFUSALS.set(command, refusals);
}

/** `given` may be a flag with more after it, as in `--format=json` or `-p80:80`. */
export function refusalOf(command: Command, given: string): { word: string; reason: string } | undefined {
  const word = /^--[^=]+|^-./.exec(given)?.[0] ?? given;
  const rows = Object.entries(REFUSALS.get(command) ?? {});
  const reason = rows.find(([spellings]) => spellings.split(', ').includes(word))?.[1];
  return reason === undefined ? undefined : { word, reason };
}
