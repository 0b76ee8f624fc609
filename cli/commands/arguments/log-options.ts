/** The flags that `shoal logs` and `shoal host logs` share. */
import { type Command, InvalidArgumentError } from 'commander';
import { parseMoment } from '../../base/text/moment.ts';
import { parseWholeNumber } from './whole-number.ts';

/** As with `journalctl`, a pattern in lower case matches either case. */
const parsePattern = (text: string): RegExp => {
  try {
    return new RegExp(text, text === text.toLowerCase() ? 'i' : '');
  } catch {
    throw new InvalidArgumentError(
      'Expected a regular expression; put \\ before a special character such as ( or [.',
    );
  }
};

/** `source`: what writes the lines, such as "each task". */
export const withLogOptions = (command: Command, source: string): Command =>
  command
    .option(
      '-n, --tail <lines>',
      `only the last lines of ${source}; --until and --grep then filter these lines`,
      parseWholeNumber,
    )
    .option('--since <when>', 'only lines after this time, such as 10m or 2026-01-31', (text) =>
      parseMoment(text),
    )
    .option('--until <when>', 'only lines before this time', (text) => parseMoment(text))
    .option(
      '--grep <pattern>',
      'only lines that match this regular expression; case-insensitive if it is all lower case',
      parsePattern,
    )
    .option('-t, --timestamps', 'print the time of each line')
    .option('--no-prefix', 'omit the source and host before each line');
