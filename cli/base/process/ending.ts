/** Undoes what this process has started on other hosts, however the process ends. */
import { convertProcessSignalToExitCode } from 'node:util';

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

let takeBack: (() => Promise<void>) | undefined;
let isEnding = false;

/** Ends this process, after undoing what `withUndo` guards. */
export const endNow = (code: number): void => {
  if (!takeBack) process.exit(code);
  isEnding = true;
  void takeBack().finally(() => process.exit(code));
};

/**
 * Runs `job`, then `undo`: also on Ctrl-C, when the terminal closes, and when nobody reads the output any
 * more. A second Ctrl-C ends the process without waiting for `undo`.
 */
export const withUndo = async <T>(job: () => Promise<T>, undo: () => Promise<void>): Promise<T> => {
  let undone: Promise<void> | undefined;
  const undoOnce = (): Promise<void> => {
    undone ??= undo();
    return undone;
  };
  const leave = SIGNALS.map(
    (signal) => [signal, () => endNow(convertProcessSignalToExitCode(signal))] as const,
  );
  takeBack = undoOnce;
  for (const [signal, end] of leave) process.once(signal, end);
  try {
    return await job();
  } finally {
    await undoOnce();
    // The process is about to end. Stay silent, or the interrupted job would print an error.
    if (isEnding) await new Promise(() => {});
    takeBack = undefined;
    for (const [signal, end] of leave) process.off(signal, end);
  }
};
