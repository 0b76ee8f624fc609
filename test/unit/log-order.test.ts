/** Merging the lines of several logs: in order of time, or only the last ones. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { lastLines, mergeLogs } from '../../agent/features/gather/in-order.ts';
import type { LogLine } from '../../protocol/base/contract/api.ts';

const lineAt = (second: number | null, text = String(second)): LogLine => ({
  task: 'web.1',
  host: 'h1',
  stream: second === null ? 'shoal' : 'stdout',
  line: text,
  at: second === null ? null : `2026-01-31T12:00:0${second}.000Z`,
});

async function* log(...lines: LogLine[]): AsyncGenerator<LogLine> {
  for (const line of lines) {
    await sleep(0);
    yield line;
  }
}

const textsOf = async (lines: AsyncIterable<LogLine>): Promise<string[]> => {
  const texts: string[] = [];
  for await (const { line } of lines) texts.push(line);
  return texts;
};

it('lines are in order of time, whichever log is quicker', async () => {
  const logs = [log(lineAt(1), lineAt(4), lineAt(5)), log(), log(lineAt(2), lineAt(3), lineAt(6))];
  expect(await textsOf(mergeLogs(logs))).toEqual(['1', '2', '3', '4', '5', '6']);
  expect(await textsOf(mergeLogs([]))).toEqual([]);
});

it('lines of the same time are in the order of their logs', async () => {
  const names = Array.from({ length: 12 }, (_, at) => `log ${at}`);
  const logs = names.map((name) => log(lineAt(1, name), lineAt(1, name)));
  expect(await textsOf(mergeLogs(logs))).toEqual(names.flatMap((name) => [name, name]));
});

it('a line is not compared with those of all other logs', async () => {
  let looks = 0;
  const counted = (line: LogLine): LogLine =>
    new Proxy(line, {
      get(target, key) {
        if (key === 'at') looks += 1;
        return Reflect.get(target, key);
      },
    });
  const logs = Array.from({ length: 500 }, (_, at) => log(counted(lineAt(at % 10))));
  expect(await textsOf(mergeLogs(logs))).toHaveLength(logs.length);
  expect(looks).toBeLessThan(30 * logs.length);
});

it('a silent log delays the others only for a moment', async () => {
  const { promise, resolve } = Promise.withResolvers<void>();
  async function* silent(): AsyncGenerator<LogLine> {
    await promise;
    yield lineAt(1);
  }
  const texts: string[] = [];
  for await (const { line } of mergeLogs([silent(), log(lineAt(2), lineAt(3))])) {
    texts.push(line);
    if (line === '3') resolve();
  }
  expect(texts).toEqual(['2', '3', '1']);
});

it('the last lines of several containers include every remark of shoal', async () => {
  const logs = [log(lineAt(1), lineAt(2)), log(lineAt(null, 'h2 is not responding'), lineAt(3))];
  expect(await textsOf(lastLines(mergeLogs(logs), 2))).toEqual(['h2 is not responding', '2', '3']);
  expect(await textsOf(lastLines(log(lineAt(1)), 0))).toEqual([]);
});

it('all logs end when their reader stops', async () => {
  let ended = 0;
  async function* endless(): AsyncGenerator<LogLine> {
    try {
      for (;;) yield lineAt(1);
    } finally {
      ended += 1;
    }
  }
  for await (const _ of mergeLogs([endless(), endless()])) break;
  await sleep(0);
  expect(ended).toBe(2);
});
