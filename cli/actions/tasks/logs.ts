import type { LogLine } from '../../../protocol/base/contract/api.ts';
import { EXIT, UsageError } from '../../base/failure.ts';
import { oneLine } from '../../base/output/output.ts';
import { endOnInterrupt } from '../../base/process/interrupt.ts';
import type { Context } from '../../connection/context.ts';
import { logPrinter } from '../../follow/log-printer.ts';

export interface LogOptions {
  follow?: boolean;
  previous?: boolean;
  tail?: number;
  since?: number;
  until?: number;
  grep?: RegExp;
  host?: string;
  timestamps?: boolean;
  /**
   * false with --no-prefix, else undefined: commander sets no default for options that are defined this late
   */
  prefix?: boolean;
  /** prints the standard error of tasks on standard output, as Compose does */
  isMerged?: boolean;
}

const isWanted = ({ stream, at, line }: LogLine, { until, grep }: LogOptions): boolean =>
  stream === 'shoal' ||
  ((until === undefined || !(Date.parse(at ?? '') > until)) && (grep?.test(line) ?? true));

const headOf = (context: Context, { prefix = true, timestamps }: LogOptions, line: LogLine): string => {
  const { task, host, stream, at } = line;
  const name = oneLine(`${task}@${host}`);
  if (stream === 'shoal') return `shoal: ${name}: `;
  const style = stream === 'stderr' ? context.tellStyle : context.style;
  const source = prefix ? `${style.tint(`${name} |`, task)} ` : '';
  return timestamps ? `${source}${style.dim(oneLine(at ?? '-'))} ` : source;
};

const NOTHING_TO_FOLLOW = '--previous shows exited tasks, which write no new lines: omit --follow';

/** Returns the exit code. */
export const showLogs = async (
  context: Context,
  names: readonly string[],
  options: LogOptions,
): Promise<number> => {
  const { follow, previous, tail, since, host } = options;
  if (names.length === 0 && host === undefined)
    throw new UsageError('specify a service, a task, a stack or a host to read logs from');
  if (follow && previous) throw new UsageError(NOTHING_TO_FOLLOW);
  const query = { follow, previous, tail, sinceMs: since, host };
  const service = names.length === 0 ? `host:${host}` : names.join();
  return printLogs(context, context.logs({ params: { service }, query }), options);
};

/** Returns the exit code. */
export const printLogs = async (
  context: Context,
  lines: AsyncIterable<LogLine>,
  options: LogOptions,
): Promise<number> => {
  if (options.follow && options.until !== undefined)
    throw new UsageError('--until and --follow cannot be combined: use only one');
  if (options.follow) endOnInterrupt();
  const print = logPrinter(context, (line) => headOf(context, options, line));
  let hasFailed = false;
  for await (const line of lines) {
    const isMoved = options.isMerged && !context.json && line.stream === 'stderr';
    if (isWanted(line, options)) await print(isMoved ? { ...line, stream: 'stdout' } : line);
    if (line.isFailure) hasFailed = true;
  }
  return hasFailed ? EXIT.failed : EXIT.done;
};
