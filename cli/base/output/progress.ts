/** Shows progress as lines that are redrawn in place. Prints nothing unless standard error is a terminal. */

import { formatByteRate, formatBytes } from '../../../protocol/base/text/bytes.ts';
import { elideMiddle } from '../../../protocol/base/text/shorten.ts';
import type { Io } from '../io.ts';
import { sanitizeLine } from './harmless.ts';

export interface Progress {
  show(lines: readonly string[]): void;
  /** removes the lines from the screen */
  clear(): void;
}

/** clears a line, including the `^C` that the terminal shows after Ctrl-C */
export const ERASE = '\r\x1b[2K';
const UP_AND_ERASE = `\x1b[1A${ERASE}`;

/** Cuts lines to the size of the terminal. A line that wraps or scrolls away could not be redrawn. */
const fitting = (lines: readonly string[], { columns, rows }: Io['stderr']): string[] => {
  // A terminal without a size, as under `docker run -t` in CI, reports 0.
  const most = Math.max(2, (rows || 24) - 1);
  const rest = lines.length - most;
  const shown = rest > 0 ? [...lines.slice(0, most - 1), `... and ${rest + 1} more lines`] : lines;
  return shown.map((line) => unwrapped(elideMiddle(line, (columns || 80) - 1)));
};

/** Turns the terminal's line wrap off for a line with characters that may be two columns wide. */
const unwrapped = (line: string): string => (/[^ -\u10ff…]/.test(line) ? `\x1b[?7l${line}\x1b[?7h` : line);

/** True if standard error is a terminal that can redraw lines. */
export const isLive = ({ stderr, env }: Io): boolean =>
  stderr.isTTY === true && env.TERM !== 'dumb' && !isCi(env.CI);

/** Some CI systems give their jobs a terminal, but keep a log. */
const isCi = (value = ''): boolean => !['', '0', 'false'].includes(value);

const createScreen = (io: Io): Progress => {
  let drawn = 0;
  let last = '';
  const clear = (): void => {
    if (drawn > 0) io.stderr.write(ERASE + UP_AND_ERASE.repeat(drawn));
    drawn = 0;
    last = '';
  };
  const show = (lines: readonly string[]): void => {
    const fitted = fitting(lines, io.stderr);
    const text = fitted.map((line) => `${line}\n`).join('');
    if (text === last) return;
    clear();
    io.stderr.write(text);
    last = text;
    drawn = fitted.length;
  };
  return { show, clear };
};

export const TICK_MS = 1_000;
const STILL_MS = 5_000;

export const clockLine = (ms: number): string => `still working (${Math.floor(ms / 1_000)} s)`;

/**
 * Between `show` and `clear`, lines that stop changing get a timer below them, so that the command does not
 * seem to hang.
 */
export const createProgress = (io: Io): Progress => {
  const screen = createScreen(io);
  let shown: readonly string[] = [];
  let changedAt = performance.now();
  let timer: NodeJS.Timeout | undefined;
  const draw = (): void => {
    const stillMs = performance.now() - changedAt;
    screen.show(stillMs < STILL_MS ? shown : [...shown, clockLine(stillMs)]);
  };
  return {
    show(lines) {
      if (!isLive(io)) return;
      if (lines.join('\n') !== shown.join('\n')) changedAt = performance.now();
      shown = lines;
      timer ??= setInterval(draw, TICK_MS).unref();
      draw();
    },
    clear() {
      clearInterval(timer);
      timer = undefined;
      shown = [];
      changedAt = performance.now();
      screen.clear();
    },
  };
};

/**
 * Shows the bytes and the rate of a transfer each second, until it ends. `transfer` reports the size of each
 * piece.
 */
export async function showTransfer<T>(
  io: Io,
  subject: string,
  transfer: (count: (size: number) => void) => Promise<T>,
): Promise<T> {
  const progress = createProgress(io);
  const begunAt = performance.now();
  let done = 0;
  const line = () =>
    `${sanitizeLine(subject)}: copied ${formatBytes(done)}, ${formatByteRate(done, performance.now() - begunAt)}`;
  const timer = setInterval(() => progress.show([line()]), TICK_MS).unref();
  try {
    return await transfer((size) => {
      done += size;
    });
  } finally {
    clearInterval(timer);
    progress.clear();
  }
}
