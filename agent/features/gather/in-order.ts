/** Merges the lines of several logs in order of time. */
import type { LogLine } from '../../../protocol/base/contract/api.ts';
import { placeInSorted } from '../../../protocol/base/sorted-list.ts';

/** Timeout for a log's next line. After that the other logs go on, and this log's lines come out of order. */
const TIMEOUT_MS = 2_000;
const LOOK_MS = 250;

interface Reader {
  iterator: AsyncIterator<LogLine>;
  /** orders lines of the same time by the order of their logs */
  rank: string;
}

/** The next line of a log. One without a timestamp has the lowest key. */
interface Head {
  key: string;
  line: LogLine;
  reader: Reader;
}

const HEADS = { idOf: ({ key }: Head) => key };

/** Yields the lines of all logs, and reads each no faster than the caller reads. The logs must not throw. */
export async function* mergeLogs(logs: AsyncIterable<LogLine>[]): AsyncGenerator<LogLine> {
  const digits = String(logs.length).length;
  const open = new Set<Reader>(
    logs.map((log, at) => ({
      iterator: log[Symbol.asyncIterator](),
      rank: String(at).padStart(digits, '0'),
    })),
  );
  /** sorted by key */
  const heads: Head[] = [];
  /** the logs that may still deliver an earlier line, each with the end of the wait for it */
  const awaited = new Map<Reader, number>();
  let news = Promise.withResolvers<void>();
  const tell = (): void => {
    news.resolve();
    news = Promise.withResolvers();
  };
  async function readNext(reader: Reader): Promise<void> {
    awaited.set(reader, performance.now() + TIMEOUT_MS);
    const { done, value: line } = await reader.iterator.next();
    awaited.delete(reader);
    if (done) open.delete(reader);
    else {
      const key = `${line.at ?? ''} ${reader.rank}`;
      heads.splice(placeInSorted(HEADS, heads, key), 0, { key, line, reader });
    }
    if (awaited.size === 0) tell();
  }
  const timer = setInterval(() => {
    for (const [reader, until] of awaited) if (performance.now() >= until) awaited.delete(reader);
    tell();
  }, LOOK_MS);
  try {
    for (const reader of open) void readNext(reader);
    while (open.size > 0) {
      const first = awaited.size === 0 ? heads.shift() : undefined;
      if (first) {
        yield first.line;
        void readNext(first.reader);
      } else await news.promise;
    }
  } finally {
    clearInterval(timer);
    for (const { iterator } of open) void iterator.return?.();
  }
}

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
