/** The help of `shoal` itself: the everyday commands and the kinds of things, on one screen. */
import type { CommandEntry } from '../commands/command.ts';
import { COMMANDS } from '../commands/index.ts';
import { wrap } from '../output/table.ts';

const WIDTH = 78;

export function firstHelp(): string {
  const entries = Object.entries<CommandEntry>(COMMANDS).filter(([, { isHidden }]) => !isHidden);
  const shownAs = (place: CommandEntry['shown']) => entries.filter(([, { shown }]) => shown === place);
  const rows = (place: CommandEntry['shown']): string[] =>
    shownAs(place).map(([name, { summary }]) => `  ${name.padEnd(10)}${summary}`);
  const more = shownAs(undefined)
    .map(([name]) => name)
    .sort();
  return [
    'Usage: shoal [--json] [-H ssh://USER@HOST] [--socket PATH] COMMAND',
    'Containers on many Docker hosts, and no master. A stack works as a service does.',
    '',
    'Every day:',
    ...rows('everyday'),
    '',
    'Kinds of things, with ls, inspect and rm as in Docker:',
    ...rows('kind'),
    '',
    'More; `shoal help COMMAND` explains each:',
    ...wrap(more.join(' '), WIDTH).map((line) => `  ${line}`),
    '',
  ].join('\n');
}
