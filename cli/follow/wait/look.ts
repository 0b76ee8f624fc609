/** Asks the agent again and again. An agent that is slow or restarts does not end a wait. */
import { setTimeout as sleep } from 'node:timers/promises';
import { CommandError } from '../../base/failure.ts';

/** Returns `last` when the agent does not answer: it may be restarting or slow, which is no failure of the service. */
export const orLast = async <T>(look: Promise<T>, last: T): Promise<T> => {
  try {
    return await look;
  } catch (error) {
    if (error instanceof CommandError && (error.code === 'TIMED_OUT' || error.code === 'UNREACHABLE'))
      return last;
    throw error;
  }
};

/** Returns an empty list if the agent does not answer, or is too old to know the route. */
export async function orNone<T>(look: Promise<{ data: T[] }>): Promise<T[]> {
  try {
    return (await look).data;
  } catch (error) {
    if (error instanceof CommandError) return [];
    throw error;
  }
}

/** Returns the first answer that `isOver` accepts, or the one after the timeout. Throws if that last one does not come. */
export async function lookUntil<T extends object>(
  look: () => Promise<T>,
  isOver: (answer: T) => boolean,
  { timeoutMs, everyMs }: { timeoutMs: number; everyMs: number },
): Promise<T> {
  for (const end = performance.now() + timeoutMs; performance.now() < end; await sleep(everyMs)) {
    const answer = await orLast<T | null>(look(), null);
    if (answer && isOver(answer)) return answer;
  }
  return look();
}
