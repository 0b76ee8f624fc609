/** Keeps the newest lines of merged logs in order of time, each once, also if the logs are read again. */
import type { LogLine } from '../../../../../protocol/base/contract/api.ts';
import { plainText, shortened } from './plain.ts';

export const MAX_LINES = 10_000;

export interface Line {
  /** grows with each line that arrives */
  id: number;
  /** ISO time with nine decimals, so that times compare as text */
  at: string;
  task: string;
  host: string;
  stream: LogLine['stream'];
  text: string;
}

export interface BufferedLines {
  lines: readonly Line[];
  /** number of older lines that were dropped */
  dropped: number;
}

/** The read position in the log of one task on one host. */
interface Position {
  at: string;
  /** the lines with that time */
  texts: string[];
  /** the value of `at` when the log was reopened; earlier lines are duplicates */
  resumedAt: string;
  /** lines with the time `resumedAt` that the new read has not repeated yet */
  awaited: string[];
  /** true until a new read has delivered its first line */
  isReopened: boolean;
}

const GAP = 'lines may be missing here: the console was not connected while they were written';

const stampOf = (at: string): string => `${at.slice(0, 19)}.${at.slice(20, -1).padEnd(9, '0')}Z`;
const byTime = (a: Line, b: Line): number => (a.at === b.at ? a.id - b.id : a.at < b.at ? -1 : 1);

/** With `only`, other lines of tasks are not kept, so that a search can read logs of any length. */
export function logBuffer(only: RegExp | null = null) {
  const positions = new Map<string, Position>();
  let kept: BufferedLines = { lines: [], dropped: 0 };
  let fresh: Line[] = [];
  let lastId = 0;
  let newest = '';

  function take(): BufferedLines {
    if (fresh.length === 0) return kept;
    const all = [...kept.lines, ...fresh].sort(byTime);
    fresh = [];
    kept = { lines: all.slice(-MAX_LINES), dropped: kept.dropped + Math.max(0, all.length - MAX_LINES) };
    return kept;
  }

  function keep(line: Omit<Line, 'id'>): void {
    lastId += 1;
    fresh.push({ ...line, id: lastId });
    if (line.at > newest) newest = line.at;
    // A hidden tab runs its timers seldom, so the limit must not depend on them.
    if (fresh.length >= MAX_LINES) take();
  }

  function add({ task, host, stream, line, at: written }: LogLine, nowMs = Date.now()): void {
    const whole = plainText(line);
    const text = shortened(whole);
    const isWanted = stream === 'shoal' || !only || only.test(whole);
    if (written === null) {
      const now = stampOf(new Date(nowMs).toISOString());
      if (isWanted) keep({ task, host, stream, text, at: now > newest ? now : newest });
      return;
    }
    const at = stampOf(written);
    const source = `${task}@${host}`;
    const position = positions.get(source) ?? newPosition();
    positions.set(source, position);
    if (position.isReopened && at > position.at) keep({ task, host, stream: 'shoal', text: GAP, at });
    if (advance(position, at, text) && isWanted) keep({ task, host, stream, text, at });
  }

  /** Says that the logs are read again from an earlier line. */
  function reopen(): void {
    for (const position of positions.values())
      Object.assign(position, { resumedAt: position.at, awaited: [...position.texts], isReopened: true });
  }

  return { add, reopen, take };
}

const newPosition = (): Position => ({ at: '', texts: [], resumedAt: '', awaited: [], isReopened: false });

/** Moves the position past a line. False: an earlier read has delivered this line. */
function advance(position: Position, at: string, text: string): boolean {
  position.isReopened = false;
  if (at < position.resumedAt) return false;
  if (at === position.resumedAt && position.awaited.length > 0) {
    if (position.awaited[0] === text) position.awaited.shift();
    return false;
  }
  if (at > position.at) Object.assign(position, { at, texts: [] });
  if (at === position.at && position.texts.length < MAX_LINES) position.texts.push(text);
  return true;
}
