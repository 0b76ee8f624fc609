/** Waits until deployed services run. Asks the agent repeatedly and returns its last answer. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Standing, Wanted } from '../protocol/contract/standing.ts';
import { createWait, type Look, type WaitLimits } from '../protocol/contract/waiting.ts';
import type { Context } from './context.ts';
import { CommandError } from './failure.ts';

const POLL_MS = 250;

type Answers = Pick<Look, 'services' | 'tasks'>;

const look = async (context: Context): Promise<Answers> => {
  const [services, tasks] = await Promise.all([
    context.call('GET /services', {}),
    context.call('GET /tasks', {}),
  ]);
  return { services: services.data, tasks: tasks.data };
};

const ageOf = (time: string): number => Date.now() - Date.parse(time);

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

/** Ends when all services are done, one can no longer finish, or the time is up. `progress` gets the state after each poll. */
export const waitForServices = async (
  context: Context,
  wanted: readonly Wanted[],
  limits: WaitLimits,
  progress: (standings: Standing[]) => void,
): Promise<Standing[]> => {
  const judgeNow = createWait(wanted, limits);
  while (true) {
    const answers = await orLast<Answers | null>(look(context), null);
    const now = performance.now();
    const { standings, isOver } = judgeNow(now, answers && { ...answers, ageOf });
    progress(standings);
    if (isOver) return standings;
    await sleep(POLL_MS);
  }
};
