/**
 * Prints the log lines of tasks: unchanged into a pipe or file, and without escape sequences on a terminal.
 */
import type { LogLine } from '../../protocol/base/contract/api.ts';
import { type Sink, writeTo } from '../base/io.ts';
import { escaped, sanitizeLine } from '../base/output/harmless.ts';
import type { Context } from '../connection/context.ts';

/**
 * `headOf` returns the text before a line. The pieces of a very long line become one line, unless another
 * task writes between them.
 */
export function logPrinter({ io, json }: Context, headOf: (line: LogLine) => string = () => '') {
  /** the source of the unfinished line on each stream */
  const unfinished = new Map<Sink, string>();
  return (given: LogLine): Promise<void> | undefined => {
    if (json) return writeTo(io.stdout, `${escaped(JSON.stringify(given))}\n`, true);
    const { task, host, stream, line, isPartial } = given;
    const sink = stream === 'stdout' ? io.stdout : io.stderr;
    const [source, open] = [`${task}@${host} ${stream}`, unfinished.get(sink)];
    const head = open === source ? '' : `${open === undefined ? '' : '\n'}${headOf(given)}`;
    if (isPartial) unfinished.set(sink, source);
    else unfinished.delete(sink);
    const text = sink.isTTY || stream === 'shoal' ? sanitizeLine(line) : line;
    return writeTo(sink, `${head}${text}${isPartial ? '' : '\n'}`, true);
  };
}
