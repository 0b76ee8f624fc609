/** The help of `shoal` itself: the common commands on one screen, and the full list of `shoal help --all`. */

import { wrap } from '../../base/output/table.ts';
import type { CommandEntry } from '../command.ts';
import { LISTED_COMMANDS } from '../index.ts';

const WIDTH = 78;
const USAGE = 'Usage: shoal [--json] [-H ssh://USER@HOST] [--socket PATH] COMMAND';

const rowOf = ([name, { summary }]: [string, CommandEntry]): string => `  ${name.padEnd(12)}${summary}`;

const shownAs = (place: CommandEntry['shown']) => LISTED_COMMANDS.filter(([, { shown }]) => shown === place);

export function shortHelp(): string {
  const more = shownAs('name')
    .map(([name]) => name)
    .sort();
  return [
    USAGE,
    'shoal runs your Compose files on one server or several, without a master.',
    '',
    'Everyday commands:',
    ...shownAs('everyday').map(rowOf),
    '',
    'Management commands, with subcommands such as ls and rm:',
    ...shownAs('kind').map(rowOf),
    '',
    'More commands:',
    ...wrap(more.join(' '), WIDTH).map((line) => `  ${line}`),
    '',
    '`shoal help COMMAND` explains a command, and `shoal help --all` lists them all.',
    '',
  ].join('\n');
}

export function fullHelp(): string {
  const rows = LISTED_COMMANDS.flatMap((entry) => {
    const [, { heading }] = entry;
    return heading === undefined ? [rowOf(entry)] : ['', heading, rowOf(entry)];
  });
  return [USAGE, ...rows, '', '`shoal help COMMAND` explains a command.', ''].join('\n');
}
