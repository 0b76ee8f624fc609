/** Waits until deployed services run. Asks the agent repeatedly and returns its last answer. */
import { setTimeout as sleep } from 'node:timers/promises';
import { judge, type Standing, type Wanted } from '../protocol/contract/standing.ts';
import type { Context } from './context.ts';
import { CommandError } from './failure.ts';

const POLL_MS = 250;

/** A changed service must stay complete for this long. Otherwise old tasks that still run would pass for new ones. */
const SETTLE_MS = 500;

const look = async (context: Context, wanted: readonly Wanted[]): Promise<Standing[]> => {
  const [services, tasks] = await Promise.all([
    context.call('GET /services', {}),
    context.call('GET /tasks', {}),
  ]);
  return wanted.map((one) => {
    const service = services.data.find(({ id }) => id === one.result.id);
    return judge(one, service, tasks.data);
  });
};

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

/** Ends when all services are done, one can no longer finish, or after `timeoutMs`. `progress` gets the state after each poll. */
export const waitForServices = async (
  context: Context,
  wanted: readonly Wanted[],
  timeoutMs: number,
  progress: (standings: Standing[]) => void,
): Promise<Standing[]> => {
  const start = performance.now();
  const isChanged = wanted.some(({ result }) => result.result !== 'unchanged');
  let doneAt: number | undefined;
  let standings: Standing[] = wanted.map((one) => judge(one, undefined, []));
  while (true) {
    standings = await orLast(look(context, wanted), standings);
    progress(standings);
    const now = performance.now();
    doneAt = standings.every(({ isDone }) => isDone) ? (doneAt ?? now) : undefined;
    const isStable = doneAt !== undefined && (!isChanged || now - doneAt >= SETTLE_MS);
    if (isStable || standings.some(({ isLost }) => isLost) || now - start >= timeoutMs) return standings;
    await sleep(POLL_MS);
  }
};
