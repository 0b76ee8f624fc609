import type { Readable } from 'node:stream';
import { convertProcessSignalToExitCode } from 'node:util';
import { endNow } from './process/ending.ts';

/** A stream of the process, or of a test. */
export interface Sink {
  write(data: string | Uint8Array): boolean;
  once(event: 'drain', listener: () => void): unknown;
  isTTY?: boolean;
  /** size of a terminal, which emits `resize` when it changes */
  columns?: number;
  rows?: number;
  on?(event: 'resize' | 'error', listener: () => void): unknown;
  off?(event: 'resize' | 'error', listener: () => void): unknown;
}

/** Standard input. A terminal can be put into raw mode, which passes every key on unchanged. */
export interface Source extends Readable {
  isTTY?: boolean;
  setRawMode?(isRaw: boolean): unknown;
}

/** Streams, variables and folder of one run. Tests pass their own. */
export interface Io {
  stdout: Sink;
  stderr: Sink;
  stdin?: Source;
  env: Readonly<Record<string, string | undefined>>;
  cwd: string;
  /** runs before each request that may change something */
  onChange?: () => void;
  /** runs before work that may be slow and silent, and returns the function to call at its end */
  onBusy?: (() => () => void) | undefined;
}

/**
 * Writes and waits until a slow reader has caught up. Otherwise the log of a busy service would fill the
 * memory. If the reader has stopped, the process ends as by SIGPIPE, unless the data `isDroppable`.
 */
export const writeTo = (
  sink: Sink,
  data: string | Uint8Array,
  isDroppable = false,
): Promise<void> | undefined => {
  if (stopped.has(sink) || sink.write(data)) return undefined;
  return new Promise((resolve) => {
    const end = (): void => {
      sink.off?.('error', end);
      if (!isDroppable) return endNow(convertProcessSignalToExitCode('SIGPIPE'));
      stopped.add(sink);
      resolve();
    };
    sink.on?.('error', end);
    sink.once('drain', () => {
      sink.off?.('error', end);
      resolve();
    });
  });
};

const stopped = new WeakSet<Sink>();
