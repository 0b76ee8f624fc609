/** Shows a wait on standard error: as one live table on a terminal, and as plain lines anywhere else. */
import type { ProgressRow } from '../../../protocol/base/contract/operations.ts';
import { createStyle, oneLine } from '../../base/output/output.ts';
import { isLive, type Progress } from '../../base/output/progress.ts';
import { table } from '../../base/output/table.ts';
import type { Context } from '../../connection/context.ts';

export interface WaitDisplay {
  show(rows: readonly ProgressRow[]): void;
  /** shows progress that has no rows, such as that of a backup */
  showLines(lines: readonly string[]): void;
  /** prints a line that stays, above the table */
  print(line: string): void;
}

/**
 * Plain lines begin after this much waiting, not counting time spent monitoring new tasks. Failures are
 * printed at once.
 */
const QUIET_MS = 5_000;
/** Shortest time between two plain lines of a row that differ only in their detail. */
const DETAIL_MS = 5_000;
/** Time between two lines that show that a wait is still going on, while its plain lines are hidden. */
const REMINDER_MS = 30_000;
/** The parts of a failure's line that change with each restart. */
const COUNTERS = /\d+ failures|starts again in [\d.]+/g;

const textOf = ({ message, detail }: ProgressRow): string =>
  [message, detail].filter((text) => text).join(', ');

/**
 * Returns a function that tells whether a line was already printed since the first failure. A crashing task
 * repeats the same lines at each restart.
 */
function createRepeatCheck(): (row: ProgressRow) => boolean {
  const said = new Set<string>();
  return (row) => {
    if (row.kind === 'done' || (said.size === 0 && row.kind !== 'failure')) return false;
    const line = lineOf(row).replace(COUNTERS, '');
    const isSaid = said.has(line);
    said.add(line);
    return isSaid;
  };
}

/** Returns a function that takes the current rows, and returns the lines that are due. */
export function plainLines(): (now: number, rows: readonly ProgressRow[]) => string[] {
  const printed = new Map<string, { steady: string; detail: string | null; at: number }>();
  const isRepeat = createRepeatCheck();
  let waitedMs = 0;
  let last: { at: number; isWaiting: boolean } | undefined;
  const isDue = (now: number, row: ProgressRow): boolean => {
    const { name, host, state, message, detail, kind } = row;
    const [key, steady] = [`${name} ${host}`, `${state} ${message}`];
    const before = printed.get(key);
    const isWanted =
      kind === 'failure' ||
      (kind === 'done' ? before !== undefined : waitedMs >= QUIET_MS && state !== 'bidding');
    const isNews =
      before?.steady !== steady ||
      (detail !== null && detail !== before.detail && now - before.at >= DETAIL_MS);
    if (isWanted && isNews) printed.set(key, { steady, detail, at: now });
    return isWanted && isNews;
  };
  return (now, rows) => {
    if (last?.isWaiting) waitedMs += now - last.at;
    last = { at: now, isWaiting: rows.some(({ kind }) => kind === 'wait' || kind === 'failure') };
    // Keep one row for each slot and host. A slot can have two tasks on one host, whose lines would alternate
    // for ever.
    const newest = new Map(rows.map((row) => [`${row.name} ${row.host}`, row]));
    return [...newest.values()].filter((row) => isDue(now, row) && !isRepeat(row)).map(lineOf);
  };
}

const lineOf = (row: ProgressRow): string =>
  oneLine(
    `${row.name}${row.host ? ` on ${row.host}` : ''}: ${[row.state, textOf(row)].filter((text) => text).join(', ')}`,
  );

const tableLines = (rows: readonly ProgressRow[]): string[] => {
  if (rows.length === 0) return [];
  const cells = rows.map((row) => [row.name, row.host ?? '', row.state, textOf(row)]);
  // Without colours and wrapping, since the lines are cut to the terminal by their length.
  return table(['name', 'host', 'state', 'message'], cells, createStyle({}, {})).split('\n');
};

/**
 * Returns a function that takes the current rows, and now and then returns a line about a row that is not
 * done.
 */
export function reminders(): (now: number, rows: readonly ProgressRow[]) => string[] {
  let dueAt: number | undefined;
  return (now, rows) => {
    const waiting = rows.filter(({ kind }) => kind !== 'done');
    const row = waiting.find(({ host }) => host !== null) ?? waiting[0];
    dueAt ??= now + REMINDER_MS;
    if (!row || now < dueAt) return [];
    dueAt = now + REMINDER_MS;
    return [`still waiting for ${lineOf(row)}`];
  };
}

/** Returns a function that takes the current progress lines, and now and then returns them for a log. */
export function progressReminders(
  begunAt: number,
): (now: number, lines: readonly string[]) => readonly string[] {
  let dueAt = begunAt + REMINDER_MS;
  return (now, lines) => {
    if (lines.length === 0 || now < dueAt) return [];
    dueAt = now + REMINDER_MS;
    return lines;
  };
}

/** With `isQuiet`, plain lines begin only when a task fails. */
export function createWaitDisplay(context: Context, progress: Progress, isQuiet = false): WaitDisplay {
  const due = plainLines();
  const dueReminders = reminders();
  const dueProgress = progressReminders(performance.now());
  let isHiding = isQuiet;
  const showPlain = (rows: readonly ProgressRow[]): void => {
    const now = performance.now();
    if (rows.some(({ kind }) => kind === 'failure')) isHiding = false;
    for (const line of isHiding ? dueReminders(now, rows) : due(now, rows)) context.tell(line);
  };
  return {
    show(rows) {
      if (isLive(context.io)) progress.show(tableLines(rows));
      else showPlain(rows);
    },
    showLines(lines) {
      if (isLive(context.io)) progress.show(lines);
      else for (const line of dueProgress(performance.now(), lines)) context.tell(line);
    },
    print(line) {
      progress.clear();
      context.tell(line);
    },
  };
}
