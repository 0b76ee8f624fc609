import { type FileHandle, open } from 'node:fs/promises';
import { withTimeout } from '../../../base/waiting.ts';
import type { EngineLogLine, LogReadOptions } from '../contract.ts';
import { lineSplitter, MAX_LOG_LINE_BYTES } from '../lines.ts';
import { type OutputCollector, readLogChunk } from './collect.ts';
import { processFilePaths } from './state.ts';

/**
 * Longest line of the log file. It includes a timestamp, and each invalid UTF-8 byte takes three bytes there.
 */
const FRAME_BYTES = 4 * MAX_LOG_LINE_BYTES;

interface StampedLine extends Omit<EngineLogLine, 'at'> {
  atMs: number;
}

/**
 * Output of a container from its log. With `follow` it continues until the container has ended or the signal
 * aborts.
 */
export async function* processEngineLogs(
  folder: string,
  collector: OutputCollector,
  options: LogReadOptions,
): AsyncIterable<EngineLogLine> {
  const { signal, follow, sinceMs = 0, tail } = options;
  const files = processFilePaths(folder);
  await collector.collect();
  const start = await collector.exclusive(async () => ({
    older: await openOrNull(files.olderLog),
    current: await openOrNull(files.log),
    generation: collector.generation(),
  }));
  let reader = logReader(start.current);
  let { generation } = start;
  try {
    for (const line of await lastLines([logReader(start.older), reader], sinceMs, tail)) yield told(line);
    while (follow && !signal.aborted) {
      const appended = collector.appended();
      const ended = collector.finished();
      const cut = collector.generation() !== generation;
      for await (const line of reader.read()) {
        if (signal.aborted) return;
        yield told(line);
      }
      if (cut || !reader.isOpen()) {
        const reopened = await openOrNull(files.log);
        if (reopened) {
          await reader.close();
          reader = logReader(reopened);
          generation = collector.generation();
          continue;
        }
      }
      if (ended) return;
      await withTimeout(appended, signal).catch(() => undefined);
    }
  } finally {
    await start.older?.close();
    await reader.close();
  }
}

const told = ({ atMs, ...line }: StampedLine): EngineLogLine => ({
  ...line,
  at: new Date(atMs).toISOString(),
});

interface LogReader {
  isOpen(): boolean;
  /** lines since the last call */
  read(): AsyncIterable<StampedLine>;
  close(): Promise<void>;
}

function logReader(file: FileHandle | null): LogReader {
  const splitter = lineSplitter(FRAME_BYTES);
  let position = 0;
  return {
    isOpen: () => file !== null,
    async *read() {
      while (file) {
        const chunk = await readLogChunk(file, position);
        if (chunk.length === 0) return;
        position += chunk.length;
        for (const { line: text } of splitter.push(chunk)) {
          const [, atMs, letter, line = ''] = text.match(/^(\d+) ([oeOE]) (.*)$/s) ?? [];
          if (!letter) continue;
          const stream = 'oO'.includes(letter) ? 'stdout' : 'stderr';
          yield { atMs: Number(atMs), stream, line, ...('OE'.includes(letter) && { isPartial: true }) };
        }
      }
    },
    close: async () => file?.close(),
  };
}

async function lastLines(
  readers: LogReader[],
  sinceMs: number,
  tail: number | undefined,
): Promise<StampedLine[]> {
  let lines: StampedLine[] = [];
  const most = tail ?? Number.POSITIVE_INFINITY;
  for (const reader of readers) {
    for await (const line of reader.read()) {
      if (line.atMs >= sinceMs) lines.push(line);
      // Copy only now and then, or a long log with a short tail would be copied for each line.
      if (lines.length > most + 10_000) lines = lines.slice(-most);
    }
  }
  return most === 0 ? [] : lines.slice(-most);
}

const openOrNull = (file: string): Promise<FileHandle | null> => open(file, 'r').catch(() => null);
