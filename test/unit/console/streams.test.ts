// The lines and events that the console keeps: in order, each once, within a limit, and harmless.
import { describe, expect, it } from 'vitest';
import { logBuffer, MAX_LINES } from '../../../cli/console/page/screens/logs/buffer.ts';
import { MAX_LINE_LENGTH, patternOf } from '../../../cli/console/page/screens/logs/plain.ts';
import { eventBuffer, MAX_EVENTS } from '../../../cli/console/page/screens/timeline/buffer.ts';
import { axisOf, columnsOf, outagesOf } from '../../../cli/console/page/screens/timeline/layout.ts';
import type { EventInfo, LogLine } from '../../../protocol/base/contract/api.ts';

const iso = (ms: number): string => new Date(ms).toISOString();

describe('the lines of merged logs', () => {
  const line = (ms: number, text: string, task = 'web.1'): LogLine => ({
    task,
    host: 'h1',
    stream: 'stdout',
    line: text,
    at: iso(ms),
  });
  /** Returns the texts that are kept after these reads of the same logs. */
  const keptOf = (reads: LogLine[][], search = ''): string[] => {
    const buffer = logBuffer(patternOf(search));
    for (const read of reads) {
      buffer.reopen();
      for (const each of read) buffer.add(each);
    }
    return buffer.take().lines.map(({ text }) => text);
  };

  it('are in order of time, however many decimals a host writes', () => {
    const finer = { ...line(0, 'c', 'db.1'), at: '1970-01-01T00:00:00.002000001Z' };
    expect(keptOf([[finer, line(1, 'a'), line(2, 'b'), line(3, 'd')]])).toEqual(['a', 'b', 'c', 'd']);
  });

  it('are not doubled by a second read, and equal lines are not lost', () => {
    const log = [
      line(1, 'old'),
      line(2, 'older than the tail'),
      line(2, 'x'),
      line(2, 'x'),
      line(2, 'x'),
      line(3, 'y'),
    ];
    expect(keptOf([log.slice(2, 4), log, log])).toEqual(['x', 'x', 'x', 'y']);
  });

  it('are not doubled when a task has two containers on one host', () => {
    const [old, fresh, later] = [line(1, 'old'), line(2, 'new'), line(3, 'later')];
    expect(
      keptOf([
        [old, fresh],
        [fresh, later, old],
      ]),
    ).toEqual(['old', 'new', 'later']);
  });

  it('say that lines may be missing if a second read begins after the last line', () => {
    expect(keptOf([[line(1, 'a')], [line(5, 'e'), line(6, 'f')]])).toEqual([
      'a',
      expect.stringMatching(/may be missing/),
      'e',
      'f',
    ]);
  });

  it('keep the newest lines of a flood, and count the others', () => {
    const buffer = logBuffer();
    for (let at = 1; at <= 3 * MAX_LINES + 5; at += 1) buffer.add(line(at, `n${at}`));
    const { lines, dropped } = buffer.take();
    expect([lines.length, dropped, lines.at(-1)?.text]).toEqual([
      MAX_LINES,
      2 * MAX_LINES + 5,
      `n${3 * MAX_LINES + 5}`,
    ]);
  });

  it('lose escape sequences and characters that turn text around, and keep markup', () => {
    const written =
      '\u001b[31mred\u001b[0m\u001b]0;title\u0007\u001b(B\t<b>a\u202eb\rc</b>\u001b]8;never ended';
    expect(keptOf([[line(1, written)]])).toEqual(['red\t<b>a b c</b>8;never ended']);
  });

  it('are cut if they are long, but searched as a whole and literally', () => {
    const long = 'x'.repeat(MAX_LINE_LENGTH);
    expect(keptOf([[line(1, `${long}A.(`), line(2, 'ab(')]], 'a.(')).toEqual([
      `${long}… (3 more characters)`,
    ]);
  });
});

describe('the events of the timeline', () => {
  const event = (id: string, ms: number, kind: string, more: Partial<EventInfo> = {}): EventInfo =>
    ({
      id,
      at: iso(ms),
      kind,
      text: kind,
      host: 'h2',
      hostId: 'id2',
      serviceId: null,
      by: null,
      seenBy: ['h1'],
      ...more,
    }) as EventInfo;

  it('are not doubled when another host tells them under its own ids', () => {
    const story = eventBuffer();
    for (const each of [event('h1/1', 1_000, 'host.failed'), event('h2/1', 500, 'task.started')])
      story.add(each);
    story.reopen();
    story.add(event('h2/1', 500, 'task.started'));
    story.add(event('h3/1', 1_200, 'host.failed'));
    story.add(event('h3/2', 9_000, 'host.failed'));
    expect(story.take().events.map(({ id }) => id)).toEqual(['h2/1', 'h1/1', 'h3/2']);
  });

  it('name a silent host until it is back', () => {
    const story = eventBuffer();
    story.add({ kind: 'gap', silent: [{ host: 'h2', reason: 'it is failed' }], text: '' });
    expect(story.take().silent).toEqual(['h2']);
    story.add(event('a', 1, 'host.back'));
    expect(story.take().silent).toEqual([]);
  });

  it('are limited to the newest', () => {
    const story = eventBuffer();
    for (let at = 0; at <= MAX_EVENTS; at += 1) story.add(event(`e${at}`, at, 'task.started'));
    const { events, isCut } = story.take();
    expect([events.length, events[0]?.id, isCut]).toEqual([MAX_EVENTS, 'e1', true]);
  });

  it('never hide a problem behind another mark', () => {
    const events = [
      event('a', 1_000, 'task.healthy'),
      event('b', 1_001, 'task.failed'),
      event('c', 50_000, 'host.drained', { by: 'h1' }),
    ];
    expect(columnsOf(events, axisOf(0, 60_000, 600)).map(({ mark }) => mark)).toEqual(['bad', 'asked']);
  });

  it('show outages that began before the period, and that still last', () => {
    const axis = { fromMs: 0, toMs: 100 };
    const events = [
      event('a', 10, 'host.back'),
      event('b', 50, 'host.suspect'),
      event('c', 52, 'host.failed'),
    ];
    expect(outagesOf(events, axis, true)).toEqual([
      { fromMs: 0, toMs: 10 },
      { fromMs: 50, toMs: 100 },
    ]);
    expect(outagesOf([...events, event('d', 60, 'task.started')], axis, false).at(-1)).toEqual({
      fromMs: 50,
      toMs: 60,
    });
    expect([outagesOf([], axis, true), outagesOf([], axis, false)]).toEqual([[axis], []]);
  });
});
