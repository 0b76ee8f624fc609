/** Ends endless commands on Ctrl-C, with the exit code that shells expect. */
import { constants } from 'node:os';

export const exitCodeOf = (signal: NodeJS.Signals): number => 128 + constants.signals[signal];

/** Ends the process on Ctrl-C after `farewell`, which a second Ctrl-C cuts short. Returns the function that stops listening. */
export const endOnInterrupt = (farewell: () => unknown = () => {}): (() => void) => {
  const end = async (): Promise<void> => {
    await farewell();
    process.exit(exitCodeOf('SIGINT'));
  };
  process.once('SIGINT', end);
  return () => void process.off('SIGINT', end);
};
