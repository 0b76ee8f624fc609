/**
 * Raw mode of a terminal, which passes every key on unchanged. The terminal is restored however this process
 * ends.
 */
import { convertProcessSignalToExitCode } from 'node:util';
import type { Source } from '../io.ts';

const SIGNALS = ['SIGTERM', 'SIGHUP', 'SIGINT'] as const;

/**
 * Enters raw mode and returns the function that leaves it. The end of the process and signals that end it
 * leave it too.
 */
export const enterRawMode = (terminal: Source): (() => void) => {
  const end = (signal: NodeJS.Signals): void => process.exit(convertProcessSignalToExitCode(signal));
  const leave = (): void => {
    process.off('exit', leave);
    for (const signal of SIGNALS) process.off(signal, end);
    terminal.setRawMode?.(false);
  };
  process.on('exit', leave);
  for (const signal of SIGNALS) process.on(signal, end);
  terminal.setRawMode?.(true);
  return leave;
};
