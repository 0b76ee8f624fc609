/** Ends commands on Ctrl-C, with the exit code that shells expect. */
import { convertProcessSignalToExitCode } from 'node:util';

/**
 * Ends the process on Ctrl-C after `farewell`, which a second Ctrl-C cuts short. Returns the function that
 * stops listening.
 */
export const endOnInterrupt = (farewell: () => unknown = () => {}): (() => void) => {
  const end = async (): Promise<void> => {
    await farewell();
    process.exit(convertProcessSignalToExitCode('SIGINT'));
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

/** From now on, a Ctrl-C that nothing else handles warns that the agent may already have made the change. */
export function warnOnInterrupt(): void {
  // Prepend the listener, since a `once` listener that has already run is no longer counted.
  process.off('SIGINT', tellAndEnd).prependListener('SIGINT', tellAndEnd);
}
