/**
 * `shoal logs NAME...`: prints the output of tasks, ended ones too. A task's standard error goes to this command's
 * standard error.
 */

import { InvalidArgumentError } from 'commander';
import type { LogLine } from '../../protocol/base/contract/api.ts';
import { UsageError } from '../base/failure.ts';
import { oneLine } from '../base/output/output.ts';
import { endOnInterrupt } from '../base/process/interrupt.ts';
import { parseMoment } from '../base/text/moment.ts';
import type { Context } from '../connection/context.ts';
import { logPrinter } from '../follow/log-printer.ts';
import { type CommandModule, NAMES } from './command.ts';

interface Options {
  follow?: boolean;
  previous?: boolean;
  tail?: number;
  since?: number;
  until?: number;
  grep?: RegExp;
  host?: string;
  timestamps?: boolean;
  /** false with --no-prefix, else undefined: commander sets no default for options that are defined this late */
  prefix?: boolean;
  /** prints the standard error of tasks on standard output, as Compose does */
  isMerged?: boolean;
}

export const parseTail = (text: string): number => {
  if (!/^\d{1,9}$/.test(text)) throw new InvalidArgumentError('Expected a whole number.');
  return Number(text);
};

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

const isWanted = ({ stream, at, line }: LogLine, { until, grep }: Options): boolean =>
  stream === 'shoal' ||
  ((until === undefined || !(Date.parse(at ?? '') > until)) && (grep?.test(line) ?? true));

const headOf = (context: Context, { prefix = true, timestamps }: Options, line: LogLine): string => {
  const { task, host, stream, at } = line;
  const name = oneLine(`${task}@${host}`);
  if (stream === 'shoal') return `shoal: ${name}: `;
  const style = stream === 'stderr' ? context.tellStyle : context.style;
  const source = prefix ? `${style.tint(`${name} |`, task)} ` : '';
  return timestamps ? `${source}${style.dim(oneLine(at ?? '-'))} ` : source;
};

const NOTHING_TO_FOLLOW = '--previous shows exited tasks, which write no new lines: omit --follow';

export const showLogs = async (
  context: Context,
  names: readonly string[],
  options: Options,
): Promise<void> => {
  const { follow, previous, tail, since, host } = options;
  if (names.length === 0 && host === undefined)
    throw new UsageError('specify a service, a task, a stack or a host to read logs from');
  if (follow && previous) throw new UsageError(NOTHING_TO_FOLLOW);
  if (follow && options.until !== undefined)
    throw new UsageError('--until and --follow cannot be combined: use only one');
  if (follow) endOnInterrupt();
  const query = { follow, previous, tail, sinceMs: since, host };
  const service = names.length === 0 ? `host:${host}` : names.join();
  const print = logPrinter(context, (line) => headOf(context, options, line));
  for await (const line of context.logs({ params: { service }, query })) {
    const isMoved = options.isMerged && !context.json && line.stream === 'stderr';
    if (isWanted(line, options)) await print(isMoved ? { ...line, stream: 'stdout' } : line);
  }
};

export const examples: CommandModule['examples'] = [
  ['shoal logs -f shop_web', 'follow all tasks of a service'],
  ['shoal logs shop_web.2 shop_db', 'show one task and another service'],
  ['shoal logs shop', 'show a whole stack'],
  ['shoal logs --previous shop_web', 'show tasks that have exited, such as after a crash'],
  ['shoal logs --grep timeout shop', 'search a stack, including its previous versions'],
  ['shoal logs --host h2', 'show all tasks on a host'],
  ['shoal logs --since 10m -n 100 shop_web', 'show at most 100 lines of each task, from the last 10 minutes'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument('[names...]', NAMES)
    .option('--host <host>', 'only tasks on this host')
    .option('-f, --follow', 'keep printing new lines, including those of new tasks')
    .option('-p, --previous', 'only exited tasks: the last one of each replica on each host')
    .option(
      '-n, --tail <lines>',
      'only the last lines of each task; --until and --grep then filter these lines',
      parseTail,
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
    .option('--no-prefix', 'omit the task and host before each line')
    .action((names: string[], options: Options) => act((context) => showLogs(context, names, options)));
};
