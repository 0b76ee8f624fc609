/** Shows a clock at a terminal while a command works and prints nothing. */

import type { Io } from '../io.ts';
import { clockLine, ERASE, isLive, TICK_MS } from './progress.ts';

/** Progress lines get their own clock sooner, so that no second one appears below them. */
const SILENT_MS = 7_000;

const endsLine = (data: string | Uint8Array): boolean =>
  typeof data === 'string' ? data.endsWith('\n') || data.endsWith(ERASE) : data.at(-1) === 0x0a;

/**
 * Watches all output to the terminal, and returns `Io.onBusy`. Slow work then gets a clock while nothing else
 * is printed. Any output erases the clock first, and it never overwrites a line that has begun, such as a
 * prompt.
 */
export function watchSilence(io: Io): Io['onBusy'] {
  if (!isLive(io)) return undefined;
  const draw = io.stderr.write.bind(io.stderr);
  let writtenAt = performance.now();
  let isLineFree = true;
  let isShown = false;
  function erase(): void {
    if (isShown) draw(ERASE);
    isShown = false;
  }
  function tick(): void {
    const silentMs = performance.now() - writtenAt;
    if (silentMs < SILENT_MS || !isLineFree) return;
    draw(ERASE + clockLine(silentMs));
    isShown = true;
  }
  for (const sink of [io.stdout, io.stderr].filter(({ isTTY }) => isTTY)) {
    const write = sink.write.bind(sink);
    sink.write = (...args) => {
      erase();
      writtenAt = performance.now();
      if (args[0].length > 0) isLineFree = endsLine(args[0]);
      return write(...args);
    };
  }
  return () => {
    const timer = setInterval(tick, TICK_MS).unref();
    return () => {
      clearInterval(timer);
      erase();
    };
  };
}
