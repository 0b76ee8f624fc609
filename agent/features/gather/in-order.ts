/** Merges the lines of several logs in order of time. */
import type { LogLine } from '../../../protocol/base/contract/api.ts';

/** Timeout for a log's next line. After that the other logs go on, and this log's lines come out of order. */
const TIMEOUT_MS = 2_000;
const LOOK_MS = 250;

interface Reader {
  iterator: AsyncIterator<LogLine>;
  head: LogLine | null;
  /** when the wait for the next line began; null: the line has arrived, or the log has ended */
  awaitedSince: number | null;
  isOver: boolean;
}

/** Yields the lines of all logs, and reads each no faster than the caller reads. The logs must not throw. */
export async function* mergeLogs(logs: AsyncIterable<LogLine>[]): AsyncGenerator<LogLine> {
  const readers = logs.map(
    (log): Reader => ({
      iterator: log[Symbol.asyncIterator](),
      head: null,
      awaitedSince: null,
      isOver: false,
    }),
  );
  let news = Promise.withResolvers<void>();
  const tell = (): void => {
    news.resolve();
    news = Promise.withResolvers();
  };
  const timer = setInterval(tell, LOOK_MS);
  try {
    for (;;) {
      for (const reader of readers) if (isIdle(reader)) void readNext(reader).then(tell);
      const first = firstOf(readers);
      if (first?.head) {
        yield first.head;
        first.head = null;
      } else if (readers.every(({ isOver }) => isOver)) return;
      else await news.promise;
    }
  } finally {
    clearInterval(timer);
    for (const { iterator, isOver } of readers) if (!isOver) void iterator.return?.();
  }
}

const isIdle = ({ head, awaitedSince, isOver }: Reader): boolean => !isOver && !head && awaitedSince === null;

async function readNext(reader: Reader): Promise<void> {
  reader.awaitedSince = performance.now();
  const { done, value } = await reader.iterator.next();
  reader.awaitedSince = null;
  reader.isOver = done === true;
  reader.head = done ? null : value;
}

/** Returns the reader with the earliest line. Null while another log may still deliver an earlier line. */
function firstOf(readers: Reader[]): Reader | null {
  const now = performance.now();
  let first: Reader | null = null;
  for (const reader of readers) {
    if (reader.awaitedSince !== null && now - reader.awaitedSince < TIMEOUT_MS) return null;
    if (reader.head && (first === null || isEarlier(reader.head, first.head))) first = reader;
  }
  return first;
}

/** Compares the timestamps of two lines. A line without a timestamp goes first. */
const isEarlier = (line: LogLine, than: LogLine | null): boolean => (line.at ?? '') < (than?.at ?? '');

/** Yields the last lines only. Lines of shoal itself pass at once. */
export async function* lastLines(log: AsyncIterable<LogLine>, count: number): AsyncGenerator<LogLine> {
  let last: LogLine[] = [];
  for await (const line of log) {
    if (line.stream === 'shoal') yield line;
    else last.push(line);
    // Cut the list only now and then: cutting at each line would copy it each time.
    if (last.length > 2 * count + 1_000) last = last.slice(-count);
  }
  if (count > 0) yield* last.slice(-count);
}

/** Yields those lines of `logs` that are among the last `count` lines of `logs` and `others` together. */
export async function* linesAmongLast(
  logs: AsyncIterable<LogLine>[],
  others: AsyncIterable<LogLine>[],
  count: number,
): AsyncGenerator<LogLine> {
  const ofOthers = new WeakSet<LogLine>();
  async function* marked(log: AsyncIterable<LogLine>): AsyncGenerator<LogLine> {
    for await (const line of log) {
      ofOthers.add(line);
      yield line;
    }
  }
  for await (const line of lastLines(mergeLogs([...logs, ...others.map(marked)]), count))
    if (!ofOthers.has(line)) yield line;
}
