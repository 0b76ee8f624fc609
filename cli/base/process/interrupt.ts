/** Ends commands on Ctrl-C, with the exit code that shells expect. */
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

export const MAY_HAVE_ACTED =
  'interrupted; the change may have been made, so check the result before you repeat it';

function tellAndEnd(): void {
  if (process.listenerCount('SIGINT') > 1) return;
  process.off('SIGINT', tellAndEnd);
  process.stderr.write(`${MAY_HAVE_ACTED}\n`, () => process.kill(process.pid, 'SIGINT'));
}

/** From now on, a Ctrl-C for which nothing else listens says that the agent was asked for a change. */
export function warnOnInterrupt(): void {
  // It comes first, since a listener of `once` is no longer counted after its turn.
  process.off('SIGINT', tellAndEnd).prependListener('SIGINT', tellAndEnd);
}
