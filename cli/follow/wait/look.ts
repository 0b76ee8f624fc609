/** Polls the agent. An agent that is slow or restarts does not end a wait. */
import { setTimeout as sleep } from 'node:timers/promises';
import { CommandError } from '../../base/failure.ts';
import { oneLine } from '../../base/output/output.ts';

/** added to the poll interval after a request without an answer */
const SILENT_PAUSE_MS = 750;

type Heard<T> = { answer: T; silence?: undefined } | { answer: null; silence: string };

/**
 * Returns the answer, or why there is none: the agent may be restarting or slow, which is no failure of the
 * service.
 */
export async function orSilence<T>(look: Promise<T>): Promise<Heard<T>> {
  try {
    return { answer: await look };
  } catch (error) {
    if (!(error instanceof CommandError) || !['TIMED_OUT', 'UNREACHABLE'].includes(error.code)) throw error;
    await sleep(SILENT_PAUSE_MS);
    return { answer: null, silence: oneLine(error.message) };
  }
}

/** Returns an empty list if the agent does not answer. */
export async function orNone<T>(look: Promise<{ data: T[] }>): Promise<T[]> {
  try {
    return (await look).data;
  } catch (error) {
    if (error instanceof CommandError) return [];
    throw error;
  }
}

/**
 * Returns the first answer that `isOver` accepts, or the one after the timeout. Throws if that last one does
 * not come.
 */
export async function pollAgentUntil<T extends object>(
  look: () => Promise<T>,
  isOver: (answer: T) => boolean,
  { timeoutMs, everyMs }: { timeoutMs: number; everyMs: number },
): Promise<T> {
  for (const end = performance.now() + timeoutMs; performance.now() < end; await sleep(everyMs)) {
    const { answer } = await orSilence(look());
    if (answer && isOver(answer)) return answer;
  }
  return look();
}
